package portal

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"muster/activation/api"
	"muster/activation/outbox"
	"muster/internal/outbound"
	"muster/internal/web/pages"
)

var messageRoutes = map[string]handler{
	"GET /messages": showMessages, "POST /messages/mail": setMail, "POST /messages/mail/remove": removeMail, "POST /messages/webhooks": setWebhook, "POST /messages/webhooks/{name}": setWebhook,
	"POST /messages/webhooks/{name}/remove": removeWebhook, "POST /messages/test": sendTest,
	"POST /messages/texts/{event}": setMailText, "POST /messages/texts/{event}/reset": resetMailText,
	"POST /messages/undelivered/{id}/dismiss": dismissOrder,
}

type messagesPage struct {
	api.MessageList
	api.WebhookList
	api.MailState
	api.MailTextList
	Undelivered api.UndeliveredOrderList
	Types       []outbox.Type
	Kinds       []textKind
	Webhook     outbox.Webhook // that the form changes; one without a name is new
	More        string
}

// Wants reports whether the webhook of the form names an event.
func (m *messagesPage) Wants(t outbox.Type) bool { return slices.Contains(m.Webhook.Events, t) }

func showMessages(x *pageRequest) error {
	data := messagesPage{Types: outbox.Types, Kinds: textKinds}
	for path, into := range map[string]any{
		"messages" + pages.Query("limit", "50", "before", x.R.URL.Query().Get("before")): &data.MessageList, "webhooks": &data.WebhookList, "mail": &data.MailState,
		"mail-texts" + x.textKind(): &data.MailTextList, "undelivered-orders?limit=" + rowsShown: &data.Undelivered,
	} {
		if err := x.api.Get(path, into); err != nil {
			return err
		}
	}
	data.Webhook, _ = webhookOf(data.Webhooks, cmp.Or(x.R.PathValue("name"), x.R.URL.Query().Get("webhook")))
	if data.Next != 0 {
		data.More = pages.Query("before", strconv.FormatUint(data.Next, 10))
	}
	return x.Show("messages", "Messages", &data)
}

func dismissOrder(x *pageRequest) error {
	return x.submit("undelivered", showMessages, func() error {
		path := pages.At("undelivered-orders", x.R.PathValue("id"))
		if err := x.api.Change(http.MethodDelete, path, nil, nil); err != nil {
			return err
		}
		return x.Done("messages", "The order is dismissed.")
	})
}

// textKind is a kind of license with mail texts of its own.
type textKind struct {
	For   api.Delivery
	Title string
}

var textKinds = []textKind{
	{api.ForServers, "For servers"}, {api.ForDevices, "For single devices"}, {api.Hosted, "Hosted"},
	{api.ForTrials, "Hosted trials"},
}

// textKind is the query with the kind of license whose mail texts the request is about.
func (x *pageRequest) textKind() string {
	return pages.Query("for", cmp.Or(x.R.URL.Query().Get("for"), string(api.ForServers)))
}

// occasion says when customers get the mail of an event.
func occasion(event outbox.Type) string {
	return map[outbox.Type]string{
		outbox.Created: "When a license is sold", outbox.Issued: "When a license is renewed or changed",
		outbox.Expiring: "Before a license ends", outbox.Requested: "When the code is emailed again",
		outbox.QuotaLow: "When 80 % of the quota is used", outbox.QuotaUsedUp: "When the quota is used up",
		"trial.requested": "When a visitor asks for a trial",
	}[event]
}

// mailValue is a setting of a mail server that may not be there.
func mailValue(m *outbound.Mail, name string) string {
	if m == nil {
		return ""
	}
	return map[string]string{"host": m.Host, "port": unusualPort(m), "tls": string(m.TLS), "from": m.From, "to": m.To, "user": m.User, "oauthTokenUrl": m.OAuth.TokenURL, "oauthClientId": m.OAuth.ClientID, "oauthScope": m.OAuth.Scope}[name]
}

// usualPorts are those of mail servers by their transport.
var usualPorts = map[outbound.TLSMode]int{"starttls": 587, "tls": 465, "none": 25}

// unusualPort is empty for the usual port, so that the port follows another transport.
func unusualPort(m *outbound.Mail) string {
	if m.Port == usualPorts[m.TLS] {
		return ""
	}
	return strconv.Itoa(m.Port)
}

