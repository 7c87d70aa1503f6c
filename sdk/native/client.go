package native

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"muster/client"
	"muster/client/spool"
	"muster/internal/sdkspec/sentences"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// Client is one application on one device. Its methods may be called from any thread.
type Client struct {
	spool *spool.Spool
	ctx   context.Context
	end   context.CancelFunc // ends every call that talks to a server

	background background
	report     func(error) // logs a problem; only clients of [Start] have it
	finished   atomic.Bool // by [Finish], and nothing was added since
}

func newClient(s *spool.Spool) *Client {
	c := &Client{spool: s}
	c.ctx, c.end = context.WithCancel(context.Background())
	return c
}

const (
	timeoutDefault = timing.CallTimeout
	timeoutMax     = 24 * time.Hour
)

// Milliseconds converts a time-out. One that is out of range stays so.
func Milliseconds(n int64) time.Duration {
	if n < 0 || n > timeoutMax.Milliseconds() {
		return -1
	}
	return time.Duration(n) * time.Millisecond
}

// call runs f, which talks to a server, and ends it after a time; 0 is the default.
// When f can't end, because another call is in its way or the disk hangs, it is left to
// itself: its context is over, so it does nothing more.
func (c *Client) call(timeout time.Duration, f func(context.Context) error) *Fault {
	if bad := checkTimes(timeout); bad != nil {
		return bad
	}
	if timeout == 0 {
		timeout = timeoutDefault
	}
	ctx, cancel := context.WithTimeout(c.ctx, timeout)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- guarded(func() error { return insist(ctx, timeout, f) }) }()
	const late = 100 * time.Millisecond // f says more about what it waited for
	select {
	case err := <-done:
		return c.fault(err)
	case <-time.After(timeout + late):
		select {
		case err := <-done: // a busy machine was late itself
			return c.fault(err)
		default:
		}
		return c.fault(fmt.Errorf("%w within %v", client.ErrNoAnswer, timeout))
	}
}

// guarded runs f. A panic of the library is an error, for it must not end the host.
func guarded(f func() error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = Panicked(fmt.Sprint(v))
		}
	}()
	return f()
}

// insistMax is the longest pause between two exchanges of a call.
const insistMax = 15 * time.Second

// insist calls f again when no server answered and there is more time than an exchange takes.
func insist(ctx context.Context, timeout time.Duration, f func(context.Context) error) error {
	for pause := time.Second; ; pause = min(2*pause, insistMax) {
		err := f(ctx)
		if timeout <= timeoutDefault || err == nil || !faultOf(err, Unreachable).away() {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pause/2 + rand.N(pause)): // devices that lost the same server don't come back at once
		}
	}
}

func (c *Client) fault(err error) *Fault {
	if err != nil && c.ctx.Err() != nil {
		return fault(Closed, "the client was closed during the call")
	}
	return c.serverFault(err)
}

// serverFault is the fault of something that talks to a server. It says that work goes on where that is true.
func (c *Client) serverFault(err error) *Fault {
	f := faultOf(err, Unreachable)
	if f != nil && f.Code == Unreachable && c.spool.Valid() {
		f.Remedy += "; " + sentences.WorkGoesOn
	}
	return f
}

// CheckIn asks for a grant and verifies it.
func (c *Client) CheckIn(timeout time.Duration) *Fault {
	return c.call(timeout, func(ctx context.Context) error {
		_, err := c.spool.CheckIn(ctx)
		return c.resume(err)
	})
}

// resume follows a check-in, and returns its error. A client of [Start] that has released its seat renews the new one.
func (c *Client) resume(err error) error {
	if err == nil && c.report != nil && !c.finished.Load() {
		c.Start()
	}
	return err
}

// Valid returns nil if the application may work now, else the reason. It does not contact the server.
func (c *Client) Valid() *Fault { return faultOf(c.spool.Reason(), Internal) }

// NextEvent waits for the next event, for at most a time; 0 is the default. Without one, its kind is empty.
func (c *Client) NextEvent(timeout time.Duration) (spool.Event, *Fault) {
	if bad := checkTimes(timeout); bad != nil {
		return spool.Event{}, bad
	}
	select {
	case event, open := <-c.spool.Events():
		if open {
			return event, nil
		}
	case <-c.ctx.Done():
	case <-time.After(cmp.Or(timeout, timeoutDefault)):
		return spool.Event{}, nil
	}
	return spool.Event{}, fault(Closed, "the client was closed")
}

// Grant is the last verified grant.
func (c *Client) Grant() (*license.Grant, *Fault) {
	if grant := c.spool.Grant(); grant != nil {
		return grant, nil
	}
	return nil, fault(NoGrant, sentences.NoGrant)
}

// Module is the name of the grant's module number index, from 0.
func (c *Client) Module(index uint32) (string, *Fault) {
	grant, bad := c.Grant()
	switch {
	case bad != nil:
		return "", bad
	case uint64(index) >= uint64(len(grant.Modules)):
		return "", fault(NoSuchModule, fmt.Sprintf("the grant has %d modules", len(grant.Modules)))
	}
	return grant.Modules[index].Name, nil
}

