package api

import (
	"html"
	"strconv"
	"strings"

	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/outbound"
)

// letter is what a mail about an event says. The activation code in it is looked up when
// it is sent: it is in clear text nowhere else.
func (s *Server) letter(tx *store.Tx, e *outbox.Event, _ string) (*outbound.Letter, error) {
	if e.License == "" {
		return newLetter("muster-vendor: "+e.Text, []string{"This is a message of your activation server: " + e.Text + "."}), nil
	}
	row, err := sale.RecordOf(tx, e.License)
	if err != nil {
		return nil, err
	}
	own, err := mailTextsOf(tx)
	if err != nil {
		return nil, err
	}
	data := letterData{}
	if data.Links, err = linksOf(tx); err != nil {
		return nil, err
	}
	if data.License, err = s.licenseView(tx, &row); err != nil {
		return nil, err
	}
	if len(data.License.Files) > 0 {
		for _, c := range data.License.Files[0].Changes {
			c.Item = data.License.Title(c.Item)
			data.Changes = append(data.Changes, c.InWords().Line())
		}
	}
	if data.ActivationCode, err = s.office.CodeOf(tx, &row.V); err != nil { // after a restore without secrets.key
		data.ActivationCode = ActivationCode{Code: "the one that you have", KeyLink: s.CustomerURL()} // from an earlier mail
		if e.Type == outbox.Requested {
			data.Code = "not known here any more: ask " + data.License.Vendor + " for a new one"
		}
	}
	kind := row.V.Delivery()
	if kind == Hosted && row.V.Trial != "" {
		kind = ForTrials
	}
	text, ok := own.of(e.Type, kind)
	if !ok { // it is a trial, or has left its host since
		text, _ = own.of(e.Type, Hosted)
	}
	return data.fill(&text), nil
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
		if isLink(paragraph) {
			escaped = `<a href="` + escaped + `">` + escaped + `</a>`
		}
		out.WriteString("<p>" + escaped + "</p>\n")
	}
	out.WriteString("</body></html>\n")
	return out.String()
}

// Placeholder marks the place in a mail text for a value that differs in every mail.
type Placeholder struct {
	Name    string `json:"name"`    // what to write in an email text, such as {license}
	Meaning string `json:"meaning"` // what replaces it in an email

	value func(*letterData) string
}

// letterData is what a mail is about.
type letterData struct {
	License License
	Changes []string
	Links   Links
	ActivationCode
}

var placeholders = []Placeholder{
	{"{license}", "number of the license", func(d *letterData) string { return d.License.License }},
	{"{article}", "name of what was sold", func(d *letterData) string { return d.License.Name }},
	{"{vendor}", "your name", func(d *letterData) string { return d.License.Vendor }},
	{"{customer}", "the customer's name", func(d *letterData) string { return d.License.Customer }},
	{"{items}", "what the license allows, a line for each item", func(d *letterData) string {
		lines := make([]string, len(d.License.Items))
		for i, item := range d.License.Items {
			lines[i] = item.Sentence
			if d.License.IsRenewed(item.ID) {
				lines[i] += ", and longer with each payment"
			}
		}
		return bullets(lines)
	}},
	{"{last-day}", "last day of the license, as YYYY-MM-DD", func(d *letterData) string { return d.License.LastDay }},
	{"{last-day-in-english}", "last day of the license, as in 31 Dec 2027, or “no end date”", func(d *letterData) string {
		return d.License.Standing.LastDay
	}},
	{"{revision}", "number of the newest license file", func(d *letterData) string { return strconv.FormatUint(uint64(d.License.Revision), 10) }},
	{"{changes}", "what is new in it, a line for each change", func(d *letterData) string { return bullets(d.Changes) }},
	{"{link}", "page where the customer activates and downloads", func(d *letterData) string { return d.KeyLink }},
	{"{code}", "activation code", func(d *letterData) string { return d.Code }},
	{"{shop}", "link to your shop, if you have set one", func(d *letterData) string { return d.Links.Shop }},
	{"{billing}", "link to the page where subscribers change their card or cancel, if you have set one",
		func(d *letterData) string { return d.Links.Billing }},
	{"{support}", "link to your support, if you have set one", func(d *letterData) string { return d.Links.Support }},
	{"{privacy}", "link to your privacy notice, if you have set one", func(d *letterData) string {
		return d.Links.Privacy
	}},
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
		License: "100001", Name: "Barcode Reader", Vendor: "Example Software", Customer: "Acme", Revision: 2,
		LastDay:  "2027-12-31",
		Standing: Standing{LastDay: "31 Dec 2027"},
		Items:    []ItemSummary{{Sentence: "Barcode Reader for 50 devices, until 31 Dec 2027"}},
	},
	Links: Links{
		Shop: "https://example.com/shop", Billing: "https://example.com/billing",
		Support: "https://example.com/support", Privacy: "https://example.com/privacy",
	},
	Changes:        []string{"Barcode Reader, Quantity: 50 instead of 25"},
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
