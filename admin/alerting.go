package admin

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"muster/admin/alerts"
	"muster/admin/objects"
	"muster/engine"
	"muster/internal/outbound"
)

// alerting evaluates alerts and delivers messages.
type alerting struct {
	*shared
	store    *objects.Store
	settings *objects.Kind[alertSettings]
	messages *objects.Kind[alertMessage]
	last     atomic.Pointer[evaluation]
	woken    chan struct{} // RunAlerts looks at once
	checking sync.Mutex    // one evaluation at a time
	counts   deliveryCounts
	feeder   auditFeeder
	queue    outbound.Queue
	first    func(context.Context) error // runs before the first evaluation
}

func newAlerting(p *shared, store *objects.Store) *alerting {
	l := &alerting{
		shared:   p,
		store:    store,
		settings: objects.NewKind[alertSettings](store, objects.AlertSettings),
		messages: objects.NewKind[alertMessage](store, objects.AlertMessage),
		woken:    make(chan struct{}, 1),
	}
	l.feeder = auditFeeder{alerting: l, sent: objects.NewKind[auditFeed](store, objects.AuditFeed)}
	l.queue.Due, l.queue.Now = l.eachDue, p.Now
	return l
}

func (l *alerting) wake() {
	select {
	case l.woken <- struct{}{}:
	default: // it is about to look
	}
}

// evaluation is what the last evaluation found.
type evaluation struct {
	at       int64 // unix seconds
	met      []alerts.Met
	measures []alerts.Measure
}

// view is what it found, with how it stood in words.
func (e *evaluation) view() []MetThreshold {
	list := make([]MetThreshold, 0, len(e.met))
	of := make(map[alerts.Met]*alerts.Measure, len(e.measures))
	for i := range e.measures {
		m := &e.measures[i]
		of[alerts.Met{Rule: m.Rule, Subject: m.Subject}] = m
	}
	for _, m := range e.met {
		met := MetThreshold{Rule: m.Rule, Subject: m.Subject, Threshold: m.Threshold}
		if measure := of[alerts.Met{Rule: m.Rule, Subject: m.Subject}]; measure != nil {
			met.Now = (&alerts.Alert{Measure: *measure, Threshold: m.Threshold}).Now()
		}
		list = append(list, met)
	}
	return list
}

// alertsPoll is how often RunAlerts looks whether something is due.
const alertsPoll = 5 * time.Second

// run evaluates and delivers until ctx ends.
func (l *alerting) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	tick := time.NewTicker(min(alertsPoll, max(l.AlertInterval, time.Second)))
	defer tick.Stop()
	begun := false
	for {
		if l.isReady() {
			if !begun {
				l.tellFailure(ctx, l.first(ctx))
				begun = true
			}
			l.runAlerts(ctx, &running)
		}
		select {
		case <-ctx.Done():
			return
		case <-l.woken:
		case <-tick.C:
		}
	}
}

// runAlerts evaluates if it is time to, and starts to deliver what is due.
func (l *alerting) runAlerts(ctx context.Context, running *sync.WaitGroup) {
	var err error
	last, now := l.last.Load(), l.now()
	if last == nil || now < last.at || now-last.at >= int64(l.AlertInterval/time.Second) {
		_, err = l.checkAlerts(ctx, alertsName)
	}
	if err == nil {
		err = l.reportMonth(ctx)
		receivers := []string{channelMail, channelWebhook, auditReceiver}
		l.queue.Start(ctx, running, receivers, func(err error) { l.tellFailure(ctx, err) })
	}
	l.tellFailure(ctx, err)
}

// tellFailure logs an error, unless the server stops.
func (l *alerting) tellFailure(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && l.isReady() {
		l.notices.Tell(slog.LevelError, "alerts", 1, "alerts could not be evaluated or noted; they are tried again", "error", err)
	}
}

// alertSettings are the settings in force.
func (l *alerting) alertSettings(ctx context.Context) (alertSettings, error) {
	list, err := l.settings.All(ctx)
	if err != nil || len(list) == 0 {
		return alertSettings{}, err
	}
	return list[0].V, nil
}

// editAlerts changes the settings, and records that in the audit.
func (l *alerting) editAlerts(r *http.Request, what string, change func(s *alertSettings, now int64) error) (after alertSettings, err error) {
	err = l.settings.Edit(r.Context(), func(c *engine.Core, before []objects.Object[alertSettings]) error {
		after = alertSettings{}
		if len(before) > 0 {
			after = before[0].V
		}
		was := after.view()
		if err := change(&after, c.Unix()); err != nil {
			return err
		}
		if err := l.settings.Put(c, 1, &after); err != nil {
			return err
		}
		return l.record(c, r, what, "alerts", was, after.view())
	})
	if err == nil {
		l.wake()
	}
	return after, err
}

// portalURL is where links in messages lead; it ends with a slash.
func (l *alerting) portalURL(s *alertSettings) string {
	base := l.URL
	if s.Portal != "" {
		base = s.Portal
	}
	return strings.TrimSuffix(base, "/") + "/"
}
