package api

import (
	"cmp"
	"slices"

	"muster/activation/access"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/outbound"
	"muster/internal/web"
)

// MessageList is the answer to GET messages, newest first.
type MessageList struct {
	Messages []outbox.Message `json:"messages"` // one page of events with their deliveries, newest first
	// Send it as the parameter "before" for the next page; missing on the last page.
	Next uint64 `json:"next,omitempty"`
}

// WebhookList is the answer to GET webhooks; secrets are left out.
type WebhookList struct {
	Webhooks []outbox.Webhook `json:"webhooks"` // all webhooks, without their secrets
}

// MailState is the answer to GET mail; the password is left out.
type MailState struct {
	Mail *outbound.Mail `json:"mail"` // the mail server, without its password; null if none is set
	// The mail server's refusal of the last login. Emails then wait for an hour, or until the settings are saved again.
	Refused string `json:"refused,omitempty"`
}

func (s *Server) messageRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/messages", Needs: access.Auditor, Handler: view(listMessages),
			Query:   pageQuery,
			Summary: "List the messages to customers, staff and webhooks, newest first"},
		{Method: "POST", Path: "/api/v1/messages/test", Needs: access.Owner, Handler: changeOnly(testMessage),
			Summary: "Send a test to every webhook, and to the staff's email address"},
		{Method: "GET", Path: "/api/v1/webhooks", Needs: access.Auditor, Handler: view(listWebhooks),
			Summary: "List the webhooks"},
		{Method: "PUT", Path: "/api/v1/webhooks/{name}", Needs: access.Owner, Handler: change(setWebhook),
			Summary: "Create or change a webhook", Bulk: outbound.TrustLimit},
		{Method: "DELETE", Path: "/api/v1/webhooks/{name}", Needs: access.Owner, Handler: changeOnly(removeWebhook),
			Summary: "Remove a webhook"},
		{Method: "GET", Path: "/api/v1/mail", Needs: access.Auditor, Handler: view(showMail),
			Summary: "Show the mail server"},
		{Method: "PUT", Path: "/api/v1/mail", Needs: access.Owner, Handler: change(setMail),
			Summary: "Set the mail server; \"to\" has the addresses of the staff", Bulk: outbound.TrustLimit},
		{Method: "DELETE", Path: "/api/v1/mail", Needs: access.Owner, Handler: changeOnly(removeMail),
			Summary: "Remove the mail server, and stop sending emails"},
	}
}

func listMessages(x *apiRequest, tx *store.Tx) (answer MessageList, err error) {
	before, limit, err := web.PageOf(x.r, pageRows, pageRowsMax)
	if err != nil {
		return answer, err
	}
	answer.Messages, answer.Next, err = outbox.Messages(tx, before, limit)
	return answer, err
}

func testMessage(x *apiRequest, tx *store.Tx) error {
	mail, err := outbox.MailOf(tx)
	if err != nil {
		return err
	}
	hooks, err := outbox.Webhooks(tx)
	if err != nil {
		return err
	}
	if mail == nil && len(hooks) == 0 {
		return web.Conflict("there is nobody to tell; set a mail server or a webhook first")
	}
	if err := x.mayContact(); err != nil {
		return err
	}
	var to []string
	if mail != nil {
		to = []string{mail.To}
	}
	return x.outbox.Tell(tx, outbox.Event{Type: outbox.Test, At: x.unix(), Text: "this is a test"}, to...)
}

func publicWebhook(w outbox.Webhook) outbox.Webhook {
	w.URL, w.Secret = w.Shown(), ""
	return w
}

func listWebhooks(_ *apiRequest, tx *store.Tx) (answer WebhookList, err error) {
	answer = WebhookList{Webhooks: []outbox.Webhook{}}
	list, err := outbox.Webhooks(tx)
	for _, w := range list {
		answer.Webhooks = append(answer.Webhooks, publicWebhook(w))
	}
	return answer, err
}

