package storage

import (
	"encoding/binary"
	"testing"

	"muster/engine"
)

// The sums are bounded, and an entry is covered wholly or not at all.
func TestReleasedUsesAreBounded(t *testing.T) {
	r := releasedUses{after: 10, through: 10}
	half := make([]engine.DayUses, releasedUsesMax/2)
	r.add(0, half)
	r.add(0, nil)
	r.add(0, half)
	if r.after != 10 || r.through != 13 || len(r.sums)*binary.Size(entryUses{}) > 16<<20 {
		t.Errorf("%d sums cover the entries after %d up to %d; want 16 MiB at most, after 10 up to 13",
			len(r.sums), r.after, r.through)
	}
	r.add(0, half[:2])
	if r.after != 11 || len(r.sums) != len(half)+2 {
		t.Errorf("%d sums cover the entries after %d; want %d, without entry 11", len(r.sums), r.after, len(half)+2)
	}
}
