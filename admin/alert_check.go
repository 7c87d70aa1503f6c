package admin

import (
	"bytes"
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
	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
)

var alertStateKey = catalog.ObjectKey{Kind: catalog.ObjectAlertState, ID: 1}

// alertsName is the name in the audit for the evaluation of alerts.
const alertsName = "alerts"

// AlertCheck is what an evaluation found newly met.
type AlertCheck struct {
	// The number of the message that is sent; missing if nothing is new, or no channel is set.
	Message uint32         `json:"message,omitempty"`
	Alerts  []MetThreshold `json:"alerts"` // the thresholds that are newly met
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
		if f.Rule == alerts.Problem {
			l.notices.Tell(slog.LevelWarn, "problem "+f.Subject, 1, f.Title+": "+f.Note)
			continue
		}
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

// alertMeasures are the numbers that alerts look at. The server's own come first: a long message is cut.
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
	items := slices.DeleteFunc(slices.Clone(cat.Items), func(i *catalog.Item) bool {
		return i == nil || i.Removed || i.Revoked || i.Product == "" || i.License.Archived
	})
	err := l.read(ctx, cat, func(r *usage.Reader) {
		r.Do(func(c *engine.Core) { list = append(list, limitMeasures(c)...) })
		list = append(list, others...)
		for n, cover := range r.Covers(items) {
			r.ItemMeasures(items[n], cover, &l.outlooks, func(more ...alerts.Measure) { list = append(list, more...) })
		}
		r.EndTurn()
		list = append(list, r.Copies())
		list = append(list, r.Failures()...)
	})
	return list, err
}
