package api

import (
	"embed"
	"encoding/json"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"muster/activation/access"
	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/outbound"
)

// tell tells webhooks and the customer's contacts what happened to an entitlement, as part
// of a change.
func (s *Server) tell(tx *store.Tx, kind outbox.Type, e *entitlement, what string) error {
	customer, err := customerOf(tx, e.Organization)
	if err != nil {
		return err
	}
	var to []string
	if _, ok := originalText(kind); ok {
		to = customer.Contacts
	}
	return s.tellTo(tx, kind, e, customer.Name, what, to...)
}

// tellTo is tell for some mail addresses alone.
func (s *Server) tellTo(tx *store.Tx, kind outbox.Type, e *entitlement, customer, what string, to ...string) error {
	data, err := json.Marshal(e.view(customer))
	if err != nil {
		return err
	}
	text := fmt.Sprintf("license %s of %s %s", e.License, customer, what)
	return s.outbox.Tell(tx, outbox.Event{Type: kind, At: s.unix(), License: e.License, Text: text, Data: data}, to...)
}

// letter is what a mail about an event says. The activation code in it is looked up when
// it is sent: it is in clear text nowhere else.
func (s *Server) letter(tx *store.Tx, e *outbox.Event, _ string) (*outbound.Letter, error) {
	if e.License == "" {
		return newLetter("muster-vendor: "+e.Text, []string{"This is a message of your activation server: " + e.Text + "."}), nil
	}
	row, err := entitlementOf(tx, e.License)
	if err != nil {
		return nil, err
	}
	own, err := mailTextsOf(tx)
	if err != nil {
		return nil, err
	}
	data := letterData{}
	if data.License, err = s.licenseView(tx, &row); err != nil {
		return nil, err
	}
	if len(data.License.Files) > 0 {
		for _, c := range data.License.Files[0].Changes {
			data.Changes = append(data.Changes, c.String())
		}
	}
	if data.ActivationCode, err = s.codeOf(tx, &row.V); err != nil { // after a restore without secrets.key
		data.ActivationCode = ActivationCode{Code: "the one that you have", KeyLink: s.CustomerURL()} // from an earlier mail
		if e.Type == outbox.Requested {
			data.Code = "not known here any more: ask " + data.License.Vendor + " for a new one"
		}
	}
	text, _ := own.of(e.Type)
	if variant, ok := originalText("devices/" + e.Type); ok && row.V.Devices && !text.Own {
		text = variant
	}
	return data.fill(&text), nil
}

// String is the change as people read it.
func (c TermChange) String() string {
	name := strings.TrimSpace(c.Item + " " + c.Field)
	switch {
	case c.Before == "":
		return fmt.Sprintf("%s: %s", name, c.After)
	case c.After == "":
		return fmt.Sprintf("%s: no longer %s", name, c.Before)
	}
	return fmt.Sprintf("%s: %s instead of %s", name, c.After, c.Before)
}

func newLetter(subject string, paragraphs []string) *outbound.Letter {
	return &outbound.Letter{Subject: strings.Join(strings.Fields(subject), " "), Plain: strings.Join(paragraphs, "\n\n") + "\n", HTML: htmlOf(paragraphs)}
}

// htmlOf is a letter as HTML, with links that can be followed.
func htmlOf(paragraphs []string) string {
	var out strings.Builder
	out.WriteString("<!doctype html>\n<html><body style=\"font-family:sans-serif;font-size:15px;line-height:1.5\">\n")
	for _, paragraph := range paragraphs {
		escaped := strings.ReplaceAll(html.EscapeString(paragraph), "\n", "<br>")
		if strings.HasPrefix(escaped, "http") && !strings.ContainsAny(escaped, " <") {
			escaped = `<a href="` + escaped + `">` + escaped + `</a>`
		}
		out.WriteString("<p>" + escaped + "</p>\n")
	}
	out.WriteString("</body></html>\n")
	return out.String()
}

// MailText is what customers are mailed at an event.
type MailText struct {
	Event   outbox.Type `json:"event"`
	Subject string      `json:"subject"`
	Text    string      `json:"text"`
	Own     bool        `json:"own"`     // not muster-vendor's own words
	Example string      `json:"example"` // the mail to a made-up customer: subject, empty line, text
}

