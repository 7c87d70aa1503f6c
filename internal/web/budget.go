package web

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// The limits of a [Budget]. One caller gets less than the whole, so the others are served beside it.
const (
	bodyFree      = 16 << 10  // bytes of each body that don't count
	bodiesMax     = 32 << 20  // bytes of the other bodies of its group, beyond which a body is refused
	callerBodyMax = 8 << 20   // bytes of a caller's bodies beside its first one
	drainMax      = 256 << 20 // bytes that are discarded of a refused body; no route takes more

	groupCostlyMax  = 3 // costly requests at a time, of all callers with the same rights
	callerCostlyMax = 2
	costlyWait      = 10 * time.Second
)

// Budget bounds the memory that all requests to a server take together [OPS-6]. It counts the bytes of their bodies, and
// the requests that have called [Reserve]. The zero value is ready for use.
type Budget struct {
	mu     sync.Mutex
	shares map[shareKey]*share
}

// shareKey names a caller, or a group of callers if caller is "".
type shareKey struct{ group, caller string }

// share is what the requests of a caller or group hold.
type share struct {
	requests int
	bytes    int64
	first    *claim        // its body may have any size, so one of a caller's uploads always ends
	costly   chan struct{} // a semaphore
}

// claim is a request's part of the budget. The budget's mutex guards it, since a proxy reads the body concurrently.
type claim struct {
	budget       *Budget
	who          shareKey
	joined       []shareKey
	payer, group *share // of bytes
	bytes        int64
	costly       []*share
	ended        bool
}

type claimKey struct{}

// Track counts the requests to a handler until they are answered. A portal's requests to the API are part of the
// browser's request.
func (b *Budget) Track(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if outer, ok := r.Context().Value(claimKey{}).(*claim); ok && outer.budget == b {
			next.ServeHTTP(w, r)
			return
		}
		c := &claim{budget: b, who: shareKey{caller: SourceOf(r).String()}}
		r = r.WithContext(context.WithValue(r.Context(), claimKey{}, c))
		if r.Body != nil && r.Body != http.NoBody {
			body := &countedBody{ReadCloser: r.Body, claim: c}
			defer body.drainIfRefused()
			r.Body = body
		}
		defer c.end()
		next.ServeHTTP(w, r)
	})
}

// NameCaller says who has sent the request with this context; until then, its network counts as the caller.
// Callers with the same rights form a group, with limits of its own: weaker ones can't hold up stronger ones.
func NameCaller(ctx context.Context, group, caller string) {
	nameConnection(ctx, caller)
	if c, ok := ctx.Value(claimKey{}).(*claim); ok {
		c.budget.mu.Lock()
		defer c.budget.mu.Unlock()
		c.who = shareKey{group, caller}
	}
}

// Reserve waits briefly until a request may do work that takes much memory. The place is kept until the answer is sent.
func Reserve(ctx context.Context) error {
	c, ok := ctx.Value(claimKey{}).(*claim)
	if !ok || len(c.costly) > 0 {
		return nil
	}
	c.budget.mu.Lock()
	shares := []*share{c.join(c.who), c.join(shareKey{group: c.who.group})}
	c.budget.mu.Unlock()
	timeout := time.After(costlyWait)
	for i, s := range shares {
		select {
		case s.costly <- struct{}{}:
			continue
		case <-ctx.Done():
		case <-timeout:
		}
		leave(shares[:i])
		return busy("large requests", i == 0)
	}
	c.costly = shares
	return nil
}

func leave(shares []*share) {
	for _, s := range shares {
		<-s.costly
	}
}

// kindBusy is the kind of a [Budget]'s refusals.
const kindBusy = "busy"

// busy refuses a request before it has changed anything, see [RetryBusy].
func busy(what string, own bool) error {
	whose := "other callers"
	if own {
		whose = "yours"
	}
	return RefuseFor(2, http.StatusServiceUnavailable, kindBusy,
		"the server is busy with %s of %s; try again in a few seconds", what, whose)
}

// join returns a share, which exists until the request ends.
func (c *claim) join(key shareKey) *share {
	b := c.budget
	if b.shares == nil {
		b.shares = map[shareKey]*share{}
	}
	s := b.shares[key]
	if s == nil {
		places := callerCostlyMax
		if key.caller == "" {
			places = groupCostlyMax
		}
		s = &share{costly: make(chan struct{}, places)}
		b.shares[key] = s
	}
	s.requests++
	c.joined = append(c.joined, key)
	return s
}

// charge counts further bytes of the body. A single body is never refused: its route limits its size.
func (c *claim) charge(bytes int64) error {
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.ended {
		return nil
	}
	if c.payer == nil {
		c.payer, c.group = c.join(c.who), c.join(shareKey{group: c.who.group})
	}
	caller := c.payer
	caller.first = cmp.Or(caller.first, c)
	c.addBytes(bytes)
	own := c != caller.first && caller.bytes-caller.first.bytes > callerBodyMax
	if own || c.group.bytes-c.bytes > bodiesMax {
		c.refund() // at once, or other uploads would be refused for these bytes
		return busy("uploads", own)
	}
	return nil
}

func (c *claim) refund() {
	c.addBytes(-c.bytes)
	if c.payer.first == c {
		c.payer.first = nil
	}
}

func (c *claim) addBytes(bytes int64) {
	c.bytes += bytes
	c.payer.bytes += bytes
	c.group.bytes += bytes
}

func (c *claim) end() {
	leave(c.costly)
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	c.ended = true
	if c.payer != nil {
		c.refund()
	}
	for _, key := range c.joined {
		s := b.shares[key]
		s.requests--
		if s.requests == 0 {
			delete(b.shares, key)
		}
	}
}

// countedBody charges a body while it arrives, so a caller has to send the bytes that it holds.
type countedBody struct {
	io.ReadCloser
	claim   *claim
	read    int64
	refused atomic.Pointer[error] // a proxy may still read when its handler returns
}

// Read implements [io.Reader].
func (b *countedBody) Read(p []byte) (int, error) {
	if refusal := b.refused.Load(); refusal != nil {
		return 0, *refusal
	}
	n, err := b.ReadCloser.Read(p)
	b.read += int64(n)
	if b.read > bodyFree && n > 0 {
		if refusal := b.claim.charge(min(int64(n), b.read-bodyFree)); refusal != nil {
			b.refused.Store(&refusal)
			return 0, refusal
		}
	}
	return n, err
}

// drainIfRefused discards the rest of a refused body. Otherwise, net/http would close the connection, and a client that
// is still sending would get a reset instead of the refusal. It runs after the handler, which holds the bytes that were
// read, and before net/http sends the buffered answer. The port's ReadTimeout bounds its time.
func (b *countedBody) drainIfRefused() {
	if b.refused.Load() != nil {
		_, _ = io.CopyN(io.Discard, b.ReadCloser, drainMax)
	}
}
