package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/admin/access"
	"muster/admin/alerts"
	"muster/admin/metrics"
	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/accounts"
	"muster/internal/outbound"
	"muster/internal/web"
	"muster/internal/words"
)

// Ways to tell the operator.
const (
	channelMail    = "mail"
	channelWebhook = "webhook"
)

// messagesMax bounds the messages that are kept; the oldest go.
const messagesMax = 200

// AlertMessage is a message and what became of it.
type AlertMessage struct {
	Number     uint32          `json:"number"`           // identifies the message; it counts up
	Time       time.Time       `json:"time"`             // when the message was created
	Test       bool            `json:"test,omitempty"`   // it was sent only to try the channels
	Report     string          `json:"report,omitempty"` // the period, if the message is a report
	Alerts     []AlertLine     `json:"alerts"`           // the alerts that the message reports
	More       int             `json:"more,omitempty"`   // how many further alerts are left out
	Deliveries []AlertDelivery `json:"deliveries"`       // one for each channel
}

// AlertLine is an alert of a message.
type AlertLine struct {
	Rule    alerts.Rule `json:"rule"`    // what is watched
	Subject string      `json:"subject"` // what it is about, such as an item, a project or a limit
	// The threshold that is met: days for expiry and runs-out, and percent for quotas, failures and limits.
	Threshold uint64 `json:"threshold"`
	Text      string `json:"text"` // the alert in a sentence
	Now       string `json:"now"`  // the text without its subject
}

// AlertDelivery is the way of a message to one channel.
type AlertDelivery struct {
	Channel  string         `json:"channel"`       // how it is sent: mail or webhook
	State    outbound.State `json:"state"`         // how far the delivery is
	Attempts int            `json:"attempts"`      // how often it was tried
	Last     time.Time      `json:"last,omitzero"` // when it was last tried
	Next     time.Time      `json:"next,omitzero"` // when it is tried again, while it is pending
	// Why the last attempt failed; only for the scope write, since it may quote a server.
	Error string `json:"error,omitempty"`
}

// AlertMessageList is the answer to GET alerts/messages, newest first.
type AlertMessageList struct {
	Messages []AlertMessage `json:"messages"` // the latest messages, newest first
}

// alertMessage is a message as it is stored.
type alertMessage struct {
	Time       int64          `json:"time"` // unix seconds, like all here
	Test       bool           `json:"test,omitempty"`
	Alerts     []alerts.Alert `json:"alerts,omitempty"`
	More       int            `json:"more,omitempty"`
	Report     *alerts.Report `json:"report,omitempty"`
	Deliveries []delivery     `json:"deliveries"`
}

type delivery struct {
	Channel string `json:"channel"`
	outbound.Delivery
}

// deliveryCounts are for metrics; they begin at zero with the process.
type deliveryCounts struct{ delivered, failed [2]atomic.Uint64 } // by index in channelNames

var channelNames = [2]string{channelMail, channelWebhook}

// alertMetrics is how alerts stand, for metrics.
func (l *alerting) alertMetrics() metrics.Alerts {
	m := metrics.Alerts{Pending: l.undelivered()}
	if last := l.last.Load(); last != nil {
		m.Evaluated, m.Met = last.at, last.met
	}
	for i, channel := range channelNames {
		counts := &l.counts
		m.Deliveries = append(m.Deliveries, metrics.Deliveries{Channel: channel, Delivered: counts.delivered[i].Load(), Failed: counts.failed[i].Load()})
	}
	return m
}

// undelivered is how many deliveries are still to be made.
func (l *alerting) undelivered() (n int) {
	for _, m := range l.messages.Remembered() {
		for _, d := range m.V.Deliveries {
			if d.State == outbound.Pending {
				n++
			}
		}
	}
	return n
}