func setMail(x *pageRequest) error {
	return x.submit("mail", showMessages, func() error {
		form := x.R.PostForm
		port, err := x.Whole("port") // 0 is the usual one
		if err != nil {
			return err
		}
		in := outbound.Mail{
			Host: strings.TrimSpace(form.Get("host")), Port: port, TLS: outbound.TLSMode(form.Get("tls")), From: form.Get("from"), To: form.Get("to"),
			User: form.Get("user"), Password: form.Get("password"), OAuth: outbound.OAuth{TokenURL: strings.TrimSpace(form.Get("oauthTokenUrl")), ClientID: strings.TrimSpace(form.Get("oauthClientId")), Scope: strings.TrimSpace(form.Get("oauthScope"))},
		}
		in.SplitHost()
		var now api.MailState
		if err := x.api.Get("mail", &now); err != nil {
			return err
		}
		if now.Mail != nil { // what the form does not have
			in.CC, in.BCC = now.Mail.CC, now.Mail.BCC
			if in.Host == now.Mail.Host {
				in.Trust = now.Mail.Trust
			}
		}
		if err := x.api.Change(http.MethodPut, "mail", in, nil); err != nil {
			return err
		}
		return x.Done("messages", "The mail server is saved. Customers now get emails.")
	})
}

func removeMail(x *pageRequest) error {
	if err := x.api.Change(http.MethodDelete, "mail", nil, nil); err != nil {
		return err
	}
	return x.Done("messages", "Emails are no longer sent.")
}

func setMailText(x *pageRequest) error {
	event := x.R.PathValue("event")
	return x.submit("text-"+event, showMessages, func() error {
		in := api.NewMailText{Subject: x.R.PostForm.Get("subject"), Text: x.R.PostForm.Get("text")}
		if err := x.api.Change(http.MethodPut, pages.At("mail-texts", event)+x.textKind(), in, nil); err != nil {
			return err
		}
		return x.Done("messages"+x.textKind(), "The text is saved. New emails use it.")
	})
}

func resetMailText(x *pageRequest) error {
	if err := x.api.Change(http.MethodDelete, pages.At("mail-texts", x.R.PathValue("event"))+x.textKind(), nil, nil); err != nil {
		return err
	}
	return x.Done("messages"+x.textKind(), "The original text is restored.")
}

func webhookOf(list []outbox.Webhook, name string) (w outbox.Webhook, found bool) {
	i := slices.IndexFunc(list, func(w outbox.Webhook) bool { return w.Name == name })
	if i < 0 {
		return w, false
	}
	return list[i], true
}

// setWebhook changes the webhook in the path, or makes one. What the form does not have stays.
func setWebhook(x *pageRequest) error {
	return x.submit("webhook", showMessages, func() error {
		var known api.WebhookList
		if err := x.api.Get("webhooks", &known); err != nil {
			return err
		}
		form, name := x.R.PostForm, x.R.PathValue("name")
		in, found := webhookOf(known.Webhooks, name)
		switch {
		case name != "" && !found:
			return isGone("webhook", name)
		case name == "":
			var err error
			if name, err = x.newName("webhook", "name", func(name string) bool {
				_, found := webhookOf(known.Webhooks, name)
				return found
			}); err != nil {
				return err
			}
		}
		if form.Has("url") {
			in.URL = strings.TrimSpace(form.Get("url"))
		}
		in.Secret = form.Get("secret") // empty: as it is
		if form.Has("events") {
			in.Events = nil
		}
		for _, t := range form["events"] {
			if t != "" { // the form always has that one
				in.Events = append(in.Events, outbox.Type(t))
			}
		}
		if err := x.api.Change(http.MethodPut, pages.At("webhooks", name), in, nil); err != nil {
			return err
		}
		return x.Done("messages", "The webhook is saved.")
	})
}

func removeWebhook(x *pageRequest) error {
	if err := x.api.Change(http.MethodDelete, pages.At("webhooks", x.R.PathValue("name")), nil, nil); err != nil {
		return err
	}
	return x.Done("messages", "The webhook is removed.")
}

func sendTest(x *pageRequest) error {
	return x.submit("test", showMessages, func() error {
		if err := x.api.Change(http.MethodPost, "messages/test", nil, nil); err != nil {
			return err
		}
		return x.Done("messages", "A test is on its way. Reload the page to see what became of it.")
	})
}