// NewMailText takes the place of the text for an event.
type NewMailText struct {
	Subject string `json:"subject"`
	Text    string `json:"text"` // an empty line begins a paragraph
}

// MailTextList is the answer to GET mail-texts.
type MailTextList struct {
	Texts        []MailText    `json:"texts"`
	Placeholders []Placeholder `json:"placeholders"`
}

// Placeholder marks the place in a mail text for a value that differs in every mail.
type Placeholder struct {
	Name    string `json:"name"` // such as {license}
	Meaning string `json:"meaning"`

	value func(*letterData) string
}

// letterData is what a mail is about.
type letterData struct {
	License License
	Changes []string
	ActivationCode
}

var placeholders = []Placeholder{
	{"{license}", "number of the license", func(d *letterData) string { return d.License.License }},
	{"{vendor}", "your name", func(d *letterData) string { return d.License.Vendor }},
	{"{customer}", "the customer's name", func(d *letterData) string { return d.License.Customer }},
	{"{items}", "what the license allows, a line for each item", func(d *letterData) string {
		lines := make([]string, len(d.License.Items))
		for i, item := range d.License.Items {
			lines[i] = item.Text + ", until " + item.LastDay
		}
		return bullets(lines)
	}},
	{"{last-day}", "last day of the license", func(d *letterData) string { return d.License.LastDay }},
	{"{revision}", "number of the newest license file", func(d *letterData) string { return strconv.FormatUint(uint64(d.License.Revision), 10) }},
	{"{changes}", "what is new in it, a line for each change", func(d *letterData) string { return bullets(d.Changes) }},
	{"{link}", "page where the customer activates and downloads", func(d *letterData) string { return d.KeyLink }},
	{"{code}", "activation code", func(d *letterData) string { return d.Code }},
}

func bullets(lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	return "- " + strings.Join(lines, "\n- ")
}

// exampleLetter has invented names: it shows how a text will look.
var exampleLetter = letterData{
	License: License{
		License: "100001", Vendor: "Example Software", Customer: "Acme", LastDay: "2027-12-31", Revision: 2,
		Items: []ItemSummary{{Text: "Barcode Reader: 50 devices in 365 days", LastDay: "2027-12-31"}},
	},
	Changes:        []string{"readers Quota: 50 instead of 25"},
	ActivationCode: ActivationCode{Code: "ABCDE-FGHJK-MNPQR-STVWX-YZ234", KeyLink: "https://activate.example.com/open"},
}

// fill puts values in the place of placeholders.
func (d *letterData) fill(t *MailText) *outbound.Letter {
	pairs := make([]string, 0, 2*len(placeholders))
	for _, p := range placeholders {
		pairs = append(pairs, p.Name, p.value(d))
	}
	pairs = append(pairs, "{last day}", d.License.LastDay) // earlier versions stored texts with this mistake
	values := strings.NewReplacer(pairs...)
	var paragraphs []string
	for paragraph := range strings.SplitSeq(strings.ReplaceAll(t.Text, "\r\n", "\n"), "\n\n") {
		if paragraph = strings.TrimSpace(values.Replace(paragraph)); paragraph != "" {
			paragraphs = append(paragraphs, paragraph)
		}
	}
	return newLetter(values.Replace(t.Subject), paragraphs)
}

//go:embed letters
var letterFiles embed.FS

// originalText returns the built-in text of the mail for an event. Most events are not mailed to
// customers: they have none.
func originalText(event outbox.Type) (t MailText, ok bool) {
	file, err := letterFiles.ReadFile("letters/" + string(event) + ".txt")
	subject, text, _ := strings.Cut(string(file), "\n\n")
	return MailText{Event: event, Subject: subject, Text: text}, err == nil
}

// mailTextsSetting holds those of the vendor, by event.
const mailTextsSetting = "mail-texts"

type ownMailTexts map[outbox.Type]NewMailText

