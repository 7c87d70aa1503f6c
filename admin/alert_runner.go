package admin

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"muster/admin/alerts"
	"muster/admin/audit"
	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/chain"
	"muster/internal/outbound"
	"muster/internal/problems"
	"muster/internal/web"
	"muster/internal/words"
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
	others   []measuring                 // lasting problems, backups, and newer revisions that wait
}

// measuring gives the measures of another part of the API.
type measuring func(context.Context) ([]alerts.Measure, error)

func newAlerting(p *shared, store *objects.Store) *alerting {
	l := &alerting{
		shared:   p,
		store:    store,
		settings: objects.NewKind[alertSettings](store, catalog.ObjectAlertSettings),
		messages: objects.NewKind[alertMessage](store, catalog.ObjectAlertMessage),
		woken:    make(chan struct{}, 1),
	}
	l.feeder = auditFeeder{alerting: l, sent: objects.NewKind[auditFeed](store, catalog.ObjectAuditFeed)}
	l.queue.Due, l.queue.Now, l.queue.Hold = l.eachDue, p.Now, p.AlertReach.Hold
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

// view lists the met thresholds, each with its measure in words.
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
			met = metThreshold(&alerts.Alert{Measure: *measure, Threshold: m.Threshold})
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
		if l.mayAlert() {
			if !begun {
				l.tellFailure(ctx, l.first(ctx))
				begun = true
			}
			l.runAlerts(ctx, &running)
		} else { // another node may do this work now
			l.Problems.Remove(evaluationFails)
			l.Problems.Remove(auditFeedFails)
		}
		select {
		case <-ctx.Done():
			return
		case <-l.woken:
		case <-tick.C:
		}
	}
}

// mayAlert is true on a server that serves, and on a single one whose disk is nearly full: the space that it keeps free
// is enough for the alert about that. In a cluster, the new leader sends it.
func (l *alerting) mayAlert() bool {
	return l.isReady() || l.DiskLow() && !l.Clustered && l.Catalog() != nil
}

var (
	evaluationFails = problems.Lasting{
		Kind: problems.Alerts, Subject: "evaluation", Text: "alerts can't be evaluated",
		Advice: "the server tries again by itself; if it lasts, report it with the log",
	}
	auditFeedFails = problems.Lasting{
		Kind: problems.Alerts, Subject: "audit", Page: "alerts", Text: "the audit log does not reach the webhook",
		Advice: `"muster alerts test" shows the reason; the server tries again by itself`,
	}
)

// runAlerts evaluates if it is time to, and starts to deliver what is due.
func (l *alerting) runAlerts(ctx context.Context, running *sync.WaitGroup) {
	var err error
	last, now := l.last.Load(), l.now()
	if last == nil || now < last.at || now-last.at >= int64(l.AlertInterval/time.Second) {
		_, err = l.checkAlerts(ctx, alertsName)
		l.Problems.Note(evaluationFails, err)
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
		was := settingsIn(before)
		after = was
		if err := change(&after, c.Unix()); err != nil {
			return err
		}
		if err := l.storeAlerts(c, &was, &after); err != nil {
			return err
		}
		return l.record(c, r, what, "alerts", was.view(), after.view())
	})
	if err == nil {
		l.wake()
	}
	return after, err
}

// settingsIn returns the stored settings, or the defaults.
func settingsIn(stored []objects.Object[alertSettings]) alertSettings {
	if len(stored) == 0 {
		return alertSettings{}
	}
	return stored[0].V
}

// storeAlerts replaces the settings, as part of an edit.
func (l *alerting) storeAlerts(c *engine.Core, before, after *alertSettings) error {
	if slices.ContainsFunc(before.secrets(), func(s string) bool { return s != "" && !slices.Contains(after.secrets(), s) }) {
		c.NoteErasure()
	}
	return l.settings.Put(c, 1, after)
}

