// Package outbox tells others what happened on the activation server: the vendor's shop or
// ERP by webhooks, customers and staff by mail.
//
// Whoever changes something calls [Outbox.Tell] in the same transaction: so the event and
// its deliveries are there when the change is, and only then. [Outbox.Run] brings them to
// their receivers and tries again for a day; every try is noted. A process that dies
// between sending and noting sends again, under the same id.
//
// After a refused login at the mail server, all mails wait, see [Refusal].
//
// Nothing is mailed before an owner sets a mail server. The text of a mail is made when it
// is sent, by [Outbox.Letter], for it may hold an activation code, which is kept sealed.
package outbox
