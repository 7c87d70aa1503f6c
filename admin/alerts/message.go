package alerts

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"net/url"
	"strings"
	"time"
	"unicode"

	"muster/internal/itemwords"
	"muster/internal/outbound"
	"muster/internal/words"
)

// Message is a group of alerts that are sent together.
type Message struct {
	ID     string    // unique, such as 7.812830AF-…@muster: the same at every try
	Test   bool      // sent to see whether it arrives
	Time   time.Time // UTC
	Server string    // UUID
	Portal string    // address of the web portal, ends with a slash
	Alerts []Alert   // at most AlertsMax
	More   int       // how many there were besides
	Report *Report   // instead of alerts; nil: none
}

// Report is what was used in a period, in lines.
type Report struct {
	Period string       `json:"period"` // such as 2026-11
	Title  string       `json:"title"`  // the same for people
	Lines  []ReportLine `json:"lines"`
	More   int          `json:"more,omitempty"` // items that are left out
}

// ReportLine is an item in a report.
type ReportLine struct {
	Item   string `json:"item"`
	Text   string `json:"text"`
	Advice string `json:"advice"`
}

// AlertsMax bounds the alerts that a message spells out.
const AlertsMax = 100

//go:embed mail.html
var mailText string

var mailTemplate = template.Must(template.New("mail").Parse(mailText))

// line is an alert in a message.
type line struct {
	Text, Advice, Link string
	Tone               string // "" in a report
}

// Color is the color of the line's mark in a mail.
func (l line) Color() string {
	return cmp.Or(map[string]string{itemwords.Near: "#d97706", itemwords.Bad: "#d63939"}[l.Tone], "#c8d0d8")
}

func (m *Message) lines() (list []line) {
	if m.Report != nil {
		for _, l := range m.Report.Lines {
			list = append(list, line{Text: oneLine(l.Text), Advice: oneLine(l.Advice), Link: m.itemLink(l.Item)})
		}
	}
	for i := range m.Alerts {
		a := &m.Alerts[i]
		list = append(list, line{a.Text(), a.advice(), m.link(a), ToneOf(a.Rule, a.Threshold)})
	}
	return list
}

// Letter is the message as mail: text and HTML, from the same lines.
func (m *Message) Letter() *outbound.Letter {
	lines := m.lines()
	r := &outbound.Letter{ID: m.ID, Time: m.Time, Subject: m.Subject()}
	var text strings.Builder
	if m.Test {
		fmt.Fprintf(&text, "This is a test of muster's usage alerts: they arrive here.\n\n")
	}
	for _, l := range lines {
		fmt.Fprintf(&text, "- %s\n  %s\n  %s\n\n", l.Text, l.Advice, l.Link)
	}
	more, heading, all, link := m.More, "usage alerts", "All alerts, and who is told", m.Portal+"alerts"
	if m.Report != nil {
		more, heading, all, link = m.Report.More, "report for "+m.Report.Title, "The whole report", m.Portal+"report?period="+url.QueryEscape(m.Report.Period)
	}
	if more > 0 {
		fmt.Fprintf(&text, "And %d more.\n\n", more)
	}
	note := ""
	if m.Report != nil {
		note = "Devices that were offline can report their use up to 30 days late. The portal has the current numbers."
		fmt.Fprintf(&text, "%s\n\n", note)
	}
	fmt.Fprintf(&text, "%s: %s\nServer %s, %s\n", all, link, m.Server, m.when())
	r.Plain = text.String()

	var html bytes.Buffer
	err := mailTemplate.Execute(&html, map[string]any{
		"Subject": r.Subject, "Heading": heading, "Test": m.Test, "Lines": lines, "More": more, "All": all, "Link": link, "Server": m.Server, "When": m.when(),
		"Note": note,
	})
	if err != nil {
		panic("alerts: the email's template: " + err.Error()) // it is given strings alone
	}
	r.HTML = html.String()
	return r
}

func (m *Message) when() string { return words.Minute(m.Time.UTC()) + " UTC" }

// Subject is the message in a line.
func (m *Message) Subject() string {
	if m.Report != nil {
		return "muster: report for " + m.Report.Title
	}
	switch len(m.Alerts) {
	case 0:
		return "muster: test of usage alerts"
	case 1:
		return "muster: " + m.Alerts[0].Text()
	}
	return fmt.Sprintf("muster: %d usage alerts, the first: %s", len(m.Alerts)+m.More, m.Alerts[0].Text())
}

