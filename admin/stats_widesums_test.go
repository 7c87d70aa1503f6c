package admin

import (
	"net/netip"
	"reflect"
	"testing"
	"time"

	"muster/engine"
	"muster/protocol"
)

// The engine reads a wide scope in another way than a narrow one. The sums are the same.
func TestSumsOfManyProjects(t *testing.T) {
	const projects, rounds = 1500, 3
	b := newBed(t)
	first := engine.Hour.At(b.Time.Unix()) + 1
	for range rounds {
		_ = b.Do(t.Context(), func(c *engine.Core) error {
			for p := range uint32(projects) {
				c.Deny(p, protocol.LimitExceeded, netip.Addr{}, [16]byte{})
			}
			return nil
		})
		b.Time = b.Time.Add(4 * time.Hour)
	}
	got := b.Core.Series(engine.Scope{}, engine.Denials, engine.Hour, first, first+6)
	want := []engine.Series{{Code: protocol.LimitExceeded, Values: []uint64{0, 0, 0, projects, 0, 0, 0}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := answerOf[Totals](b, "totals").Denials[0].Total; got != projects*rounds {
		t.Errorf("got %d in all, want %d", got, projects*rounds)
	}
}
