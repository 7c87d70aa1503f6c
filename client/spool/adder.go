package spool

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"muster/client"
	"muster/internal/sdkspec/timing"
	"muster/internal/words"
	"muster/license"
	"muster/protocol"
)

// Adder counts in memory, for applications that count thousands of times a second. It writes its sums by
// [Spool.Add]: each interval, on Flush and Close, and before the spool is released or closed. A kill loses
// at most one interval. Its methods may be called from any goroutine.
type Adder struct {
	spool   *Spool
	done    chan struct{}
	writing sync.Mutex // one flush at a time, so that Flush returns after all before it is on disk

	mu       sync.Mutex
	closed   bool
	sums     map[string]uint64 // by module
	counters []counter
	grants   map[string]keyedGrant // by module: the last one that it was counted under
}

// keyedGrant is a grant with the license key of its server. Its numbers mean nothing to another server.
type keyedGrant struct {
	grant *license.Grant
	key   *parsedKey
}

// counter is one outside of the adder, see [Adder.Attach].
type counter struct {
	module string
	take   func() uint64
}

// Adder makes an adder that writes each interval; 0 is a second. A write that fails keeps its sums for the
// next one, and is a problem of [Spool.Run].
func (s *Spool) Adder(interval time.Duration) *Adder {
	if interval <= 0 {
		interval = timing.AdderInterval
	}
	a := &Adder{spool: s, done: make(chan struct{}), sums: map[string]uint64{}}
	a.grants = map[string]keyedGrant{}
	if a.closed = !s.adders.add(a); !a.closed {
		go a.run(interval)
	}
	return a
}

func (a *Adder) run(interval time.Duration) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-a.done:
			return
		case <-ticker.C:
		}
		if err := a.Flush(); err != nil {
			a.spool.report(err)
		}
	}
}

// Add counts usage of a module, with the errors of [Spool.Add] for a wrong module or count. Where the license
// limits unreported usage, it writes at once, so that the limit holds.
func (a *Adder) Add(module string, count uint32) error {
	key, g := a.spool.options.key(), a.spool.countingGrant()
	if _, err := checkCount(g, module, count); err != nil || count == 0 {
		return err
	}
	a.mu.Lock()
	closed := a.closed
	if !closed && g.Credit == 0 {
		a.sums[module] += uint64(count)
		a.grants[module] = keyedGrant{g, key}
	}
	a.mu.Unlock()
	switch {
	case closed:
		return ErrClosed
	case g.Credit > 0:
		return a.spool.Add(module, count)
	}
	return nil
}

// AddCode is [Spool.AddCode] in memory. The spool and its adders know the same codes.
func (a *Adder) AddCode(module, code string) (counted bool, err error) {
	return a.spool.codes.count(module, code, a.Add)
}

// Attach lets code in another language count a module by itself until the next write, as libmuster does. That
// write calls take once, for the sum. With false take is never called, and each use has to go through Add.
// It is only for muster itself.
func (a *Adder) Attach(module string, take func() uint64) bool {
	key, g := a.spool.options.key(), a.spool.countingGrant()
	if _, err := checkCount(g, module, 1); err != nil || g.Credit > 0 {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.closed {
		a.counters = append(a.counters, counter{module, take})
		a.grants[module] = keyedGrant{g, key}
	}
	return !a.closed
}

// Flush writes the sums. When it returns nil, all that was added before is on disk.
func (a *Adder) Flush() error {
	a.writing.Lock()
	defer a.writing.Unlock()
	var first error
	for module, sum := range a.takeSums() {
		if rest, err := a.write(module, sum); err != nil {
			a.mu.Lock()
			a.sums[module] += rest
			a.mu.Unlock()
			if first == nil {
				first = fmt.Errorf("%s in memory only: %w", words.Plural(rest, "use is", "uses are"), err)
			}
		}
	}
	return first
}

func (a *Adder) takeSums() map[string]uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	sums := a.sums
	for _, c := range a.counters {
		sums[c.module] += c.take()
	}
	a.sums, a.counters = map[string]uint64{}, nil
	return sums
}

// write adds a sum in parts that the spool takes, and returns what is left after an error.
func (a *Adder) write(module string, sum uint64) (rest uint64, err error) {
	for sum > 0 {
		part := min(sum, protocol.MaxLineCount)
		if left, limited := a.spool.Left(); limited && left > 0 { // a renewal has brought a credit
			part = min(part, left)
		}
		if err := a.store(module, uint32(part)); err != nil {
			return sum, err
		}
		sum -= part
	}
	return 0, nil
}

// store counts under the present grant. If a revision has ended that or taken the module away, it counts under the
// grant that allowed the use. After a move to another host, the uses wait for a grant of that host.
func (a *Adder) store(module string, count uint32) error {
	s := a.spool
	err := s.Add(module, count)
	if s.alone != nil || !errors.Is(err, client.ErrNoGrant) && !errors.Is(err, client.ErrNoModule) {
		return err
	}
	a.mu.Lock()
	last := a.grants[module]
	a.mu.Unlock()
	s.adding.RLock()
	defer s.adding.RUnlock()
	if !s.options.knows(last.key.servers) {
		return err
	}
	return s.count(last.grant, module, count)
}

// Close writes the sums, and ends the adder: Add returns [ErrClosed] then. If the write fails, the spool
// tries once more when it is closed.
func (a *Adder) Close() error {
	a.mu.Lock()
	if !a.closed {
		a.closed = true
		close(a.done)
	}
	a.mu.Unlock()
	err := a.Flush()
	if err == nil {
		a.spool.adders.remove(a)
	}
	return err
}

// FlushAdders writes the sums of all adders. It is only for muster itself.
func (s *Spool) FlushAdders() error { return s.adders.each((*Adder).Flush) }

// adders are those of a spool that may have sums.
type adders struct {
	mu     sync.Mutex
	closed bool
	all    []*Adder
}

func (l *adders) add(a *Adder) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.closed {
		l.all = append(l.all, a)
	}
	return !l.closed
}

func (l *adders) remove(a *Adder) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = slices.DeleteFunc(l.all, func(other *Adder) bool { return other == a })
}

func (l *adders) each(f func(*Adder) error) (err error) {
	l.mu.Lock()
	all := slices.Clone(l.all)
	l.mu.Unlock()
	for _, a := range all {
		err = errors.Join(err, f(a))
	}
	return err
}

func (l *adders) close() error {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	return l.each((*Adder).Close)
}
