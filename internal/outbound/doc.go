// Package outbound brings messages of our servers to other servers: mail by SMTP, and
// signed webhooks.
//
// [Mail] and [Webhook] are settings as an operator gives them; Check completes them and
// says what is wrong, as a [Fault] that names the field. Send makes one try. [Delivery]
// says when a message is due again, and [Queue] tries the due ones. [Trust] says which
// certificate of the other server is accepted, [Reach] to which addresses messages may go at all.
package outbound
