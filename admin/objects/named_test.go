package objects

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"

	"muster/admin/admintest"
	"muster/engine"
	"muster/engine/catalog"
)

// sheep counts how often it is decoded.
type sheep pet

var decodings int

func (s sheep) ObjectName() string { return s.Name }

func (s *sheep) UnmarshalJSON(data []byte) error {
	decodings++
	return json.Unmarshal(data, (*pet)(s))
}

// watched notes the most decodings of one turn in the decider.
type watched struct {
	*admintest.Server
	most int
}

func (w *watched) Do(ctx context.Context, f func(*engine.Core) error) error {
	before := decodings
	defer func() { w.most = max(w.most, decodings-before) }()
	return w.Server.Do(ctx, f)
}

func TestOneOfMany(t *testing.T) { // [SOLD-5]
	const flock = 5 * indexStep
	w := &watched{Server: admintest.New(t)}
	k := NewKind[sheep](NewStore(w), catalog.ObjectShownKey)
	_ = w.Do(t.Context(), func(c *engine.Core) error {
		for id := range uint32(flock) {
			c.PutObject(k.key(id+1), fmt.Appendf(nil, `{"name":"%d"}`, id+1))
		}
		return nil
	})
	expect := func(id uint32, all int) {
		t.Helper()
		if o, err := Find(t.Context(), k, "400"); err != nil || o.ID != id {
			t.Fatalf("found %v, %v; want object %d", o, err, id)
		}
		if list, err := k.All(t.Context()); err != nil || len(list) != all {
			t.Fatalf("%d objects, %v; want %d", len(list), err, all)
		}
	}
	expect(400, flock)
	decodings = 0
	_ = EditOne(t.Context(), k, "400", func(c *engine.Core, o Object[sheep]) error {
		k.Remove(c, o.ID)
		return nil
	})
	expect(0, flock-1)
	_ = k.store.Edit(t.Context(), func(c *engine.Core) error {
		_, _ = k.View(c)
		return k.Put(c, flock+1, &sheep{"400"})
	}, k)
	expect(flock+1, flock)
	if w.most > indexStep || decodings > 5 {
		t.Errorf("a turn decoded %d objects, and two edits %d; want at most %d and 5", w.most, decodings, indexStep)
	}
}
