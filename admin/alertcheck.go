package admin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"muster/admin/alerts"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/itemwords"
	"muster/license"
)

var alertStateKey = catalog.ObjectKey{Kind: catalog.ObjectAlertState, ID: 1}

// alertsName is the name in the audit for the evaluation of alerts.
const alertsName = "alerts"

// AlertCheck is what an evaluation found newly met.
type AlertCheck struct {
	Message uint32         `json:"message,omitempty"` // that goes out; missing: nothing is new, or no channel is set
	Alerts  []MetThreshold `json:"alerts"`
}

func (a *alertAPI) checkNow(r *http.Request) (AlertCheck, error) {
	answer, err := a.checkAlerts(r.Context(), callerName(r))
	if err != nil {
		return AlertCheck{}, err
	}
	a.wake()
	return answer, nil
}

// checkAlerts measures and evaluates. Newly met conditions become one message, in
// the same edit that marks them as reported: a restart neither repeats nor
// forgets it. Without a channel, nothing counts as sent.
func (l *alerting) checkAlerts(ctx context.Context, who string) (AlertCheck, error) {
	l.checking.Lock()
	defer l.checking.Unlock()
	answer := AlertCheck{Alerts: []MetThreshold{}}
	cat, err := l.catalog()
	if err != nil {
		return answer, err
	}
	settings, err := l.alertSettings(ctx)
	if err != nil {
		return answer, err
	}
	measures, err := l.alertMeasures(ctx, cat)
	if err != nil {
		return answer, err
	}
	stored, was, err := l.alertState(ctx)
	if err != nil {
		return answer, err
	}
	next, fresh := alerts.Evaluate(settings.thresholds(), l.now(), measures, was)
	channels := settings.channels()
	if len(channels) > 0 && !maps.EqualFunc(was, next, slices.Equal) {
		answer.Message, err = l.putAlertState(ctx, who, stored, next, newAlertMessage(l.now(), fresh, channels))
		if err != nil {
			return answer, err
		}
	}
	l.last.Store(&evaluation{l.now(), next.List(), measures})
	for _, f := range fresh {
		answer.Alerts = append(answer.Alerts, metThreshold(&f))
	}
	l.logAlerts(fresh)
	return answer, nil
}

// logAlerts logs as many as a message has.
func (l *alerting) logAlerts(fresh []alerts.Alert) {
	const seeAll = `; "muster alerts show" lists all that are`
	for _, f := range fresh[:min(len(fresh), alerts.AlertsMax)] {
		about := []any{"rule", f.Rule, "subject", f.Subject, "threshold", f.Threshold}
		if f.Rule == alerts.Expiry {
			about = append(about, "expiry", time.Unix(f.Expiry, 0).UTC())
		} else {
			about = append(about, "value", f.Value, "of", f.Of)
		}
		l.notices.Tell(slog.LevelWarn, fmt.Sprint("alert ", f.Rule, f.Subject, f.Threshold), 1,
			"usage alert: a threshold is newly met"+seeAll, about...)
	}
	if more := len(fresh) - alerts.AlertsMax; more > 0 {
		l.notices.Tell(slog.LevelWarn, "more alerts", 1,
			"usage alert: more thresholds are newly met"+seeAll, "more", more)
	}
}

// alertState reads the stored state. It may be large, so it is decoded and encoded outside the decider.
func (l *alerting) alertState(ctx context.Context) (stored []byte, state alerts.State, err error) {
	err = l.Do(ctx, func(c *engine.Core) error {
		stored = bytes.Clone(c.Object(alertStateKey))
		return nil
	})
	if err != nil || stored == nil {
		return nil, nil, err
	}
	if err := json.Unmarshal(stored, &state); err != nil {
		return nil, nil, fmt.Errorf("the state of alerts does not read: %w", err)
	}
	return stored, state, nil
}

