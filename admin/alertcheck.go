package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"muster/admin/alerts"
	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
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
	channels := settings.channels()
	var next alerts.State
	var fresh []alerts.Alert
	err = l.messages.Edit(ctx, func(c *engine.Core, before []objects.Object[alertMessage]) error {
		was := alerts.State{}
		if data := c.Object(alertStateKey); data != nil {
			if err := json.Unmarshal(data, &was); err != nil {
				return fmt.Errorf("the state of alerts does not read: %w", err)
			}
		}
		next, fresh = alerts.Evaluate(settings.thresholds(), c.Unix(), measures, was)
		if len(channels) == 0 {
			return nil
		}
		if err := putAlertState(c, was, next); err != nil || len(fresh) == 0 {
			return err
		}
		m := newAlertMessage(c.Unix(), fresh, channels)
		if answer.Message, err = l.addMessage(c, before, m); err != nil {
			return err
		}
		return l.audit.Record(c, who, "alerts.message", strconv.Itoa(int(answer.Message)), nil, m.view(answer.Message))
	})
	if err != nil {
		return answer, err
	}
	l.last.Store(&evaluation{l.now(), next.List(), measures})
	for _, f := range fresh {
		answer.Alerts = append(answer.Alerts, MetThreshold{f.Rule, f.Subject, f.Threshold, f.Now()})
		about := []any{"rule", f.Rule, "subject", f.Subject, "threshold", f.Threshold}
		if f.Rule == alerts.Expiry {
			about = append(about, "expiry", time.Unix(f.Expiry, 0).UTC())
		} else {
			about = append(about, "value", f.Value, "of", f.Of)
		}
		l.notices.Tell(slog.LevelWarn, fmt.Sprint("alert ", f.Rule, f.Subject, f.Threshold), 1, "usage alert: a threshold is newly met; \"muster alerts show\" lists all that are", about...)
	}
	return answer, nil
}

func putAlertState(c *engine.Core, was, next alerts.State) error {
	before, err := json.Marshal(was)
	if err != nil {
		return err
	}
	after, err := json.Marshal(next)
	if err == nil && string(before) != string(after) {
		c.PutObject(alertStateKey, after)
	}
	return err
}

// alertMeasures are the numbers that alerts look at.
func (l *alerting) alertMeasures(ctx context.Context, cat *catalog.Catalog) (list []alerts.Measure, err error) {
	now := l.now()
	for _, item := range cat.Items {
		if item != nil && !item.Removed && !item.Revoked && item.Product != "" && !item.License.Archived {
			list = append(list, itemMeasures(item, now)...)
			if canRunOut(item) {
				m, err := l.runsOut(ctx, item)
				if err != nil {
					return nil, err
				}
				list = append(list, m)
			}
		}
	}
	copies, err := l.copies(ctx, now)
	if err != nil {
		return nil, err
	}
	offers, err := l.offers(ctx)
	if err != nil {
		return nil, err
	}
	list = append(append(list, copies), offers...)
	for _, p := range cat.Projects {
		if p == nil {
			continue
		}
		m, err := l.failures(ctx, p, now)
		if err != nil {
			return nil, err
		}
		list = append(list, m)
	}
	return list, nil
}

// runsOut is when an item will run out [PLAN-1]. Without a forecast, no alert begins or ends.
func (l *alerting) runsOut(ctx context.Context, i *catalog.Item) (alerts.Measure, error) {
	now := l.now()
	left := leftOf(i)
	m := itemMeasures(i, now)[0]
	m.Watched, m.Rule, m.Expiry = m.Rule, alerts.RunsOut, cmp.Or(m.Again, i.Expiry)
	m.Paused = left == 0 || i.License.Suspended != "" || now < i.Start || now >= i.Expiry
	if m.Paused {
		return m, nil
	}
	o, enough, err := l.outlookOf(ctx, i)
	if err != nil || !enough {
		m.Paused = true
		return m, err
	}
	l.outlooks.Store(i.Ordinal, outlook{now, o})
	m.UsedUp, m.Early, m.Late = now+int64(o.Days)*86400, now+int64(o.Early)*86400, now+int64(o.Late)*86400
	m.Paused = fullAtPeaks(i, o) // the alerts of seats tell that
	return m, nil
}

// copies are the other copies of this server's data that have served devices in the last day.
func (l *alerting) copies(ctx context.Context, now int64) (alerts.Measure, error) {
	m := alerts.Measure{Rule: alerts.Copied, Subject: "server"}
	err := l.Do(ctx, func(c *engine.Core) error {
		for _, other := range c.Copies() {
			if now-max(other.Served, other.Found) < 86400 {
				m.Value++
			}
		}
		return nil
	})
	return m, err
}

// itemMeasures are an item's use, and its time [ALRT-1], [ALRT-2], [ALRT-3], [ALRT-5], [SCAN-3].
func itemMeasures(i *catalog.Item, now int64) []alerts.Measure {
	suspended := i.License.Suspended != ""
	m := alerts.Measure{
		Subject: i.Name(), Title: i.Description, Of: i.Quota, Value: i.Usage.Held.Load(),
		Paused: suspended || now < i.Start || now >= i.End(),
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
	expiry := alerts.Measure{Rule: alerts.Expiry, Subject: i.Name(), Title: i.Description, Expiry: i.Expiry, End: i.End(), Paused: suspended || now >= i.End()}
	if i.Ceiling > 0 {
		disputed := alerts.Measure{Rule: alerts.Disputed, Subject: i.Name(), Title: i.Description, Value: i.Usage.Disputed.Load()}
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
func (l *alerting) failures(ctx context.Context, p *catalog.Project, now int64) (alerts.Measure, error) {
	m := alerts.Measure{Rule: alerts.Failures, Subject: p.ID, Title: p.Name, Paused: p.Disabled}
	sum := func(measure engine.Measure) (total uint64, err error) {
		hour := engine.Hour.At(now)
		lines, err := l.series(ctx, span{measure: measure, grain: engine.Hour, scope: engine.Scope{Project: p.Ordinal}, first: hour - failureHours + 1, last: hour})
		for _, line := range lines {
			for _, n := range line.Values {
				total += n
			}
		}
		return total, err
	}
	var err error
	if m.Value, err = sum(engine.Denials); err != nil || m.Value == 0 {
		return m, err
	}
	granted, err := sum(engine.Authorizations)
	if err != nil {
		return m, err
	}
	m.Of = m.Value + granted
	m.Devices, err = l.devicesAsking(ctx, p, now)
	return m, err
}

// devicesAsking counts the distinct devices among the latest authorizations and
// denials of 24 hours, of which about 1,000 a day are kept.
func (l *alerting) devicesAsking(ctx context.Context, p *catalog.Project, now int64) (uint64, error) {
	devices := map[[16]byte]struct{}{}
	err := l.Do(ctx, func(c *engine.Core) error {
		today := uint32(now / 86400)
		for _, kind := range []engine.RecordKind{engine.AuthorizationRecords, engine.DenialRecords} {
			for _, day := range []uint32{today - 1, today} {
				for _, r := range c.Records(kind, p.Ordinal, day) {
					if r.Time > now-86400 && r.UUID != [16]byte{} {
						devices[r.UUID] = struct{}{}
					}
				}
			}
		}
		return nil
	})
	return uint64(len(devices)), err
}
