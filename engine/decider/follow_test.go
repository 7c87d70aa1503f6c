package decider

import (
	"crypto/ed25519"
	"errors"
	"testing"

	"muster/engine"
	"muster/license"
	"muster/protocol"
)

// asking is a request that has no effect.
type asking struct {
	requests []engine.Decision
	answered bool
}

func newAsking() *asking {
	return &asking{requests: []engine.Decision{{Request: protocol.Request{Kind: protocol.KindReport, Stream: 7}}}}
}

func (a *asking) Decide(y *Cycle) { y.DecideRequests(a.requests) }
func (a *asking) Answer()         { a.answered = true }
func (a *asking) Refuse()         { Refuse(a.requests) }

// In a cluster an answer that needs no entry waits for one all the same: who was replaced
// as the leader must not answer with what it knew. On a single server it does not. [HA-1]
func TestAnswerWithoutEffectsIsConfirmed(t *testing.T) {
	for _, replicated := range []bool{false, true} {
		r := &records{}
		core := engine.New(engine.Config{
			Server:  license.ServerIdentity{Mode: license.BindKey, SigningKey: make(ed25519.PublicKey, ed25519.PublicKeySize)},
			Trusted: &license.KeyRing{}, Alloc: func(bytes int) []byte { return make([]byte, bytes) },
		})
		if err := core.Start(0); err != nil {
			t.Fatal(err)
		}
		y := NewCycle(CycleConfig{Core: core, Journal: r, Checkpoint: &copies{}, Now: func() int64 { return 1e18 }, Replicated: replicated})
		defer y.Close()
		if replicated {
			work := newAsking()
			if err := y.Run([]Work{work}); err != nil || work.requests[0].Answer().Code != protocol.NotServing {
				t.Errorf("a node that follows answers %+v, %v", work.requests[0].Answer(), err)
			}
			y.Lead()
		}
		work := newAsking()
		if err := y.Run([]Work{work}); err != nil || !work.answered || work.requests[0].Answer().Kind != protocol.KindNoStream {
			t.Fatalf("replicated %v: answered %v: %+v, %v", replicated, work.answered, work.requests[0].Answer(), err)
		}
		if got := len(r.entries); got != map[bool]int{true: 1}[replicated] || core.Index() != uint64(got) {
			t.Errorf("replicated %v: %d entries were written, the core is at %d", replicated, got, core.Index())
		}
		r.fail = errors.New("another node leads")
		work = newAsking()
		if err := y.Run([]Work{work}); (err != nil) != replicated || work.answered == replicated {
			t.Errorf("replicated %v: without the others it answers %v, %v", replicated, work.answered, err)
		}
	}
}