// putAlertState replaces the stored state. It adds the message if that has alerts, and returns its number.
func (l *alerting) putAlertState(
	ctx context.Context, who string, stored []byte, next alerts.State, m *alertMessage,
) (number uint32, err error) {
	data, err := json.Marshal(next)
	if err != nil {
		return 0, err
	}
	err = l.store.Edit(ctx, func(c *engine.Core) (err error) {
		if !bytes.Equal(c.Object(alertStateKey), stored) { // another node has led and evaluated meanwhile
			return nil
		}
		c.PutObject(alertStateKey, data)
		if len(m.Alerts) == 0 {
			return nil
		}
		if number, err = l.addMessage(c, m); err != nil {
			return err
		}
		return l.audit.Record(c, who, "alerts.message", strconv.Itoa(int(number)), nil, m.view(number))
	}, l.messages)
	return number, err
}

// alertMeasures are the numbers that alerts look at. The server's limits come first: a long message is cut.
func (l *alerting) alertMeasures(ctx context.Context, cat *catalog.Catalog) ([]alerts.Measure, error) {
	var others []alerts.Measure
	for _, measure := range l.others {
		more, err := measure(ctx)
		if err != nil {
			return nil, err
		}
		others = append(others, more...)
	}
	list := make([]alerts.Measure, 0, 4*len(cat.Items)+len(cat.Projects))
	err := l.read(ctx, cat, func(r *reader) {
		r.do(func(c *engine.Core) { list = append(list, limitMeasures(c)...) })
		for item := range catalog.All(cat.Items) {
			if item.Removed || item.Revoked || item.Product == "" || item.License.Archived {
				continue
			}
			o, peak := l.renewOutlook(r, item), r.floatingPeak(item)
			r.afterTurn(func() {
				measures := itemMeasures(item, peak, r.now)
				list = append(list, measures...)
				if canRunOut(item) {
					list = append(list, runsOut(item, measures[0], o, r.now))
				}
			})
		}
		r.endTurn()
		list = append(append(list, r.copies()), others...)
		for p := range catalog.All(cat.Projects) {
			m := r.failures(p)
			r.afterTurn(func() { list = append(list, m) })
		}
	})
	return list, err
}

// renewOutlook returns an item's outlook, which is ready after the reader's turn. It is empty for an item that cannot
// run out at present.
func (l *alerting) renewOutlook(r *reader, i *catalog.Item) *outlook {
	o := &outlook{at: r.now, terms: i.Terms, left: leftOf(i)}
	if !canRunOut(i) || o.left == 0 || i.License.Suspended != "" || r.now < i.Start || r.now >= i.Expiry {
		return o
	}
	if last, ok := l.outlooks.Load(i.Ordinal); ok && last.(*outlook).holds(i, r.now) {
		return last.(*outlook)
	}
	past := r.past(i, r.today())
	r.afterTurn(func() {
		o.Outlook, o.enough = past.outlook()
		l.outlooks.Store(i.Ordinal, o)
	})
	return o
}

// runsOut turns the measure of an item's use into when it will run out [PLAN-1]. Without a forecast, no alert begins
// or ends.
func runsOut(i *catalog.Item, m alerts.Measure, o *outlook, now int64) alerts.Measure {
	m.Watched, m.Rule, m.Expiry, m.Paused = m.Rule, alerts.RunsOut, cmp.Or(m.Again, i.Expiry), true
	if o.enough {
		m.UsedUp, m.Early, m.Late = now+int64(o.Days)*86400, now+int64(o.Early)*86400, now+int64(o.Late)*86400
		m.Paused = fullAtPeaks(i, o.Outlook) // the alerts of seats tell that
	}
	return m
}

// copies are the other copies of this server's data that have served devices in the last day.
func (r *reader) copies() alerts.Measure {
	m := alerts.Measure{Rule: alerts.Copied, Subject: "server"}
	r.do(func(c *engine.Core) {
		for _, other := range c.Copies() {
			if r.now-max(other.Served, other.Found) < 86400 {
				m.Value++
			}
		}
	})
	return m
}

