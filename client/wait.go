package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"muster/internal/sdkspec/sentences"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// Wait says how an application waits for a seat [WAIT-1].
type Wait struct {
	// For is how long it waits, also for a server that is away. With 0, a refusal comes at once.
	For time.Duration
	// Position, if set, gets the position in the queue, from 1, when it changes. It runs in the goroutine that waits.
	Position func(position int)
	// Answered, if set, runs after each answer from the queue, also if the position is unchanged. It is only for
	// muster itself.
	Answered func()
}

// Extras are what one check-in asks for beyond its [Use]. They are not stored: a check-in that a later call
// sends again is an ordinary one. It is only for muster itself.
type Extras struct {
	// Background says that no person waits for the check-in, so it may go by datagram.
	Background bool

	borrowUntil time.Time
	wait        time.Duration
	place       string
	timeout     time.Duration // 0: only Options.Timeout
}

// Borrows says whether the check-in asks for a loan. It is only for muster itself.
func (e Extras) Borrows() bool { return !e.borrowUntil.IsZero() }

func (e Extras) addTo(in *protocol.CheckIn) {
	if e.Borrows() {
		in.BorrowUntil = uint64(e.borrowUntil.Unix())
	}
	in.Wait = uint32(min((e.wait+time.Second-1)/time.Second, 1<<32-1))
	if e.place != "" {
		in.Place = []byte(e.place)
	}
}

// queued is a place in the server's queue.
type queued struct {
	position int // 0: check in now
	askAgain time.Duration
	place    string
}

func queuedOf(a *protocol.Answer) queued {
	askAgain := min(max(time.Duration(a.RetryAfter)*time.Millisecond, timing.QueuePauseMin), timing.QueuePauseMax)
	return queued{int(a.QueuePosition), askAgain, string(a.Place)}
}

// keepsPlace says whether a request is one of a waiting application. The waiter repeats it, so that the client
// is free for other calls meanwhile.
func keepsPlace(r *protocol.Request) bool {
	return r.Kind == protocol.KindWait || r.CheckIn != nil && len(r.CheckIn.Place) > 0
}

// WaitForSeat is [Client.CheckIn] that waits in the server's queue while all seats are taken. When the time is
// over, the error has the code 120. So has a refusal without a place in the queue, which comes at once.
// It also waits for a server that is away. If none has answered in that time, the error is that of the last try.
func (c *Client) WaitForSeat(ctx context.Context, use Use, wait Wait) (g *license.Grant, err error) {
	err = c.Await(ctx, wait, func(extras Extras) (err error) {
		g, err = c.checkInOrDrop(ctx, use, extras)
		return err
	})
	return g, err
}

// Await is [Client.WaitForSeat] for a caller that makes the check-ins itself, as client/spool does. checkIn has
// to pass its extras to [Client.CheckInWith]. It is only for muster itself.
func (c *Client) Await(ctx context.Context, wait Wait, checkIn func(Extras) error) error {
	w := &waiter{Wait: wait, client: c, checkIn: checkIn, began: c.clock()}
	pause, err := w.tryCheckIn()
	for w.goesOn(err) && w.left() > 0 {
		if !final(err) {
			pause = jittered(timing.QueueRetry)
		}
		if c.sleep(ctx, min(pause, w.left())); ctx.Err() != nil {
			return fmt.Errorf("the wait for a seat was ended: %w", ctx.Err())
		}
		if w.left() <= 0 {
			break
		}
		pause, err = w.ask(ctx)
	}
	if w.place != "" && w.goesOn(err) {
		return w.timeOver(err)
	}
	return err
}

// goesOn says whether a wait goes on after an error: the device is in the queue, or a request has failed.
// Without a place, only a server that is away is worth the wait.
func (w *waiter) goesOn(err error) bool {
	if refusal := (*Error)(nil); final(err) && errors.As(err, &refusal) {
		return refusal.queued.place != ""
	}
	return err != nil && !errors.Is(err, license.ErrGrant) && !errors.Is(err, ErrNotKept) &&
		!errors.Is(err, ErrServerClock) && (w.place != "" || serverAway(err))
}

// serverAway says whether an error is that of a server which is stopped, starting or busy, also behind a proxy.
func serverAway(err error) bool {
	response := (*responseError)(nil)
	return errors.Is(err, ErrNoAnswer) || errors.Is(err, ErrServerBusy) || CodeOf(err) == protocol.NotServing ||
		errors.As(err, &response) && response.code >= http.StatusInternalServerError
}

// waiter is one call that waits for a seat.
type waiter struct {
	Wait
	client  *Client
	checkIn func(Extras) error
	began   time.Time

	refusal  *Error // the last one with a place
	place    string
	position int
	due      bool // the next request is a check-in
}

func (w *waiter) left() time.Duration { return w.For - w.client.clock().Sub(w.began) }

// ask makes the next request, and returns the pause after it. Without an error the seat is granted.
func (w *waiter) ask(ctx context.Context) (pause time.Duration, err error) {
	if !w.due {
		a, err := w.client.askPosition(ctx, w.place)
		switch {
		case err != nil:
			return 0, err
		case a.Kind == protocol.KindWaiting:
			at := queuedOf(a)
			if w.note(at); at.position > 0 {
				return at.askAgain, w.refusal
			}
		}
	}
	return w.tryCheckIn()
}

func (w *waiter) tryCheckIn() (pause time.Duration, err error) {
	extras := Extras{place: w.place}
	if w.For > 0 {
		extras.wait = max(w.left(), time.Second)
	}
	if w.due && w.place == "" { // a server that stays away must not prolong the wait
		extras.timeout = max(w.left(), timing.StartRenewal)
	}
	err = w.checkIn(extras)
	refusal := (*Error)(nil)
	if w.due = !errors.As(err, &refusal) || refusal.queued.place == ""; w.due {
		return 0, err
	}
	w.refusal = refusal
	w.note(refusal.queued)
	return refusal.queued.askAgain, err
}

func (w *waiter) note(at queued) {
	if w.Answered != nil {
		w.Answered()
	}
	if at.place != "" {
		w.place = at.place
	}
	if at.position > 0 && at.position != w.position {
		if w.position = at.position; w.Position != nil {
			w.Position(at.position)
		}
	}
}

// timeOver is the refusal at the end of the wait. last is the error of the last request.
func (w *waiter) timeOver(last error) error {
	seconds := strconv.FormatFloat(w.For.Round(time.Second/10).Seconds(), 'f', -1, 64)
	what := fmt.Sprintf(sentences.NoSeatCameFree, seconds, strconv.Itoa(w.position))
	if !final(last) {
		what += ", and its last request failed: " + last.Error()
	}
	remedy := "wait longer, have the operator free seats, or get a larger quota from the vendor"
	if limitsProject(w.refusal.reason) {
		what, remedy = what+"; "+w.refusal.What(), "wait longer, or "+w.refusal.Remedy()
	}
	return &Error{Code: protocol.LimitExceeded, Item: w.refusal.Item, narrowed: text{what, remedy}}
}

func (c *Client) askPosition(ctx context.Context, place string) (*protocol.Answer, error) {
	c.turn.Lock()
	defer c.turn.Unlock()
	r := &protocol.Request{Kind: protocol.KindWait, UUID: protocol.UUID(c.state.UUID), Position: []byte(place)}
	return c.exchange(ctx, r)
}
