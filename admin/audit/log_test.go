package audit

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"muster/admin/admintest"
	"muster/engine"
	"muster/internal/chain"
)

// bed is a log over a real core.
type bed struct {
	*admintest.Server
	*Log
	t *testing.T
}

func newBed(t *testing.T) *bed {
	ledger := admintest.New(t)
	return &bed{ledger, New(ledger), t}
}

func (b *bed) record(before, after any) {
	b.t.Helper()
	err := b.Do(b.t.Context(), func(c *engine.Core) error {
		return b.Record(c, "local", "thing.edit", "thing", before, after)
	})
	if err != nil {
		b.t.Fatal(err)
	}
}

// changes records n changes of a number, which counts up from first.
func (b *bed) changes(first, n int) {
	b.t.Helper()
	for i := first; i < first+n; i++ {
		b.record(map[string]int{"n": i}, map[string]int{"n": i + 1})
	}
}

func (b *bed) export() []byte {
	b.t.Helper()
	parts, err := b.Export(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	return bytes.Join(parts, nil)
}

func (b *bed) page(below, limit uint64) chain.Page {
	b.t.Helper()
	page, err := b.Page(b.t.Context(), below, limit)
	if err != nil {
		b.t.Fatal(err)
	}
	return page
}

// An entry holds the fields that changed, and there is none when none did.
func TestRecord(t *testing.T) { // [OPS-1]
	b := newBed(t)
	type view struct {
		Name string `json:"name"`
		Size int    `json:"size"`
	}
	for _, c := range []struct {
		before, after any
		want          string
	}{
		{nil, view{"a", 1}, ` {"name":"a","size":1}`},
		{view{"a", 1}, view{"b", 1}, `{"name":"a"} {"name":"b"}`},
		{view{"b", 1}, view{"b", 1}, ""},
		{view{"b", 1}, nil, `{"name":"b","size":1} `},
		{nil, map[string]any{"hook": map[string]string{"url": "u", "ca": strings.Repeat("x", 20_000)}},
			` {"hook":{"ca":{"longerThanKept":20002},"url":"u"}}`},
		{nil, map[string]string{"a": strings.Repeat("x", 8<<10), "b": strings.Repeat("x", 8<<10)},
			fmt.Sprintf(` {"longerThanKept":%d,"fields":2}`, 16<<10+len(`{"a":"","b":""}`))},
	} {
		was := b.page(0, 1)
		b.record(c.before, c.after)
		got, page := "", b.page(0, 1)
		if page.Head != was.Head {
			e := page.Entries[0]
			got = string(e.Before) + " " + string(e.After)
			if e.Who != "local" || e.What != "thing.edit" || e.Target != "thing" || !e.Time.Equal(b.Time) || e.Previous != was.Head {
				t.Errorf("entry %+v", e)
			}
		}
		if got != c.want {
			t.Errorf("%v to %v leaves %q, want %q", c.before, c.after, got, c.want)
		}
	}
}

// The chain is whole over the bounds of objects and after a restart, and pages give
// all of it.
func TestChain(t *testing.T) {
	b := newBed(t)
	b.changes(0, 2*perObject+1)
	b.Log = New(b.Server)
	if e, err := b.Entry(t.Context(), 1); err != nil || e == nil {
		t.Errorf("the first entry is not found after a restart: %v", err)
	}
	b.changes(2*perObject+1, perObject)
	const n = 3*perObject + 1
	v, err := chain.Verify(b.export())
	if err != nil || v.Entries != n || v.First != 1 || v.Last != n || v.Head != b.page(0, 1).Head {
		t.Errorf("%+v, %v", v, err)
	}
	wanted := uint64(n)
	for below := uint64(0); ; {
		page := b.page(below, 50)
		for _, e := range page.Entries {
			if e.Number != wanted {
				t.Fatalf("entry %d, want %d", e.Number, wanted)
			}
			wanted--
		}
		if below = page.Next; below == 0 {
			break
		}
	}
	if wanted != 0 {
		t.Errorf("the pages end before entry %d", wanted)
	}
}

// The oldest entries are dropped, and the others still verify as a chain.
func TestOldestGo(t *testing.T) {
	b := newBed(t)
	b.kept = 3
	b.changes(0, 4*perObject)
	v, err := chain.Verify(b.export())
	if err != nil || v.Entries != 3*perObject || v.First != perObject+1 {
		t.Errorf("%+v, %v", v, err)
	}
	if page := b.page(perObject+2, 10); len(page.Entries) != 1 || page.Next != 0 {
		t.Errorf("the oldest page: %d entries, next %d", len(page.Entries), page.Next)
	}
}

// In a cluster the nodes take turns: the chain goes on from what another one has written. [HA-7]
func TestNodesTakeTurns(t *testing.T) {
	b := newBed(t)
	one, other := b.Log, New(b.Server)
	for _, l := range []*Log{one, other, one} {
		l.Forget()
		b.Log = l
		b.changes(1, 3)
	}
	if _, err := chain.Verify(b.export()); err != nil {
		t.Error(err)
	}
	if p := b.page(0, 100); len(p.Entries) != 9 {
		t.Errorf("%d entries", len(p.Entries))
	}
}