// secrets are the values that have to leave the files when they are removed or replaced [OPS-7].
func (s *alertSettings) secrets() (list []string) {
	if s.Mail != nil {
		list = append(list, s.Mail.Password)
	}
	if s.Webhook != nil {
		list = append(list, s.Webhook.URL, s.Webhook.Secret)
	}
	return list
}

// portalURL is where links in messages lead; it ends with a slash.
func (l *alerting) portalURL(s *alertSettings) string {
	return strings.TrimSuffix(cmp.Or(s.Portal, l.Remote.Access().URL, l.URL), "/") + "/"
}

// The report of each month goes out by mail, to those who get alerts, if the operator wants that [PLAN-4]. A report
// counts as sent in the same edit that makes its message, so a restart neither repeats nor forgets it.

// MonthlyReport says whether the report of each month goes out by mail.
type MonthlyReport struct {
	Mail bool `json:"mail"` // send the report of each month by email
}

func (a *alertAPI) setMonthly(r *http.Request, in MonthlyReport) (MonthlyReport, error) {
	_, err := a.editAlerts(r, "alerts.monthly", func(s *alertSettings, _ int64) error { return s.setMonthly(in.Mail) })
	if err != nil {
		return MonthlyReport{}, err
	}
	return in, nil
}

func (s *alertSettings) setMonthly(on bool) error {
	if on && s.Mail == nil {
		return web.RefuseField(http.StatusConflict, "no-mail", "mail", "no mail server is set: reports go to those who get alerts by email")
	}
	s.Monthly = on
	return nil
}

// reportMonth makes the message with the report of the last month, once.
func (l *alerting) reportMonth(ctx context.Context) error {
	s, err := l.alertSettings(ctx)
	now := words.UnixTime(l.now())
	last := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC).AddDate(0, -1, 0)
	period := last.Format("2006-01")
	if err != nil || !s.Monthly || s.Mail == nil || s.Reported >= period {
		return err
	}
	cat, err := l.catalog()
	if err != nil {
		return err
	}
	report, err := l.readReport(ctx, cat, period, cat.Items, false)
	if err != nil {
		return err
	}
	m := newAlertMessage(l.now(), nil, []string{channelMail})
	m.Report = report.Mail()
	return l.store.Edit(ctx, func(c *engine.Core) error {
		settings, err := l.settings.In(c)
		if err != nil || len(settings) == 0 || !settings[0].V.Monthly || settings[0].V.Reported >= period {
			return err
		}
		settings[0].V.Reported = period
		if err := l.settings.Put(c, settings[0].ID, &settings[0].V); err != nil {
			return err
		}
		number, err := l.addMessage(c, m)
		if err != nil {
			return err
		}
		return l.audit.Record(c, alertsName, "alerts.message", strconv.Itoa(int(number)), nil, m.view(number))
	}, l.settings, l.messages)
}

// The audit goes to the webhook too, if the operator wants that: every entry, in order, at
// least once.

const (
	auditMailSet    = "alerts.mail"
	auditWebhookSet = "alerts.webhook" // the entry that turns the feed on or off
	auditReceiver   = "audit"          // in the queue, beside the channels

	feedMax      = 100 // entries in a message
	feedRetryMax = 10 * time.Minute
)

// AuditEvent is the body of a webhook with entries of the audit.
type AuditEvent struct {
	ID      string        `json:"id"`
	Type    string        `json:"type"` // "audit"
	Time    time.Time     `json:"time"`
	Server  string        `json:"server"`  // UUID
	Text    string        `json:"text"`    // the newest entry in a line
	Entries []chain.Entry `json:"entries"` // oldest first; see GET audit
}

// auditFeed is how far the webhook has the audit.
type auditFeed struct {
	Sent uint64 `json:"sent"` // number of the last entry
}

// auditFeeder sends the audit.
type auditFeeder struct {
	*alerting
	sent  *objects.Kind[auditFeed]
	next  int64         // unix seconds: not before, after a failure
	pause time.Duration // after the next one
}

