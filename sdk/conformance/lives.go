package main

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"
)

// ledger has the answers to the counts that devices added.
type ledger struct {
	mu      sync.Mutex
	durable uint64
	doubts  []uint64 // was added when the process was killed: may count, and once only
}

func (l *ledger) enter(count uint64, told bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if told {
		l.durable += count
	} else {
		l.doubts = append(l.doubts, count)
	}
}

// check holds what the server counted against the ledger.
func (l *ledger) check(counted uint64) error {
	if counted < l.durable {
		return fmt.Errorf("lost: %d was durable, %d was counted", l.durable, counted)
	}
	for chosen := range 1 << len(l.doubts) {
		sum := l.durable
		for i, count := range l.doubts {
			if chosen>>i&1 == 1 {
				sum += count
			}
		}
		if sum == counted {
			return nil
		}
	}
	return fmt.Errorf("double: %d was durable, %v in doubt, %d was counted", l.durable, l.doubts, counted)
}

const (
	countMax = 1 << 20 // of a random add: sums of doubts hardly ever agree by chance
	killsMax = 4
	// killOnceIn operations a process is killed: about once in its life.
	killOnceIn = 10
	badness    = 0.15
)

// life is one random life of a device: two processes add and send through a bad network,
// and are killed. The same seed makes the same decisions.
func (w *world) life(seed uint64) (err error) {
	defer recovered(&err)
	before, err := w.server.Uses("scans")
	must(err)
	w.network.set(badness, false)
	l, home := &ledger{}, fmt.Sprintf("life-%d", seed)
	var processes sync.WaitGroup
	errs := make([]error, 2)
	for p := range errs {
		directory := home
		if w.sdk.processes == 1 {
			directory = fmt.Sprintf("%s-%d", home, p)
		}
		processes.Go(func() {
			defer recovered(&errs[p])
			w.work(l, directory, rand.New(rand.NewPCG(seed, uint64(p))))
		})
	}
	processes.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	after, err := w.server.Uses("scans")
	must(err)
	return l.check(after - before)
}

// work is what one process does, with those that are started after it was killed. At the
// end all is sent.
func (w *world) work(l *ledger, directory string, r *rand.Rand) {
	d := w.opened(directory)
	for kills := 0; r.IntN(12) > 0; {
		count := uint64(1 + r.IntN(countMax))
		question := object{"op": "add", "module": "QR", "count": count}
		if r.IntN(3) == 0 {
			question, count = object{"op": "send"}, 0
		}
		if kills == killsMax || r.IntN(killOnceIn) > 0 {
			_, code := d.try(question["op"].(string), "module", "QR", "count", count)
			if count > 0 {
				l.enter(count, code == "")
			}
			continue
		}
		kills++
		killed := time.AfterFunc(time.Duration(r.IntN(4000))*time.Microsecond, d.kill)
		answer, err := d.ask(question)
		if !killed.Stop() || err == nil {
			d.kill()
		}
		d.wait()
		if err != nil && !errors.Is(err, io.EOF) {
			fail("%v", err)
		}
		if count > 0 {
			l.enter(count, err == nil && answer["error"] == nil)
		}
		d = w.opened(directory)
	}
	for range 20 {
		if _, code := d.try("send"); code == "" {
			d.rest()
			return
		}
	}
	fail("usage does not go out")
}

// opened is a process with a grant.
func (w *world) opened(directory string) *device {
	d := w.device(directory)
	d.do("open")
	for range 20 {
		if d.valid() {
			return d
		}
		d.try("checkIn")
	}
	fail("there is no grant to be had")
	return nil
}

// recovered turns a failure into an error.
func recovered(err *error) {
	switch v := recover().(type) {
	case nil:
	case failure:
		*err = v.error
	case cannot:
		*err = v
	default:
		panic(v)
	}
}