func mailTextsOf(tx *store.Tx) (own ownMailTexts, err error) {
	own = ownMailTexts{}
	err = tx.Setting(mailTextsSetting, &own)
	return own, err
}

// of is what is mailed at an event.
func (own ownMailTexts) of(event outbox.Type) (t MailText, ok bool) {
	t, ok = originalText(event)
	if words, found := own[event]; found {
		t.Subject, t.Text, t.Own = words.Subject, words.Text, true
	}
	return t, ok
}

// view is the text with its example.
func (t MailText) view() MailText {
	letter := exampleLetter.fill(&t)
	t.Example = letter.Subject + "\n\n" + letter.Plain
	return t
}

func (s *Server) mailTextRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/mail-texts", Needs: access.Auditor, Handler: view(listMailTexts),
			Summary: "List what customers are mailed, and the placeholders"},
		{Method: "PUT", Path: "/api/v1/mail-texts/{event}", Needs: access.Owner, Handler: change(setMailText),
			Summary: "Mail other words at an event"},
		{Method: "DELETE", Path: "/api/v1/mail-texts/{event}", Needs: access.Owner,
			Handler: changeGiving(resetMailText), Summary: "Mail muster-vendor's own words again"},
	}
}

func listMailTexts(_ *apiRequest, tx *store.Tx) (answer MailTextList, err error) {
	answer = MailTextList{Placeholders: placeholders}
	own, err := mailTextsOf(tx)
	for _, event := range outbox.Types {
		if t, ok := own.of(event); ok {
			answer.Texts = append(answer.Texts, t.view())
		}
	}
	return answer, err
}

// Limits of a mail text, in characters.
const (
	subjectMax  = 200
	mailTextMax = 20_000
)

// checkLength refuses a text that is blank or too long.
func checkLength(field, text string, most int) error {
	if n := utf8.RuneCountInString(strings.TrimSpace(text)); n == 0 || n > most {
		return invalid(field, "the %s has %d characters: expected 1 to %d", field, n, most)
	}
	return nil
}

// inBraces is what seems to be a placeholder: a word in braces, or several words.
var inBraces = regexp.MustCompile(`\{([^{}\s]*|[\pL\pN\p{Pd}\p{Zs}_]+)\}`)

func (t *NewMailText) check() error {
	if err := checkLength("subject", t.Subject, subjectMax); err != nil {
		return err
	}
	if err := checkLength("text", t.Text, mailTextMax); err != nil {
		return err
	}
	names := make([]string, len(placeholders))
	for i, p := range placeholders {
		names[i] = p.Name
	}
	for field, text := range map[string]string{"subject": t.Subject, "text": t.Text} {
		for _, name := range inBraces.FindAllString(text, -1) {
			if !slices.Contains(names, name) {
				return invalid(field, "there is no placeholder %s; there are %s", name, strings.Join(names, " "))
			}
		}
	}
	return nil
}

func setMailText(x *apiRequest, tx *store.Tx, in NewMailText) (MailText, error) {
	if err := in.check(); err != nil {
		return MailText{}, err
	}
	return x.changeMailText(tx, "mail-text.set", func(own ownMailTexts, event outbox.Type) { own[event] = in })
}

func resetMailText(x *apiRequest, tx *store.Tx) (MailText, error) {
	return x.changeMailText(tx, "mail-text.reset", func(own ownMailTexts, event outbox.Type) { delete(own, event) })
}

func (x *apiRequest) changeMailText(
	tx *store.Tx, what string, change func(ownMailTexts, outbox.Type),
) (MailText, error) {
	event := outbox.Type(x.r.PathValue("event"))
	own, err := mailTextsOf(tx)
	if err != nil {
		return MailText{}, err
	}
	before, ok := own.of(event)
	if !ok {
		return MailText{}, notFound("customers are not mailed at an event %q; see the list", event)
	}
	change(own, event)
	if err := tx.Set(mailTextsSetting, own); err != nil {
		return MailText{}, err
	}
	after, _ := own.of(event)
	return after.view(), x.record(tx, what, string(event), NewMailText{before.Subject, before.Text}, NewMailText{after.Subject, after.Text})
}