// Value is the license's value number index, from 0 [VAL-1].
func (c *Client) Value(index uint32) (license.Value, *Fault) {
	grant, bad := c.Grant()
	switch {
	case bad != nil:
		return license.Value{}, bad
	case uint64(index) >= uint64(len(grant.Values)):
		return license.Value{}, fault(BadOption, fmt.Sprintf("the license has %d values", len(grant.Values)))
	}
	return grant.Values[index], nil
}

// Remaining is how many uses are left of the quota, or -1 where that is not known. See [spool.Spool.Remaining].
func (c *Client) Remaining() int64 {
	if uses, known := c.spool.Remaining(); known {
		return int64(min(uses, math.MaxInt64))
	}
	return -1
}

// Add counts usage of a module, "" for none in particular. When it returns nil, the
// count is on disk and reaches the server once, however the process ends.
func (c *Client) Add(module string, count int64) *Fault { return c.add(module, count, c.spool.Add) }

// AddCode counts 1, unless the code was seen within the last 3 seconds, see [spool.Spool.AddCode].
func (c *Client) AddCode(module, code string) (bool, *Fault) {
	return c.addCode(module, code, c.spool.AddCode)
}

func (c *Client) addCode(module, code string, add func(string, string) (bool, error)) (counted bool, bad *Fault) {
	bad = c.add(module, 1, func(string, uint32) (err error) {
		counted, err = add(module, code)
		return err
	})
	return counted, bad
}

// add checks what the host has passed, and counts by a function of the spool or of an adder.
func (c *Client) add(module string, count int64, add func(string, uint32) error) *Fault {
	switch {
	case count < 1 || count > protocol.MaxLineCount:
		return fault(BadCount, fmt.Sprintf("a count of %d", count))
	case !utf8.ValidString(module):
		return fault(NotUTF8, "the module is not UTF-8")
	}
	defer c.finished.Store(false)
	return faultOf(add(module, uint32(count)), DiskFailed)
}

// Send sends all usage, and returns when the server has it.
func (c *Client) Send(timeout time.Duration) *Fault { return c.call(timeout, c.spool.Send) }

// Release ends the work in the background, sends what was added and gives the seat back
// [CLI-6]. When that fails the seat is kept, and the work in the background goes on.
func (c *Client) Release(timeout time.Duration) *Fault {
	return c.call(timeout, func(ctx context.Context) error {
		worked, had := c.background.stop(), c.spool.Grant() != nil
		err := c.spool.Release(ctx)
		if notice := c.spool.SeatKept(); notice != nil {
			c.background.add(c.serverFault(notice))
		}
		if lost := had && c.spool.Grant() == nil; err != nil && worked && !lost { // of a lost release only the answer is missing
			c.Start()
		}
		return err
	})
}

// State is what is known of a client without asking anybody.
type State struct {
	UUID    license.UUID
	Now     time.Time // by the server's clock, as far as the device can tell
	RenewAt time.Time // when to check in again; zero: now
	Unsent  uint64    // scans, pages or uses that no server has acknowledged yet
	Damaged string    // files that were found damaged and set aside; empty is the rule
	Limited bool      // the license limits unreported usage
	Left    uint64    // then: uses until the next contact
}

// State reads them.
func (c *Client) State() State {
	s := State{UUID: c.spool.UUID(), Now: c.spool.Now(), RenewAt: c.spool.RenewAt(), Unsent: c.spool.Unsent()}
	s.Left, s.Limited = c.spool.Left()
	if err := c.spool.Damaged(); err != nil {
		s.Damaged = plain(err)
	}
	return s
}

func (c *Client) close() error {
	c.end()
	closed := make(chan error, 1)
	go func() {
		closed <- guarded(func() error {
			c.background.stop()
			return c.spool.Close()
		})
	}()
	select {
	case err := <-closed:
		return err
	case <-time.After(closeMax):
		return errors.New("a call that was under way does not end: the directory is free when the process has ended")
	}
}

// closeMax bounds how long Close waits for calls that it has ended.
const closeMax = 5 * time.Second

// problemsMax is how many problems wait to be read. The oldest go first.
const problemsMax = 16

// background renews the grant and sends usage while the application works.
type background struct {
	mu       sync.Mutex
	cancel   context.CancelFunc
	ended    chan struct{}
	problems []*Fault
}

// Start renews the grant and sends usage in the background, until the client is closed
// or its seat is released. A second call changes nothing. [Client.Problem] tells what
// goes wrong.
func (c *Client) Start() {
	b := &c.background
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.cancel != nil {
		return
	}
	ctx, cancel := context.WithCancel(c.ctx)
	ended := make(chan struct{})
	b.cancel, b.ended = cancel, ended
	go func() {
		defer close(ended)
		for {
			err := guarded(func() error { c.spool.Run(ctx, c.noteProblem); return nil })
			if err == nil || ctx.Err() != nil {
				return
			}
			c.noteProblem(err)
			select {
			case <-ctx.Done():
			case <-time.After(protocol.SlotSeconds * time.Second):
			}
		}
	}()
}

