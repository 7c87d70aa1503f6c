package outbound

import (
	"context"
	"errors"
	"fmt"
	"net/textproto"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// threeDue is a queue with three due messages for each receiver, which is also their URL.
type threeDue struct {
	Queue
	now         time.Time
	sent, noted int
}

func newThreeDue(send func(ctx context.Context, receiver string) error) *threeDue {
	q := &threeDue{now: time.Unix(1_800_000_000, 0)}
	q.Now = func() int64 { return q.now.UnixNano() }
	q.Due = func(_ context.Context, receiver string, try func(Attempt) bool) error {
		a := Attempt{
			URL:  receiver,
			Send: func(ctx context.Context) error { q.sent++; return send(ctx, receiver) },
			Note: func(context.Context, error) error { q.noted++; return nil },
		}
		for range 3 {
			if !try(a) {
				break
			}
		}
		return nil
	}
	return q
}

// A pass ends when the receiver fails, and goes on when only the message does.
func TestPassEndsAtFailingReceiver(t *testing.T) {
	for name, c := range map[string]struct {
		sent  error
		tries int
	}{
		"delivered":         {nil, 3},
		"partly delivered":  {&PartlyRefused{}, 3},
		"not composed":      {fmt.Errorf("%w: no template", ErrUnwritable), 3},
		"channel removed":   {ErrGone, 3},
		"no answer":         {context.DeadlineExceeded, 1},
		"webhook refuses":   {&webhookRefusal{status: 503}, 1},
		"login is refused":  {&textproto.Error{Code: 535}, 1},
		"mail server stops": {&textproto.Error{Code: 421}, 1},
	} {
		q := newThreeDue(func(context.Context, string) error { return c.sent })
		if err := q.Pass(t.Context(), "a"); err != nil || q.sent != c.tries || q.noted != c.tries {
			t.Errorf("%s: %d sent and %d noted, want %d; error %v", name, q.sent, q.noted, c.tries, err)
		}
	}
}

func TestPauseHoldsOneWebhook(t *testing.T) {
	q := newThreeDue(func(context.Context, string) error { return &webhookRefusal{status: 429, pause: time.Minute} })
	for i, step := range []struct {
		after    time.Duration
		receiver string
		sent     int
	}{{0, "a", 1}, {59 * time.Second, "a", 0}, {0, "b", 1}, {time.Second, "a", 1}} {
		q.now, q.sent = q.now.Add(step.after), 0
		if err := q.Pass(t.Context(), step.receiver); err != nil || q.sent != step.sent {
			t.Errorf("step %d: %d sent, want %d; error %v", i, q.sent, step.sent, err)
		}
	}
}

// A silent receiver gets one pass at a time and delays no other. A try that a stop cuts off is not noted.
func TestSilentReceiver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newThreeDue(func(ctx context.Context, receiver string) error {
			if receiver == "silent" {
				<-ctx.Done()
			}
			return ctx.Err()
		})
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		var failed error
		for _, receivers := range [][]string{{"silent"}, {"silent", "quick"}} {
			q.Start(ctx, &running, receivers, func(err error) { failed = err })
			synctest.Wait()
		}
		stop()
		running.Wait()
		if q.sent != 4 || q.noted != 3 || !errors.Is(failed, context.Canceled) {
			t.Errorf("%d sent and %d noted, want 4 and 3; error %v", q.sent, q.noted, failed)
		}
	})
}