func newAlertMessage(now int64, list []alerts.Alert, channels []string) *alertMessage {
	m := &alertMessage{Time: now, Alerts: list[:min(len(list), alerts.AlertsMax)], More: max(len(list)-alerts.AlertsMax, 0)}
	for _, channel := range channels {
		m.Deliveries = append(m.Deliveries, delivery{channel, outbound.Delivery{State: outbound.Pending, Next: now}})
	}
	return m
}

// addMessage stores a message, in an edit, and forgets the oldest ones.
func (l *alerting) addMessage(c *engine.Core, m *alertMessage) (uint32, error) {
	before := c.ObjectIDs(catalog.ObjectAlertMessage)
	for i := range len(before) - messagesMax + 1 {
		l.messages.Remove(c, before[i])
	}
	return l.messages.Add(c, m)
}

func (m *alertMessage) view(number uint32) AlertMessage {
	v := AlertMessage{Number: number, Time: words.UnixTime(m.Time), Test: m.Test, Alerts: []AlertLine{}, More: m.More, Deliveries: []AlertDelivery{}}
	if m.Report != nil {
		v.Report = m.Report.Period
	}
	for i := range m.Alerts {
		at := &m.Alerts[i]
		v.Alerts = append(v.Alerts, AlertLine{at.Rule, at.Subject, at.Threshold, at.Text(), at.Now()})
	}
	for _, d := range m.Deliveries {
		v.Deliveries = append(v.Deliveries, AlertDelivery{d.Channel, d.State, d.Attempts, words.UnixTime(d.Last), words.UnixTime(d.Next), d.Error})
	}
	return v
}

// withoutErrors is a message for those who may not see what other servers answer.
func (m AlertMessage) withoutErrors() AlertMessage {
	m.Deliveries = slices.Clone(m.Deliveries)
	for i := range m.Deliveries {
		m.Deliveries[i].Error = ""
	}
	return m
}

func (a *alertAPI) listAlertMessages(r *http.Request) (AlertMessageList, error) {
	list, err := a.messages.All(r.Context())
	if err != nil {
		return AlertMessageList{}, err
	}
	answer := AlertMessageList{Messages: []AlertMessage{}}
	who := accounts.CallerOf(r.Context())
	for _, m := range slices.Backward(list) {
		view := m.V.view(m.ID)
		if who.Scope != access.ScopeWrite {
			view = view.withoutErrors()
		}
		answer.Messages = append(answer.Messages, view)
	}
	return answer, nil
}

// eachDue implements [outbound.Queue.Due]. A receiver is a channel, or auditReceiver.
func (l *alerting) eachDue(ctx context.Context, receiver string, try func(outbound.Attempt) bool) error {
	if receiver == auditReceiver {
		return l.feeder.eachDue(ctx, try)
	}
	list, err := l.messages.All(ctx)
	if err != nil {
		return err
	}
	for _, m := range list {
		for i, d := range m.V.Deliveries {
			if d.Channel != receiver || d.State != outbound.Pending || d.Next > l.now() {
				continue
			}
			settings, err := l.alertSettings(ctx)
			if err != nil || !try(l.attempt(&settings, m, i)) {
				return err
			}
		}
	}
	return nil
}

// attempt is a try of the delivery with index i of a message.
func (l *alerting) attempt(s *alertSettings, m objects.Object[alertMessage], i int) outbound.Attempt {
	channel := m.V.Deliveries[i].Channel
	a := outbound.Attempt{
		Send: func(ctx context.Context) error { return l.send(ctx, s, m, channel) },
		Note: func(ctx context.Context, sent error) error { return l.note(ctx, m, i, sent) },
	}
	if channel == channelWebhook && s.Webhook != nil {
		a.URL = s.Webhook.URL
	}
	return a
}

// note stores the result of a try.
func (l *alerting) note(ctx context.Context, m objects.Object[alertMessage], i int, sent error) error {
	d := m.V.Deliveries[i]
	d.Note(sent, l.now())
	l.logTry(m, &d, sent)
	return l.store.Edit(ctx, func(c *engine.Core) error {
		data := c.Object(catalog.ObjectKey{Kind: catalog.ObjectAlertMessage, ID: m.ID})
		if len(data) == 0 {
			return nil // there were so many that it is forgotten
		}
		var now alertMessage // this one alone: all together may have megabytes
		if err := json.Unmarshal(data, &now); err != nil {
			return err
		}
		now.Deliveries[i] = d
		return l.messages.Put(c, m.ID, &now)
	}, l.messages)
}