// link leads to what the alert is about.
func (m *Message) link(a *Alert) string {
	if a.Rule == Failures {
		return m.Portal + "statistics?measure=denials&days=7&project=" + url.QueryEscape(a.Subject)
	}
	if a.Rule == Limit {
		return m.Portal + LimitsHelp
	}
	if a.Rule == Copied {
		return m.Portal + "statements"
	}
	if a.Rule == Revision {
		return m.Portal + "items/vendors"
	}
	if a.Rule == Backup {
		return m.Portal + "settings/backup"
	}
	if a.Rule == Problem {
		return m.Portal
	}
	return m.itemLink(a.Subject)
}

func (m *Message) itemLink(name string) string {
	license, item, _ := strings.Cut(name, "/")
	return m.Portal + "items/" + url.PathEscape(license) + "/" + url.PathEscape(item)
}

// oneLine keeps a name that vendors and operators chose from being more than a
// part of a line.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || r == '\u2028' || r == '\u2029' {
			return ' '
		}
		return r
	}, text)
}

// Text says what is met, in a sentence without its full stop.
func (a *Alert) Text() string {
	if a.Rule == Problem {
		return oneLine(a.Title)
	}
	return oneLine(cmp.Or(a.Title, a.Subject) + ": " + a.Now())
}

// ToneOf is the color of a threshold that is met: red if devices are refused or soon will be, else amber.
func ToneOf(r Rule, threshold uint64) string {
	urgent := threshold >= 100
	switch r {
	case Expiry, RunsOut:
		urgent = threshold <= 7
	case Copied, Limit, Backup, Surplus:
		urgent = true
	case Problem:
		urgent = threshold > 0
	}
	return pick(urgent, itemwords.Bad, itemwords.Near)
}

// Now says how it stands, without what it is about.
func (a *Alert) Now() string {
	day := func(at int64) string { return words.Day(time.Unix(at, 0).UTC()) }
	share := fmt.Sprintf("%d %%", a.Value*100/max(a.Of, 1))
	if a.Rule == Uses && a.Value < percent(a.Of, a.Threshold) {
		share += fmt.Sprintf("; at least %d %% with those that are set aside for devices", a.Threshold)
	}
	switch a.Rule {
	case Floating:
		return a.Note
	case Seats, DailySeats, Uses, Overuse:
		return fmt.Sprintf("%s (%s)%s", a.spent(), share, pick(a.Again != 0, "; the quota starts again on "+day(a.Again), ""))
	case Failures:
		if a.Of != a.Devices { // release 1.1 counted requests
			return fmt.Sprintf("%s of %s failed in 24 hours (%s), of %s", words.Number(a.Value),
				words.Plural(a.Of, "authorization", "authorizations"), share,
				words.Plural(a.Devices, "device", "devices"))
		}
		return fmt.Sprintf("%s of %s refused in 24 hours (%s)", words.Number(a.Value),
			words.Plural(a.Of, "device", "devices"), share)
	case Disputed:
		if a.Value == 1 {
			return "1 use is disputed: a device reported more than one can use"
		}
		return fmt.Sprintf("%s uses are disputed: a device reported more than one can use", words.Number(a.Value))
	case Surplus:
		return itemwords.Surplus(a.Value)
	case Copied:
		return "another copy of this server's data served devices at the same time"
	case Limit:
		return fmt.Sprintf("the server uses %s of its %s %s (%s)", words.Number(a.Value), words.Number(a.Of), a.LimitTitle(), share)
	case Problem:
		return a.Title
	case Revision:
		return a.Note
	case Backup:
		return "the scheduled backup failed"
	case Expiry:
		return a.expiryText() + pick(a.Note != "", "; "+a.Note, "")
	case RunsOut:
		return fmt.Sprintf("%s; at this pace, it runs out around %s (%s to %s), before it %s", a.spent(), day(a.UsedUp), day(a.Early), day(a.Late),
			pick(a.Again != 0, "starts again on "+day(a.Again), "expires"))
	}
	return ""
}