// eachDue calls try with the entries that the webhook does not have yet, up to feedMax in a message.
func (f *auditFeeder) eachDue(ctx context.Context, try func(outbound.Attempt) bool) error {
	settings, err := f.alertSettings(ctx)
	if err != nil {
		return err
	}
	list, err := f.sent.All(ctx)
	if err != nil {
		return err
	}
	wanted := settings.Webhook != nil && settings.Audit
	switch {
	case !wanted && len(list) == 0, wanted && f.now() < f.next:
		return nil
	case !wanted:
		f.Problems.Remove(auditFeedFails)
		return f.sent.Edit(ctx, func(c *engine.Core, _ []objects.Object[auditFeed]) error {
			f.sent.Remove(c, list[0].ID)
			return nil
		})
	case len(list) == 0:
		return f.begin(ctx, try)
	}
	for sent := list[0].V.Sent; ; {
		page, err := f.audit.Page(ctx, sent+feedMax+1, feedMax)
		if err != nil {
			return err
		}
		entries := slices.DeleteFunc(page.Entries, func(e chain.Entry) bool { return e.Number <= sent })
		if len(entries) == 0 {
			return nil
		}
		slices.Reverse(entries)
		if !try(f.attempt(settings.Webhook, entries)) {
			return nil
		}
		sent = entries[len(entries)-1].Number
	}
}

// begin starts the feed at the entry that turned it on. It stores that position first, for the first message may fail.
func (f *auditFeeder) begin(ctx context.Context, try func(outbound.Attempt) bool) error {
	page, err := f.audit.Page(ctx, 0, feedMax)
	if err != nil || len(page.Entries) == 0 {
		return err
	}
	first := page.Entries[len(page.Entries)-1]
	if i := slices.IndexFunc(page.Entries, func(e chain.Entry) bool { return e.What == auditWebhookSet }); i >= 0 {
		first = page.Entries[i]
	}
	if err := f.store(ctx, first.Number-1); err != nil {
		return err
	}
	return f.eachDue(ctx, try)
}

// store notes the last entry that the webhook has.
func (f *auditFeeder) store(ctx context.Context, sent uint64) error {
	return f.sent.Edit(ctx, func(c *engine.Core, _ []objects.Object[auditFeed]) error {
		return f.sent.Put(c, 1, &auditFeed{sent})
	})
}

// attempt is a try to send entries, oldest first.
func (f *auditFeeder) attempt(hook *outbound.Webhook, entries []chain.Entry) outbound.Attempt {
	last := &entries[len(entries)-1]
	event := AuditEvent{
		ID: fmt.Sprintf("audit.%d.%s@muster", last.Number, f.ID), Type: "audit", Time: words.UnixTime(f.now()),
		Server: f.ID.String(), Text: "muster: " + audit.Sentence(last), Entries: entries,
	}
	return outbound.Attempt{
		URL: hook.URL,
		Send: func(ctx context.Context) error {
			return hook.Send(ctx, event.ID, event, time.Unix(0, f.Now()), f.AlertReach)
		},
		Note: func(ctx context.Context, sent error) error { return f.note(ctx, last.Number, sent) },
	}
}

// note stores how far the webhook has the audit. After a failure the next try waits, longer each time.
func (f *auditFeeder) note(ctx context.Context, last uint64, sent error) error {
	if sent == nil {
		f.pause = 0
		f.Problems.Remove(auditFeedFails)
		return f.store(ctx, last)
	}
	f.Problems.Add(auditFeedFails)
	if f.pause == 0 {
		f.notices.Tell(slog.LevelWarn, "audit feed", 1,
			"entries of the audit log did not reach the webhook; they are tried again", "error", sent)
	}
	f.pause = min(max(2*f.pause, alertsPoll), feedRetryMax)
	f.next = f.now() + int64(f.pause/time.Second)
	return nil
}
