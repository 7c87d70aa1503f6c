package sale

import (
	"errors"

	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/outbound"
)

// The mail with the code may be all that a buyer gets. So a paid license is on the list of undelivered orders from its
// sale until one of its addresses has got the code. The reasons name no address, since they go into the staff's mails.

const (
	mailWaits = "the email with its code has not left yet, and is tried again every hour; check the mail server " +
		"and the daily limit of its account"
	addressRefused = "the mail server has refused the buyer's address; correct it, and email the code again"
	mailRemoved    = "the mail server was removed before the code was sent; set one, and email the code again"
)

// awaitCodeMail is part of the change that queues the mail. Without a mail server, the vendor hands the code over.
func (o *Office) awaitCodeMail(tx *store.Tx, e *Record) error {
	server, err := outbox.MailOf(tx)
	if err != nil || server == nil || e.Trial != "" {
		return err
	}
	if err := undeliveredOrders.Remove(tx, "license = ? AND cause = ?", e.License, codeUnsent); err != nil {
		return err
	}
	awaited := undeliveredOrder{Cause: codeUnsent, Order: e.Order, License: e.License, Since: o.Unix()}
	_, err = undeliveredOrders.Add(tx, &awaited)
	return err
}

// MailTried implements [outbox.Outbox.MailTried].
func (o *Office) MailTried(tx *store.Tx, e *outbox.Event, sent error) (awaited bool, err error) {
	if e.Type != outbox.Created && e.Type != outbox.Requested {
		return false, nil
	}
	row, found, err := undeliveredOrders.One(tx, "license = ? AND cause = ? AND doc -> '$.dismissed' IS NULL",
		e.License, codeUnsent)
	switch {
	case err != nil || !found:
		return false, err
	case sent == nil:
		return false, undeliveredOrders.Remove(tx, "id = ?", row.ID)
	case outbound.RecipientRefused(sent):
		row.V.Reason = addressRefused
	case errors.Is(sent, outbound.ErrGone):
		row.V.Reason = mailRemoved
	default:
		row.V.Reason = mailWaits
	}
	return true, undeliveredOrders.Put(tx, &row)
}

// renameUndelivered follows a license that gets its former id back.
func renameUndelivered(tx *store.Tx, from, to string) error {
	return tx.Run("UPDATE undelivered_orders SET doc = json_set(doc, '$.license', ?) WHERE license = ?", to, from)
}
