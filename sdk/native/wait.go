package native

import (
	"cmp"
	"context"
	"time"

	"muster/client"
	"muster/internal/sdkspec/timing"
)

// Wait is a check-in, a start or a feature that waits for a seat in the background [WAIT-1]. The host asks for its
// progress, so the library never calls code of the host.
type Wait struct {
	cancel    context.CancelFunc
	positions chan int
	ended     chan struct{}

	// These are set when it has ended.
	fault   *Fault
	started uint64                      // the client of a start, or the feature
	discard func(started uint64) *Fault // closes that

	// The lock of clients guards these.
	taken  bool // Next has returned the result
	closed bool
}

// Progress is what [Wait.Next] has found.
type Progress struct {
	Position uint32 // in the queue, from 1; 0: it has not changed
	Granted  bool
	Client   uint64 // of a start that was granted, or the feature
}

// positionsMax is how many positions wait to be read. The oldest go first.
const positionsMax = 16

// begin runs a call that waits, and returns the wait's number.
func begin(ctx context.Context, call func(context.Context, *Wait) *Fault) uint64 {
	w := &Wait{positions: make(chan int, positionsMax), ended: make(chan struct{})}
	ctx, w.cancel = context.WithCancel(ctx)
	go func() {
		defer close(w.ended)
		if err := guarded(func() error { w.fault = call(ctx, w); return nil }); err != nil {
			w.fault = faultOf(err, Internal)
		}
	}()
	clients.Lock()
	defer clients.Unlock()
	clients.last++
	clients.waits[clients.last] = w
	return clients.last
}

// moved notes a new position. Only the goroutine of the wait calls it.
func (w *Wait) moved(position int) {
	if len(w.positions) == positionsMax {
		select {
		case <-w.positions:
		default:
		}
	}
	w.positions <- position
}

// WaitForSeat begins a check-in that waits for a seat for at most a time, and returns the wait's number. The
// time-out is that for reaching a server.
func (c *Client) WaitForSeat(wait, timeout time.Duration) (uint64, *Fault) {
	if bad := checkTimes(wait, timeout); bad != nil {
		return 0, bad
	}
	return begin(c.ctx, func(ctx context.Context, w *Wait) *Fault {
		reach, cancel := context.WithTimeout(ctx, cmp.Or(timeout, timeoutDefault))
		defer cancel()
		seat := client.Wait{For: wait, Position: w.moved}
		return c.fault(insist(reach, timeout, func(context.Context) error {
			_, err := c.spool.WaitWithin(ctx, seat, cmp.Or(timeout, timeoutDefault))
			return c.resume(err)
		}))
	}), nil
}

// StartWaiting begins [Start], and returns the wait's number.
func StartWaiting(o StartOptions) uint64 {
	return begin(context.Background(), func(ctx context.Context, w *Wait) (bad *Fault) {
		w.started, bad = start(ctx, o, w.moved)
		w.discard = func(id uint64) *Fault { return Close(id, timing.LastSend) }
		return bad
	})
}

// FindWait is the wait of a number.
func FindWait(id uint64) (*Wait, *Fault) {
	clients.RLock()
	defer clients.RUnlock()
	if w, ok := clients.waits[id]; ok {
		return w, nil
	}
	return nil, waitClosed()
}

func waitClosed() *Fault {
	return &Fault{Code: Closed, What: "this wait for a seat was closed", Remedy: "begin a new one"}
}

// Next waits until the position changes or the wait ends, for at most a time; 0 is the default.
func (w *Wait) Next(timeout time.Duration) (Progress, *Fault) {
	if bad := checkTimes(timeout); bad != nil {
		return Progress{}, bad
	}
	select {
	case position := <-w.positions:
		return Progress{Position: uint32(position)}, nil
	case <-time.After(cmp.Or(timeout, timeoutDefault)):
		return Progress{}, nil
	case <-w.ended:
	}
	select {
	case position := <-w.positions: // they come before the result
		return Progress{Position: uint32(position)}, nil
	default:
	}
	clients.Lock()
	defer clients.Unlock()
	if w.closed {
		return Progress{}, waitClosed()
	}
	w.taken = true
	return Progress{Granted: w.fault == nil, Client: w.started}, w.fault
}

// CloseWait ends a wait and frees its number. It closes a client or feature that [Wait.Next] has not returned.
func CloseWait(id uint64) *Fault {
	clients.Lock()
	w, open := clients.waits[id]
	if delete(clients.waits, id); open {
		w.closed = true
	}
	clients.Unlock()
	if !open {
		return waitClosed()
	}
	w.cancel()
	<-w.ended
	if w.started != 0 && !w.taken {
		return w.discard(w.started)
	}
	return nil
}

// Borrow checks in for a seat that the device keeps without contact until a unix second [BORROW-1].
func (c *Client) Borrow(until int64, timeout time.Duration) *Fault {
	return c.call(timeout, func(ctx context.Context) error {
		_, err := c.spool.Borrow(ctx, time.Unix(min(max(until, 0), LastSecond), 0))
		return c.resume(err)
	})
}

// LastSecond is the end of the year 9999: the dates of other languages go no further.
const LastSecond = 253402300799

// checkTimes wants time-outs in their range.
func checkTimes(times ...time.Duration) *Fault {
	for _, t := range times {
		if t < 0 || t > timeoutMax {
			return fault(BadTimeout, "a time-out that is out of range")
		}
	}
	return nil
}