// floatingPeak is the most seats of a floating item that were in use within 24 hours; 0 for other items. With it, an
// item that is full every day causes one alert, and a short peak between two evaluations is seen.
func (r *reader) floatingPeak(i *catalog.Item) uint64 {
	if !itemwords.IsFloating(&i.Item) {
		return 0
	}
	hour := engine.Hour.At(r.now)
	return highest(r.values(engine.Scope{Item: i.Ordinal}, engine.Concurrency, engine.Hour, hour-24, hour))
}

// itemMeasures are an item's use, and its time [ALRT-1], [ALRT-2], [ALRT-3], [ALRT-5], [SCAN-3].
func itemMeasures(i *catalog.Item, floatingPeak uint64, now int64) []alerts.Measure {
	suspended := i.License.Suspended != ""
	m := alerts.Measure{
		Subject: i.Name(), Title: titleOf(i), Of: i.Quota, Value: i.Usage.Held.Load(),
		Note: statusOf(i, now).Gauge.Text(), Paused: suspended || now < i.Start || now >= i.End(),
	}
	switch i.ChargeWay {
	case license.DeviceYearly, license.DeviceQuarterly, license.DeviceMonthly, license.Server:
		m.Rule = alerts.Seats
	case license.DeviceDaily:
		m.Rule = alerts.DailySeats
	case license.Scan, license.Page:
		m.Rule, m.Again = alerts.Uses, i.NextPeriod(now)
		m.Value, m.SetAside = i.Usage.Use().Used(), i.Usage.SetAside.Load()
	case license.ConcurrentDevice, license.ConcurrentInstance:
		m.Rule, m.Of, m.Value = alerts.Overuse, i.OveruseSlots(), i.Usage.Overuse.Load()
	}
	if itemwords.IsFloating(&i.Item) {
		m.Rule, m.Of, m.Value = alerts.Floating, i.Quota, i.Usage.Held.Load()
		if floatingPeak > m.Value {
			m.Value, m.Note = floatingPeak, itemwords.UseInPeriod(&i.Item, floatingPeak)+" within the last 24 hours"
		}
	}
	expiry := alerts.Measure{Rule: alerts.Expiry, Subject: i.Name(), Title: m.Title, Expiry: i.Expiry, End: i.End(), Paused: suspended || now >= i.End()}
	if i.Ceiling > 0 {
		disputed := alerts.Measure{Rule: alerts.Disputed, Subject: i.Name(), Title: m.Title, Value: i.Usage.Disputed.Load()}
		return []alerts.Measure{m, disputed, expiry}
	}
	if m.Rule == "" { // domain: unlimited
		return []alerts.Measure{expiry}
	}
	return []alerts.Measure{m, expiry}
}

// failureHours is the time that failures are looked at: the present hour and the
// 23 before it [ALRT-4].
const failureHours = 24

// failures are a project's refused requests among all [ALRT-4].
func (r *reader) failures(p *catalog.Project) alerts.Measure {
	scope, last := engine.Scope{Project: p.Ordinal}, engine.Hour.At(r.now)
	first := last - failureHours + 1
	m := alerts.Measure{
		Rule: alerts.Failures, Subject: p.ID, Title: p.Name,
		Value:  sum(r.values(scope, engine.Denials, engine.Hour, first, last)),
		Paused: p.Disabled || len(r.gaps(engine.Denials, engine.Hour, first, last)) > 0,
	}
	if m.Value > 0 {
		m.Of = m.Value + sum(r.values(scope, engine.Authorizations, engine.Hour, first, last))
		m.Devices = r.devicesAsking(p)
	}
	return m
}

// devicesAsking counts the distinct devices among the latest authorizations and
// denials of 24 hours, of which about 1,000 a day are kept.
func (r *reader) devicesAsking(p *catalog.Project) uint64 {
	devices := map[[16]byte]struct{}{}
	for _, kind := range []engine.RecordKind{engine.AuthorizationRecords, engine.DenialRecords} {
		for _, day := range []uint32{r.today() - 1, r.today()} {
			for _, rec := range r.records(kind, p.Ordinal, day) {
				if rec.Time > r.now-86400 && rec.UUID != [16]byte{} {
					devices[rec.UUID] = struct{}{}
				}
			}
		}
	}
	return uint64(len(devices))
}
