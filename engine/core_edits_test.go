package engine

import (
	"slices"
	"testing"

	"muster/engine/catalog"
)

// A witness has no state, and reads the members of its cluster from the entries.
func TestObjectIsFoundInAnEntry(t *testing.T) {
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	d.mustCheckIn()
	key := catalog.ObjectKey{Kind: catalog.ObjectLabel, ID: 1}
	other := catalog.ObjectKey{Kind: catalog.ObjectLabel, ID: 2}
	b.batch(func() {
		b.core.PutObject(key, []byte("first"))
		b.core.Decide([]Decision{{Request: d.reportRequest(3), Project: d.p.Ordinal, Generation: d.p.Generation}})
		b.core.PutObject(key, []byte("last"))
		b.core.PutObject(other, []byte("other"))
	})
	body := b.journal[len(b.journal)-1].body
	if data, err := ObjectIn(body, key); string(data) != "last" || err != nil {
		t.Errorf("got %q and %v, want the last write", data, err)
	}
	for name, damaged := range damagedEntries(body) {
		if _, err := ObjectIn(damaged, key); err == nil {
			t.Errorf("an entry with %s was read", name)
		}
	}
}

// damagedEntries are damaged copies of an entry, by their fault.
func damagedEntries(body []byte) map[string][]byte {
	return map[string][]byte{"a cut effect": body[:len(body)-1], "an unknown effect": append(slices.Clone(body), 255)}
}