// noteProblem keeps a problem for [Client.Problem], and logs it.
func (c *Client) noteProblem(err error) {
	c.background.add(c.serverFault(err).forLog())
	if c.report != nil {
		c.report(err)
	}
}

func (b *background) add(f *Fault) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.problems) == problemsMax {
		b.problems = b.problems[1:]
	}
	b.problems = append(b.problems, f)
}

// Problem takes the oldest problem of the background that was not read yet, or nil.
// Each is tried again in the next slot of 3 minutes, or before where the work would have to stop;
// it goes on while the grant is valid.
func (c *Client) Problem() *Fault {
	b := &c.background
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.problems) == 0 {
		return nil
	}
	first := b.problems[0]
	b.problems = b.problems[1:]
	return first
}

func (b *background) runs() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.cancel != nil
}

// stop ends the background and waits for it, also where another call has ended it before;
// false if there was none to end.
func (b *background) stop() bool {
	b.mu.Lock()
	cancel, ended := b.cancel, b.ended
	b.cancel = nil
	b.mu.Unlock()
	if cancel != nil {
		cancel()
	}
	if ended != nil {
		<-ended
	}
	return cancel != nil
}

// clients are all open ones, their adders, features and waits, by their number. Numbers are not given again.
var clients = struct {
	sync.RWMutex
	byID     map[uint64]*Client
	adders   map[uint64]*Adder
	waits    map[uint64]*Wait
	features map[uint64]*Feature
	last     uint64
}{
	byID: map[uint64]*Client{}, adders: map[uint64]*Adder{}, waits: map[uint64]*Wait{},
	features: map[uint64]*Feature{},
}

// Open opens a client on a directory and returns its number. It does not connect.
func Open(o Options) (uint64, *Fault) {
	if o.Directory == "" {
		return 0, fault(BadOption, "the directory is missing")
	}
	options, bad := o.spool()
	if bad != nil {
		return 0, bad
	}
	s, err := spool.Open(options)
	if err != nil {
		return 0, openFault(err)
	}
	return register(newClient(s)), nil
}

// register gives a client its number.
func register(c *Client) uint64 {
	clients.Lock()
	defer clients.Unlock()
	clients.last++
	clients.byID[clients.last] = c
	return clients.last
}

// openFault is why a spool could not be opened.
func openFault(err error) *Fault {
	if license.KindOf(err) == license.UnsupportedVersion {
		return fault(NewerLicenseKey, plain(err))
	}
	return directoryFault(faultOf(err, BadOption))
}

// directoryFault blames the directory for a disk that fails while a client opens.
func directoryFault(f *Fault) *Fault {
	if f.Code == DiskFailed {
		return fault(BadDirectory, f.What)
	}
	return f
}

// Find is the client of a number.
func Find(id uint64) (*Client, *Fault) {
	clients.RLock()
	defer clients.RUnlock()
	if c, ok := clients.byID[id]; ok {
		return c, nil
	}
	return nil, fault(Closed, "this client was closed, or never opened")
}

// sendLast ends the background work and calls last, which is the spool's Finish or End.
func (c *Client) sendLast(timeout time.Duration, last func(context.Context) error) *Fault {
	_ = c.spool.FlushAdders() // before any wait for a server; Finish tells what fails
	bad := c.call(timeout, func(ctx context.Context) error {
		c.background.stop()             // it may be waiting for a server
		if timeout == timing.LastSend { // the default, see muster.h
			return c.spool.Briefly(ctx, last)
		}
		return last(ctx)
	})
	if bad != nil && c.spool.Unsent() == 0 && (bad.away() || bad.Code == Code(protocol.SeatFreed)) {
		return nil // nothing waits for the next run
	}
	if bad != nil && bad.away() && c.spool.Borrowed() {
		return nil // the device is expected to be away
	}
	return bad
}

// Close sends what is counted, for at most sending, and closes the client and its features; 0 does not
// send, and gives no seat back. The client is closed in any case: an error only says that usage waits on disk
// for the next run. Calls of other threads that talk to a server end at once.
func Close(id uint64, sending time.Duration) *Fault {
	c, bad := Find(id)
	if bad != nil {
		return bad
	}
	if sending != 0 {
		bad = c.sendLast(sending, c.spool.End).forLog()
	}
	clients.Lock()
	_, open := clients.byID[id]
	delete(clients.byID, id)
	maps.DeleteFunc(clients.features, func(_ uint64, f *Feature) bool { return f.client == c })
	clients.Unlock()
	if !open { // another thread was faster
		return fault(Closed, "this client was closed by another thread")
	}
	forgetAdders(func(a *Adder) bool { return a.client == c })
	if err := c.close(); bad == nil || err != nil && bad.away() { // sums of adders may be lost
		bad = faultOf(err, DiskFailed)
	}
	return bad
}
