package api

import (
	"embed"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"muster/activation/access"
	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// MailText is what customers are mailed at an event.
type MailText struct {
	Event   outbox.Type `json:"event"`   // the event that causes the email; only some events have one
	For     Delivery    `json:"for"`     // the kind of license that the text is for
	Subject string      `json:"subject"` // the email's subject line, with placeholders
	Text    string      `json:"text"`    // the email's body, with placeholders
	Own     bool        `json:"own"`     // you have replaced the built-in text
	Example string      `json:"example"` // the email to a made-up customer: subject, empty line, text
}

// NewMailText takes the place of the text for an event.
type NewMailText struct {
	Subject string `json:"subject"` // the subject line, 1 to 200 characters; it may have placeholders
	Text    string `json:"text"`    // the body, 1 to 20,000 characters; an empty line begins a paragraph
}

// MailTextList is the answer to GET mail-texts.
type MailTextList struct {
	Texts        []MailText    `json:"texts"`        // one text for each event that customers get an email about
	Placeholders []Placeholder `json:"placeholders"` // the placeholders that subjects and texts may contain
}

// ForTrials is the kind of the mail texts for hosted trials. Where it has none, those of hosted licenses apply.
const ForTrials Delivery = "trials"

// mailEvents are the events that may have a text.
var mailEvents = append([]outbox.Type{trialRequested}, outbox.Types...)

//go:embed letters
var letterFiles embed.FS

// originalText returns the built-in text of the mail for an event. Most events are not mailed to
// customers: they have none.
func originalText(event outbox.Type, kind Delivery) (t MailText, ok bool) {
	file, err := letterFiles.ReadFile("letters/" + textKey(event, kind) + ".txt")
	if err != nil && kind != ForTrials && slices.Contains(outbox.Types, event) {
		file, err = letterFiles.ReadFile("letters/" + string(event) + ".txt")
	}
	subject, text, _ := strings.Cut(string(file), "\n\n")
	return MailText{Event: event, For: kind, Subject: subject, Text: text}, err == nil
}

func isMailed(event outbox.Type, kind Delivery) bool {
	_, ok := originalText(event, kind)
	return ok
}

func textKey(event outbox.Type, kind Delivery) string { return string(kind) + "/" + string(event) }

// mailTextsSetting holds those of the vendor.
const mailTextsSetting = "mail-texts"

// ownMailTexts are by textKey. A text under the event alone is for servers and for devices.
type ownMailTexts map[string]NewMailText

func mailTextsOf(tx *store.Tx) (own ownMailTexts, err error) {
	own = ownMailTexts{}
	err = tx.Setting(mailTextsSetting, &own)
	for _, event := range outbox.Types {
		if words, found := own[string(event)]; found {
			own[textKey(event, ForServers)], own[textKey(event, ForDevices)] = words, words
			delete(own, string(event))
		}
	}
	return own, err
}

// of is what is mailed at an event.
func (own ownMailTexts) of(event outbox.Type, kind Delivery) (t MailText, ok bool) {
	t, ok = originalText(event, kind)
	if words, found := own[textKey(event, kind)]; found {
		t.Subject, t.Text, t.Own = words.Subject, words.Text, true
	} else if words, found := own[textKey(event, Hosted)]; found && kind == ForTrials { // in the vendor's language
		t.Subject, t.Text = words.Subject, words.Text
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
	kind := rest.Query{rest.Param("for", "The kind of license: hosted, trials, servers or devices. "+
		"By default, a change is for servers and devices, and the answer shows the text for servers.").
		OneOf("hosted", "trials", "servers", "devices")}
	return []route{
		{Method: "GET", Path: "/api/v1/mail-texts", Needs: access.Auditor, Handler: view(listMailTexts), Query: kind,
			Summary: "List the email texts for customers, and their placeholders"},
		{Method: "PUT", Path: "/api/v1/mail-texts/{event}", Needs: access.Owner, Handler: change(setMailText),
			Query: kind, Summary: "Replace the email text for an event; without \"for\", to customers with servers and with devices"},
		{Method: "DELETE", Path: "/api/v1/mail-texts/{event}", Needs: access.Owner,
			Handler: changeGiving(resetMailText), Query: kind, Summary: "Restore the default email text"},
	}
}

// textKinds are the kinds of license whose texts a request is about. The answer shows the first.
func (x *apiRequest) textKinds() ([]Delivery, error) {
	kind := Delivery(x.r.URL.Query().Get("for"))
	switch {
	case kind == "":
		return []Delivery{ForServers, ForDevices}, nil
	case kind == ForTrials || slices.Contains(Deliveries, kind):
		return []Delivery{kind}, nil
	}
	return nil, web.BadParameter("for", string(kind), "hosted, trials, servers or devices")
}

func listMailTexts(x *apiRequest, tx *store.Tx) (answer MailTextList, err error) {
	answer = MailTextList{Placeholders: placeholders}
	kinds, err := x.textKinds()
	if err != nil {
		return answer, err
	}
	own, err := mailTextsOf(tx)
	for _, event := range mailEvents {
		if t, ok := own.of(event, kinds[0]); ok {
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
		return web.Invalid(field, "the %s has %d characters: expected 1 to %d", field, n, most)
	}
	return nil
}

// inBraces is what seems to be a placeholder: a word in braces, or several words.
var inBraces = regexp.MustCompile(`\{([^{}\s]*|[\pL\pN\p{Pd}\p{Zs}_]+)\}`)

// privateKey finds the first line of a signing key, and of a key in PEM form.
var privateKey = regexp.MustCompile(`muster vendor private key|BEGIN [A-Z ]*PRIVATE KEY`)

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
		if privateKey.MatchString(text) {
			return web.Invalid(field, "this is a private key, which every customer would get; give the text of the email")
		}
		for _, name := range inBraces.FindAllString(text, -1) {
			if !slices.Contains(names, name) {
				return web.Invalid(field, "there is no placeholder %s; there are %s", name, strings.Join(names, " "))
			}
		}
	}
	return nil
}

func setMailText(x *apiRequest, tx *store.Tx, in NewMailText) (MailText, error) {
	if err := in.check(); err != nil {
		return MailText{}, err
	}
	if x.r.PathValue("event") == string(trialRequested) && !strings.Contains(in.Text, "{link}") {
		return MailText{}, web.Invalid("text", "nobody could start a trial with this text; add {link}")
	}
	return x.changeMailText(tx, "mail-text.set", func(own ownMailTexts, key string) { own[key] = in })
}

func resetMailText(x *apiRequest, tx *store.Tx) (MailText, error) {
	return x.changeMailText(tx, "mail-text.reset", func(own ownMailTexts, key string) { delete(own, key) })
}

func (x *apiRequest) changeMailText(
	tx *store.Tx, what string, change func(own ownMailTexts, key string),
) (MailText, error) {
	event := outbox.Type(x.r.PathValue("event"))
	kinds, err := x.textKinds()
	if err != nil {
		return MailText{}, err
	}
	own, err := mailTextsOf(tx)
	if err != nil {
		return MailText{}, err
	}
	before, ok := own.of(event, kinds[0])
	if !ok {
		return MailText{}, web.NotFound("customers get no email for an event %q; see the list", event)
	}
	for _, kind := range kinds {
		change(own, textKey(event, kind))
	}
	if err := tx.Set(mailTextsSetting, own); err != nil {
		return MailText{}, err
	}
	after, _ := own.of(event, kinds[0])
	target := string(event)
	if len(kinds) == 1 {
		target = textKey(event, kinds[0])
	}
	return after.view(), x.record(tx, what, target, NewMailText{before.Subject, before.Text}, NewMailText{after.Subject, after.Text})
}
