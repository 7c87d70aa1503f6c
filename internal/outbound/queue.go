package outbound

import (
	"context"
	"errors"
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
	Now func() int64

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
var ErrUnwritable = errors.New("the mail can't be written")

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

// Pass tries the due messages of a receiver once, unless a pass for it is running. It returns errors of
// Due and Note, and that of ctx. An error of Send goes to Note.
func (q *Queue) Pass(ctx context.Context, receiver string) error {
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
