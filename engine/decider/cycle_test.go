package decider

import (
	"crypto/ed25519"
	"errors"
	"net/netip"
	"testing"
	"time"

	"muster/engine"
	"muster/engine/table"
	"muster/license"
	"muster/protocol"
)

// nowhere is a journal that keeps nothing.
type nowhere struct {
	buffer []byte
	index  uint64
}

func (n *nowhere) Buffer() []byte { return n.buffer[:0] }

func (n *nowhere) Append(uint8, uint64, int64, []byte) (uint64, error) {
	n.index++
	return n.index, nil
}

// copies counts the pages of a checkpoint.
type copies struct {
	pages [64]table.Page
	ids   [64]table.PageID
	n     int
}

func (c *copies) Whole() bool                                  { return false }
func (c *copies) Begin(engine.CheckpointStart)                 {}
func (c *copies) Buffer() ([]table.Page, []table.PageID, bool) { return c.pages[:], c.ids[:], true }
func (c *copies) Write(n int)                                  { c.n += n }
func (c *copies) Finish(done func(error))                      { done(nil) }

func startedCore(t *testing.T) *engine.Core {
	t.Helper()
	core := engine.New(engine.Config{
		Server:  license.ServerIdentity{Mode: license.BindKey, SigningKey: make(ed25519.PublicKey, ed25519.PublicKeySize)},
		Trusted: &license.KeyRing{}, Alloc: func(bytes int) []byte { return make([]byte, bytes) },
	})
	if err := core.Start(0); err != nil {
		t.Fatal(err)
	}
	return core
}

// A checkpoint with many pages takes its time, and is not held up by a clock that
// goes back.
func TestCheckpointTakesItsTime(t *testing.T) {
	const pages = 1000
	began := time.Date(2026, 11, 28, 12, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		later time.Duration
		most  int
	}{
		"at once":           {0, 64 * 2},
		"a third later":     {checkpointSpread / 3, pages/3 + 64*2},
		"at the end":        {checkpointSpread, 2 * pages},
		"the clock is back": {-time.Hour, 2 * pages},
	} {
		now := began
		journal, written := &nowhere{buffer: make([]byte, 0, 1<<20)}, &copies{}
		core := startedCore(t)
		y := NewCycle(CycleConfig{Core: core, Journal: journal, Checkpoint: written, Now: func() int64 { return now.UnixNano() }})
		for p := range uint32(pages) { // each project has records of its own
			y.begin()
			core.Deny(p+1, protocol.NoSuchProject, netip.Addr{}, protocol.UUID{})
			y.commit()
		}
		y.beginCheckpoint()
		now = now.Add(test.later)
		for range 200 {
			if err := y.Run(nil); err != nil {
				t.Fatal(err)
			}
		}
		y.Close()
		t.Logf("%s: %d pages", name, written.n)
		if done := y.Stats.Passes.Load() == 1; written.n > test.most || done != (test.most > pages) {
			t.Errorf("%s: %d pages are copied, want at most %d; the pass is through: %v", name, written.n, test.most, done)
		}
	}
}

// faulty is a disk that takes no checkpoint.
type faulty struct{ copies }

func (f *faulty) Finish(done func(error)) { done(errors.New("the disk is full")) }

// While files are gone, a checkpoint of everything is asked for each second. One that fails is not written again at once.
func TestRenewPausesAfterAFault(t *testing.T) {
	now := time.Date(2026, 11, 28, 12, 0, 0, 0, time.UTC)
	y := NewCycle(CycleConfig{
		Core: startedCore(t), Journal: &nowhere{buffer: make([]byte, 0, 1<<20)}, Checkpoint: &faulty{}, Now: func() int64 { return now.UnixNano() },
	})
	defer y.Close()
	for range 5 {
		for range 10 {
			y.Renew()
			if err := y.Run(nil); err != nil {
				t.Fatal(err)
			}
		}
		now = now.Add(time.Second)
	}
	if n := y.Stats.Begun.Load(); n != 1 {
		t.Errorf("%d checkpoints were begun within %v", n, passRetry/2)
	}
}
