package api

import (
	"encoding/json"
	"fmt"
	"html"
	"strings"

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
	if data.ActivationCode, err = s.codeOf(&row.V); err != nil { // after a restore without secrets.key
		data.ActivationCode = ActivationCode{"the one that you have", s.CustomerURL()} // from an earlier mail
		if e.Type == outbox.Requested {
			data.Code = "not known here any more: ask " + data.License.Vendor + " for a new one"
		}
	}
	text, _ := own.of(e.Type)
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