// logTry logs and counts a try: the first failure and the last, not each of them.
func (l *alerting) logTry(m objects.Object[alertMessage], d *delivery, err error) {
	channel := slices.Index(channelNames[:], d.Channel)
	counts := &l.counts
	switch {
	case err == nil:
		counts.delivered[channel].Add(1)
		l.Log.Info("alert message delivered", "message", m.ID, "channel", d.Channel, "attempts", d.Attempts)
		return
	case d.State == outbound.Delivered:
		counts.delivered[channel].Add(1)
		l.Log.Warn("alert message delivered, but not to everybody", "message", m.ID, "channel", d.Channel, "error", err)
		return
	case d.State == outbound.Failed:
		l.Log.Error("alert message given up; mend the channel and send a test (muster alerts test)", "message", m.ID, "channel", d.Channel, "attempts", d.Attempts, "error", err)
	case d.Attempts == 1:
		l.Log.Warn("alert message not delivered; it is tried again for a day", "message", m.ID, "channel", d.Channel, "error", err)
	}
	counts.failed[channel].Add(1)
}

// send brings a message to a channel.
func (l *alerting) send(ctx context.Context, s *alertSettings, m objects.Object[alertMessage], channel string) error {
	msg := &alerts.Message{
		ID: fmt.Sprintf("%d.%d.%s@muster", m.ID, m.V.Time, l.ID), Test: m.V.Test, Time: words.UnixTime(m.V.Time),
		Server: l.ID.String(), Portal: l.portalURL(s), Alerts: m.V.Alerts, More: m.V.More, Report: m.V.Report,
	}
	switch {
	case channel == channelMail && s.Mail != nil:
		return s.Mail.Send(ctx, msg.Letter(), l.AlertReach)
	case channel == channelWebhook && s.Webhook != nil:
		return s.Webhook.Send(ctx, msg.ID, msg.Event(), time.Unix(0, l.Now()), l.AlertReach)
	}
	return outbound.ErrGone
}

// testTimeout bounds a test of all channels: whoever asked waits for it.
const testTimeout = 20 * time.Second

// sendTest tries all channels once, at the same time.
func (a *alertAPI) sendTest(r *http.Request) (AlertMessage, error) {
	settings, err := a.alertSettings(r.Context())
	if err != nil {
		return AlertMessage{}, err
	}
	channels := settings.channels()
	if len(channels) == 0 {
		return AlertMessage{}, web.Conflict("there is nobody to tell: set a mail server or a webhook first (muster alerts mail, muster alerts webhook)")
	}
	if err := a.AlertReach.Hold.Check(r.Context()); err != nil {
		return AlertMessage{}, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), testTimeout)
	defer cancel()
	m := objects.Object[alertMessage]{V: *newAlertMessage(a.now(), nil, channels)}
	m.V.Test = true
	var tests sync.WaitGroup
	for i := range m.V.Deliveries {
		tests.Go(func() {
			d := &m.V.Deliveries[i]
			d.Note(a.send(ctx, &settings, m, d.Channel), a.now())
			if d.State == outbound.Pending {
				d.State, d.Next = outbound.Failed, 0 // whoever asked sees it and tries again
			}
		})
	}
	tests.Wait()
	err = a.store.Edit(r.Context(), func(c *engine.Core) (err error) {
		if m.ID, err = a.addMessage(c, &m.V); err != nil {
			return err
		}
		return a.record(c, r, "alerts.test", "alerts", nil, m.V.view(m.ID).withoutErrors())
	}, a.messages)
	if err != nil {
		return AlertMessage{}, err
	}
	return m.V.view(m.ID), nil
}
