// Package outbound brings messages of our servers to other servers: mail by SMTP, and
// signed webhooks.
//
// [Mail] and [Webhook] are settings as an operator gives them; Check completes them and
// says what is wrong, as a [Fault] that names the field. Send makes one try. [Delivery]
// says when a message is due again, and [Queue] tries the due ones. [Trust] says which
// certificate of the other server is accepted, [Reach] to which addresses messages may go at all.
package outbound

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// Queue sends the messages that are due to their receivers: a mail server, a webhook. The caller
// stores the messages; the queue decides which of them are tried now.
//
// A pass tries the messages of one receiver in order. It ends at the first failure of the receiver,
// so a server that does not answer costs one timeout, however many messages wait. It goes on after a
// failure of the message alone, such as a refused recipient. A webhook that asks for a pause
// (Retry-After) gets no message until the pause is over.
type Queue struct {
	// Due calls try for each due message of a receiver, oldest first, until try returns false.
	Due func(ctx context.Context, receiver string, try func(Attempt) (more bool)) error
	// Now is the time in unix nanoseconds.
	Now  func() int64
	Hold Hold

	busy   sync.Map // receivers whose pass is running
	paused sync.Map // by Attempt.URL: the end of the pause, unix nanoseconds
}

// Attempt is one try to send a message. If the process ends between Send and Note, the message is sent again.
type Attempt struct {
	URL  string // of a webhook; "" for a mail
	Send func(ctx context.Context) error
	// Note stores the result of Send, see [Delivery.Note].
	Note func(ctx context.Context, sent error) error
}

// ErrUnwritable means that a mail could not be composed. The other mails go on.
var ErrUnwritable = errors.New("the email can't be written")

// Start runs a pass for each receiver in a goroutine of its own, so that a slow one delays no other.
// failed gets the errors of [Queue.Pass].
func (q *Queue) Start(ctx context.Context, running *sync.WaitGroup, receivers []string, failed func(error)) {
	for _, receiver := range receivers {
		running.Go(func() {
			if err := q.Pass(ctx, receiver); err != nil {
				failed(err)
			}
		})
	}
}

// Pass tries the due messages of a receiver once, unless a pass for it is running or the queue is held. It returns
// errors of Due and Note, and that of ctx. An error of Send goes to Note.
func (q *Queue) Pass(ctx context.Context, receiver string) error {
	if q.Hold.Check(ctx) != nil {
		return nil
	}
	if _, running := q.busy.LoadOrStore(receiver, true); running {
		return nil
	}
	defer q.busy.Delete(receiver)
	var failed error
	err := q.Due(ctx, receiver, func(a Attempt) (more bool) {
		more, failed = q.try(ctx, a)
		return more && failed == nil
	})
	return errors.Join(err, failed)
}

func (q *Queue) try(ctx context.Context, a Attempt) (more bool, err error) {
	if until, ok := q.paused.Load(a.URL); ok && q.Now() < until.(int64) {
		return false, nil
	}
	sent := a.Send(ctx)
	if ctx.Err() != nil {
		return false, ctx.Err() // the server stops: the message is tried again after the next start
	}
	if pause := PauseAfter(sent); pause > 0 {
		// In whole seconds, like Delivery.Next: the pause is over when the message is due.
		q.paused.Store(a.URL, time.Unix(0, q.Now()).Add(pause).Truncate(time.Second).UnixNano())
	}
	return !receiverFailed(sent), a.Note(ctx, sent)
}

// receiverFailed reports whether the next message would probably fail in the same way.
func receiverFailed(sent error) bool {
	switch {
	case sent == nil, errors.As(sent, new(*PartlyRefused)), errors.Is(sent, ErrUnwritable), errors.Is(sent, ErrGone):
		return false
	case IsLogin(sent):
		return true
	}
	return !Refused(sent)
}

// State is how a delivery stands.
type State string

// The states.
const (
	Pending   State = "pending"
	Delivered State = "delivered"
	Failed    State = "failed" // given up
)

// ErrGone means that a message has nowhere to go any more: it is given up at once.
var ErrGone = errors.New("the channel was removed before the message could be delivered")

// isGone reports whether the receiver no longer exists. A webhook answers 410 then.
func isGone(err error) bool {
	refused := (*webhookRefusal)(nil)
	return errors.Is(err, ErrGone) || errors.As(err, &refused) && refused.status == http.StatusGone
}

const (
	// again is the time to the second try; each further wait is twice as long, up to
	// againMax.
	again    = time.Minute
	againMax = time.Hour
	// giveUp is how long after the first try a delivery is given up.
	giveUp = 24 * time.Hour
	// loginsMost is how often a refused login is tried for a message.
	loginsMost = 3
	// errorMax bounds what is kept of an error, bytes.
	errorMax = 500
)

// IsLogin reports whether a mail failed at the login: the mail server refused it (RFC 4954), or the provider of its tokens
// did.
func IsLogin(err error) bool {
	return errors.As(err, new(*tokenRefusal)) || slices.Contains([]int{525, 530, 534, 535, 538}, code(err))
}

// Delivery is the way of a message to one receiver. Times are in unix seconds.
type Delivery struct {
	State    State  `json:"state"`
	Attempts int    `json:"attempts,omitempty"`
	First    int64  `json:"first,omitempty"` // attempt
	Last     int64  `json:"last,omitempty"`  // attempt
	Next     int64  `json:"next,omitempty"`  // attempt, while pending
	Error    string `json:"error,omitempty"`
}

// Note is what became of a try: err is nil for success.
func (d *Delivery) Note(err error, now int64) {
	d.Attempts++
	d.First = cmp.Or(d.First, now)
	d.Last, d.Next, d.Error = now, 0, ""
	if err != nil {
		text := err.Error()
		d.Error = strings.ToValidUTF8(text[:min(len(text), errorMax)], "")
	}
	if err == nil || errors.As(err, new(*PartlyRefused)) {
		d.State = Delivered
		return
	}
	wait := againMax
	login := IsLogin(err)
	refused := login || Refused(err) && code(err) >= 500
	if !refused && d.Attempts <= 6 { // beyond, twice as long is longer than that
		wait = min(again<<(d.Attempts-1), againMax)
	}
	d.Next = now + int64(max(wait, PauseAfter(err))/time.Second)
	// A login may work once the operator has mended it, but more tries could have the account locked.
	if isFinal(err) || login && d.Attempts >= loginsMost || d.Next-d.First > int64(giveUp/time.Second) {
		d.State, d.Next = Failed, 0
	}
}

// NotePersistent is [Delivery.Note] for a message that is not given up after a day.
func (d *Delivery) NotePersistent(err error, now int64) {
	d.Note(err, now)
	if d.State == Failed && !isFinal(err) {
		d.State, d.Next = Pending, now+int64(againMax/time.Second)
	}
}

// isFinal reports whether no later try can succeed. Other answers with 5xx can pass, such as an account's daily limit.
func isFinal(err error) bool { return RecipientRefused(err) || isGone(err) }

// Fault is what is wrong with a setting.
type Fault struct {
	Field string // JSON name
	Text  string
}

// Error names the field.
func (f *Fault) Error() string { return f.Field + ": " + f.Text }

// NewFault says what is wrong with a field.
func NewFault(field, format string, args ...any) *Fault {
	return &Fault{field, fmt.Sprintf(format, args...)}
}