func setWebhook(x *apiRequest, tx *store.Tx, in outbox.Webhook) (outbox.Webhook, error) {
	in.Name = x.r.PathValue("name")
	if !sale.ProductCode.MatchString(in.Name) {
		return outbox.Webhook{}, web.Invalid("name", "webhook name %q: expected 1 to 64 of A-Z a-z 0-9 . _ -", in.Name)
	}
	for _, t := range in.Events {
		if !slices.Contains(outbox.Types, t) {
			return outbox.Webhook{}, web.Invalid("events", "there is no event %q; leave the list empty for all of them", t)
		}
	}
	old, err := outbox.WebhookOf(tx, in.Name)
	if err != nil {
		return outbox.Webhook{}, err
	}
	if old != nil { // keep the secret parts that the page masks, unless the form has new ones
		in.Secret = cmp.Or(in.Secret, old.Secret)
		if in.URL == "" || in.URL == old.Shown() {
			in.URL = old.URL
		}
	}
	if err := cmp.Or(in.Check(), outbound.Reach{}.Webhook(&in.Webhook)); err != nil {
		return outbox.Webhook{}, err
	}
	var before any
	if old != nil {
		before = publicWebhook(*old)
	}
	if err := outbox.SetWebhook(tx, &in); err != nil {
		return outbox.Webhook{}, err
	}
	after := struct {
		outbox.Webhook
		Changed bool `json:"addressOrSecretChanged,omitempty"` // which is not shown
	}{publicWebhook(in), old != nil && (old.URL != in.URL || old.Secret != in.Secret)}
	return publicWebhook(in), x.record(tx, "webhook.set", in.Name, before, after)
}

func removeWebhook(x *apiRequest, tx *store.Tx) error {
	name := x.r.PathValue("name")
	old, err := outbox.WebhookOf(tx, name)
	if err != nil {
		return err
	}
	if old == nil {
		return web.NotFound("no webhook %q; see the list", name)
	}
	if err := outbox.RemoveWebhook(tx, name); err != nil {
		return err
	}
	return x.record(tx, "webhook.remove", name, publicWebhook(*old), nil)
}

// publicMail is the mail server without its password.
func publicMail(m *outbound.Mail) MailState {
	if m == nil {
		return MailState{}
	}
	shown := *m
	shown.Password = ""
	return MailState{Mail: &shown}
}

func showMail(x *apiRequest, tx *store.Tx) (answer MailState, err error) {
	mail, err := outbox.MailOf(tx)
	if err != nil {
		return answer, err
	}
	answer = publicMail(mail)
	refusal, err := outbox.RefusalOf(tx, x.unix())
	if refusal != nil {
		answer.Refused = refusal.Error
	}
	return answer, err
}

func setMail(x *apiRequest, tx *store.Tx, in outbound.Mail) (MailState, error) {
	old, err := outbox.MailOf(tx)
	if err != nil {
		return MailState{}, err
	}
	if err := cmp.Or(in.CheckChange(old), outbound.Reach{}.Mail(&in)); err != nil {
		return MailState{}, err
	}
	lost, err := outbox.PasswordIsLost(tx)
	if err != nil {
		return MailState{}, err
	}
	if lost && in.Password == "" && in.User != "" {
		return MailState{}, web.Invalid("password", "the stored password was sealed with another secrets.key; give it again")
	}
	if old != nil && old.Password != "" && in.Password == "" && in.User != "" {
		return MailState{}, web.Invalid("password", "the password is kept for the same server and user alone; give it again, or leave the user empty for no login")
	}
	if err := outbox.SetMail(tx, &in); err != nil {
		return MailState{}, err
	}
	return publicMail(&in), x.record(tx, "mail.set", "mail", publicMail(old), publicMail(&in))
}

func removeMail(x *apiRequest, tx *store.Tx) error {
	old, err := outbox.MailOf(tx)
	if err != nil {
		return err
	}
	if err := outbox.SetMail(tx, nil); err != nil {
		return err
	}
	return x.record(tx, "mail.remove", "mail", publicMail(old), MailState{})
}
