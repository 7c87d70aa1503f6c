package outbox

import (
	"encoding/json"
	"errors"

	"muster/activation/store"
	"muster/internal/outbound"
	"muster/internal/problems"
)

// The secrets of the webhooks and the mail server are sealed, so a backup alone reveals none. After a restore without
// secrets.key they are empty.

// Webhook is where events are posted as JSON.
type Webhook struct {
	Name   string `json:"name" api:"optional"` // identifies the webhook; a request takes it from the path
	Events []Type `json:"events,omitempty"`    // the events that it gets; default: all
	outbound.Webhook
}

// secrets are the fields that are sealed. Many receivers have a token in their address.
type secrets struct {
	URL      string `json:"url,omitempty"`
	Secret   string `json:"secret,omitempty"`
	Password string `json:"password,omitempty"`
}

func (s secrets) seal(tx *store.Tx) []byte {
	if s == (secrets{}) {
		return nil
	}
	text, _ := json.Marshal(s) // texts always marshal
	return tx.Vault.Seal(text)
}

func openSecrets(tx *store.Tx, sealed []byte) (s secrets) {
	if text, err := tx.Vault.Open(sealed); err == nil {
		_ = json.Unmarshal(text, &s) // the vault has checked that it is what seal wrote
	}
	return s
}

type storedWebhook struct {
	Webhook
	Sealed []byte `json:"sealed"`
}

var webhooks = store.Kind[storedWebhook]{Table: "webhooks"}

func (w *storedWebhook) open(tx *store.Tx) Webhook {
	hook, s := w.Webhook, openSecrets(tx, w.Sealed)
	hook.URL, hook.Secret = s.URL, s.Secret
	return hook
}

// Webhooks are all webhooks.
func Webhooks(tx *store.Tx) (list []Webhook, err error) {
	rows, err := webhooks.All(tx, "true ORDER BY name")
	for _, row := range rows {
		list = append(list, row.V.open(tx))
	}
	return list, err
}

// WebhookOf is the webhook of a name, nil if there is none.
func WebhookOf(tx *store.Tx, name string) (*Webhook, error) {
	row, found, err := webhooks.One(tx, "name = ?", name)
	if !found {
		return nil, err
	}
	return new(row.V.open(tx)), err
}

// SetWebhook stores a webhook in place of the one with its name.
func SetWebhook(tx *store.Tx, w *Webhook) error {
	row, found, err := webhooks.One(tx, "name = ?", w.Name)
	if err != nil {
		return err
	}
	row.V = storedWebhook{*w, secrets{URL: w.URL, Secret: w.Secret}.seal(tx)}
	row.V.URL, row.V.Secret = "", ""
	if found {
		return webhooks.Put(tx, &row)
	}
	_, err = webhooks.Add(tx, &row.V)
	return err
}

// RemoveWebhook removes a webhook. What it was not told yet is given up.
func RemoveWebhook(tx *store.Tx, name string) error {
	waiting, err := deliveries.All(tx, "state = ? AND doc ->> '$.webhook' = ?", outbound.Pending, name)
	for i := 0; i < len(waiting) && err == nil; i++ { // another webhook may get the name
		d := &waiting[i].V
		d.State, d.Next, d.Error = outbound.Failed, 0, outbound.ErrGone.Error()
		err = deliveries.Put(tx, &waiting[i])
	}
	return errors.Join(err, webhooks.Remove(tx, "name = ?", name))
}

const mailSetting = "mail"

type storedMail struct {
	outbound.Mail
	Sealed []byte `json:"sealed,omitempty"`
}

// MailOf is the mail server, nil if none is set. Its To is the address of the
// staff for messages about the server itself.
func MailOf(tx *store.Tx) (*outbound.Mail, error) {
	var m storedMail
	if err := tx.Setting(mailSetting, &m); err != nil || m.Host == "" {
		return nil, err
	}
	m.Password = openSecrets(tx, m.Sealed).Password
	return &m.Mail, nil
}

// SetMail stores the mail server; nil removes it. All waiting mails are due at once.
func SetMail(tx *store.Tx, m *outbound.Mail) error {
	if err := tx.Set(refusalSetting, nil); err != nil {
		return err
	}
	err := tx.Run("UPDATE deliveries SET doc = json_set(doc, '$.next', doc ->> '$.last') " +
		"WHERE state = 'pending' AND doc ->> '$.mail' IS NOT NULL AND doc ->> '$.last' IS NOT NULL")
	if err != nil {
		return err
	}
	if m == nil {
		return tx.Set(mailSetting, nil)
	}
	stored := storedMail{*m, secrets{Password: m.Password}.seal(tx)}
	stored.Password = ""
	return tx.Set(mailSetting, stored)
}

// What a restore without secrets.key has lost.
var (
	errPasswordLost = errors.New("the mail server's password was sealed with another secrets.key")
	errWebhookLost  = errors.New("its address and secret were sealed with another secrets.key")
)

// PasswordIsLost reports whether the mail server has a password that the vault can't open.
func PasswordIsLost(tx *store.Tx) (bool, error) {
	var m storedMail
	err := tx.Setting(mailSetting, &m)
	return m.Sealed != nil && openSecrets(tx, m.Sealed) == secrets{}, err
}

// LostSecrets lists the receivers that can't be reached, since the vault can't open their secrets.
func LostSecrets(tx *store.Tx) (list []problems.Lasting, err error) {
	add := func(subject, text string) {
		list = append(list, problems.Lasting{
			Kind: problems.Setting, Subject: subject, Urgent: true, Text: text, Page: "messages",
			Advice: "set it again. Or put the former secrets.key back and restart, but only if you have sold and set " +
				"nothing since the restore: that key does not open newer secrets",
		})
	}
	lost, err := PasswordIsLost(tx)
	if err != nil {
		return nil, err
	}
	if lost {
		add("mail", "emails wait, since "+errPasswordLost.Error())
	}
	hooks, err := Webhooks(tx)
	for _, hook := range hooks {
		if hook.URL == "" {
			add("webhook "+hook.Name, "the webhook "+hook.Name+" gets no events, since "+errWebhookLost.Error())
		}
	}
	return list, err
}