// spent is the use of an item in words. An alert that an older release has stored lacks them.
func (a *Alert) spent() string {
	return cmp.Or(a.Note, words.Number(a.Value)+" of "+words.Number(a.Of)+" used")
}

func (a *Alert) expiryText() string {
	switch {
	case a.Threshold == 0 && a.End > a.Expiry:
		return fmt.Sprintf("ended on %s and %s", itemwords.LastDay(a.Expiry), itemwords.KeepsWorking(a.End))
	case a.Threshold == 0:
		return "ended on " + itemwords.LastDay(a.Expiry)
	}
	days := "days"
	if a.Threshold == 1 {
		days = "day"
	}
	return fmt.Sprintf("ends in less than %d %s; its last day is %s", a.Threshold, days, itemwords.LastDay(a.Expiry))
}

// Warning is the advice that lists show beside an alert about the server itself. It is "" for other alerts.
func (a *Alert) Warning() string {
	if a.Rule == Backup {
		return oneLine("It is tried again every hour. The last error: " + a.Note)
	}
	if a.Rule == Problem {
		return oneLine(words.Sentence(a.Note))
	}
	return a.LimitWarning()
}

// advice is what can be done about it.
func (a *Alert) advice() string {
	if a.Rule == Expiry && a.Note != "" {
		return "Check whether the remaining items are enough. If not, ask your vendor for a renewed license file."
	}
	full := a.Threshold >= 100
	return cmp.Or(map[Rule]string{
		Seats:      pick(full, "The quota is used up: further devices come in within the tolerance only, then they get error 120. Free seats that are not needed, or ask your vendor for a larger quota.", "Ask your vendor for a larger quota before it is used up; further devices would get error 120."),
		DailySeats: "More devices came today than the quota allows for: the next ones get error 120. If that is so every day, ask your vendor for a larger quota.",
		Floating:   "While all seats are in use, further devices wait or get error 120. The report shows how many seats were needed.",
		Uses:       pick(full, "The quota is used up: what the tolerance leaves is served, then every device gets error 120. Ask your vendor for a larger quota.", "Ask your vendor for a larger quota before it is used up; every device would get error 120."),
		Overuse:    pick(full, "The budget is spent: no more than the quota is served at the same time, the next gets error 120.", "When the budget is spent, no more than the quota is served at the same time."),
		Limit:      a.Warning(),
		Failures:   "The statistics of the project show which errors these were.",
		Disputed:   "They draw no quota until you accept or reject them on the item's page. The latest reports show which device it was.",
		Surplus:    "The item's page lists their devices. To keep them, free other seats, or raise the quota or cap.",
		Copied:     "Each copy serves the whole quota, and the next usage statement tells the vendor. Stop one of them. To have two servers, make them a cluster.",
		Revision:   "Devices are served by the imported revision. The portal shows the changes before you import them.",
		Backup:     a.Warning(),
		Problem:    a.Warning(),
		RunsOut:    "Ask your vendor for a larger quota in time. The page of the item says how the forecast was made.",
		Expiry:     pick(a.Threshold == 0, "When its time is over, devices get error 111. Import a renewed license file.", "Ask your vendor for a renewed license file and import it in time."),
	}[a.Rule], "See the portal.")
}

func pick(first bool, a, b string) string {
	if first {
		return a
	}
	return b
}

// Event is the body of a webhook.
type Event struct {
	ID     string       `json:"id"`
	Type   string       `json:"type"` // "alerts" or "test"
	Time   time.Time    `json:"time"`
	Server string       `json:"server"` // UUID
	Text   string       `json:"text"`   // the whole in a line
	Alerts []EventAlert `json:"alerts"`
	More   int          `json:"more,omitempty"` // alerts that are left out
}

// EventAlert is an alert with its sentence and where to look.
type EventAlert struct {
	Alert
	Text string `json:"text"`
	URL  string `json:"url"`
}

// Event is the message as webhooks get it.
func (m *Message) Event() Event {
	e := Event{ID: m.ID, Type: "alerts", Time: m.Time, Server: m.Server, Text: m.Subject(), Alerts: []EventAlert{}, More: m.More}
	if m.Test {
		e.Type = "test"
	}
	for i := range m.Alerts {
		a := &m.Alerts[i]
		e.Alerts = append(e.Alerts, EventAlert{*a, a.Text(), m.link(a)})
	}
	return e
}
