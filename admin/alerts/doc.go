// Package alerts decides which problems to report to an operator before users notice them, and
// writes the messages (docs/operate/alerts.md).
//
// The caller
//
//  1. collects a [Measure] of everything that is watched,
//  2. calls [Evaluate] with the [Thresholds], the measures and the [State] from
//     before; it returns the state from now on and the alerts that are newly met,
//  3. makes a [Message] of the new alerts and keeps it together with the new state,
//     in one durable step, so that a restart neither repeats nor forgets an alert, and
//  4. sends the message's [Message.Letter] and [Message.Event] by package outbound until
//     that succeeds, or until it gives up.
//
// Delivery is at least once: a process that dies between sending and noting sends
// again, under the same message id.
//
// # The words used
//
//   - A measure is a number of an item or project with what it is measured against.
//   - A threshold is a percentage, or a number of days before an expiry; [Thresholds]
//     has a list of them for each [Rule].
//   - A newly met threshold sends one message. It sends another only after its
//     measure fell far enough below it in between (it is armed again).
//   - A channel is a way to tell the operator: mail or a webhook.
//
// Evaluating is pure: it reads no clock and opens no socket.
package alerts
