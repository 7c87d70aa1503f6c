package engine

import (
	"errors"
	"strings"
	"testing"

	"muster/engine/catalog"
)

func TestNewFunctionWaitsForAllNodes(t *testing.T) { // [HA-13]
	const next = catalog.OwnLevel + 1
	b := newBed(t)
	b.core.Agree(0, 0) // as in a backup of an old cluster
	equal(t, "the last release's function", b.core.RequireLevel(catalog.OldestLevel, "seats"), nil)
	err := b.core.RequireLevel(next, "pools")
	if !errors.Is(err, catalog.ErrConflict) || !strings.Contains(err.Error(), "does not know pools") {
		t.Errorf("got %v, want a conflict that names the function", err)
	}
	b.core.Agree(next, 0)
	equal(t, "after the upgrade", b.core.RequireLevel(next, "pools"), nil)
}

// A node stops at an unknown effect. So a new kind needs a new level, and a line here. [HA-13]
func TestEveryEffectHasItsLevel(t *testing.T) {
	lastKinds := map[catalog.Level]uint8{catalog.OldestLevel: effUseSetBack, catalog.LevelHolds: effHold}
	for kind := lastKinds[catalog.OwnLevel] + 1; kind != 0; kind++ {
		if newEffect(kind) != nil {
			t.Errorf("effect %d has no level: add one, and write the effect only after Core.RequireLevel", kind)
		}
	}
}

func TestFollowerChangesNothing(t *testing.T) { // [HA-1]
	b := newBed(t)
	_, d := b.fullItem(nodeLocked, 1)
	b.core.StopLeading()
	defer func() { equal[any](t, "the panic", recover(), ErrFollows) }()
	t.Errorf("a follower freed a seat, with the error %v", b.core.FreeSeat(d[0].uuid, 1))
}

func TestBatchWithoutEffectsIsNoEntry(t *testing.T) {
	b := newBed(t)
	b.imported("1", nil)
	b.tick(0)
	index := b.core.Index()
	b.tick(0)
	equal(t, "the index", b.core.Index(), index)

	b.core.StopLeading()
	if err := b.core.Replay(index+1, 0, nil); err != nil { // as a new leader writes it, without a time
		t.Fatal(err)
	}
	equal(t, "the time after an empty entry", b.core.Unix(), b.now.Unix())
}

func TestWholeCheckpointHasUnchangedDataToo(t *testing.T) {
	b := newBed(t)
	b.device(b.imported("1", nil)).mustCheckIn()
	first := b.beginCheckpoint()
	for !b.checkpointStep(100) {
	}
	pages := len(b.pages)
	clear(b.pages)
	whole := b.core.BeginCheckpoint(true)
	for !b.checkpointStep(100) {
	}
	equal(t, "the objects", len(whole.Objects), len(first.Objects))
	equal(t, "the pages", len(b.pages), pages)
}

func TestFollowerSeesSeatsEndAndPeriodsBegin(t *testing.T) { // [HA-1] [PER-1]
	b := newBed(t)
	p := b.imported("1", serverSeats, []string{"Product", "DCV", "Every", "month"})
	b.device(p).granted(want("DBR"))
	scanner := b.device(p)
	scanner.granted(want("DCV"))
	scanner.report(7)
	follower, known := b.fork(), len(b.journal)
	follower.core.StopLeading()
	b.tick(10 * aDay)
	scanner.report(2)
	for _, e := range b.journal[known:] {
		if err := follower.core.Replay(e.index, e.time, e.body); err != nil {
			t.Fatal(err)
		}
		follower.core.Publish()
	}
	equal(t, "the held seats", follower.held(1), 0)
	equal(t, "the uses of the month", follower.uses(2), 2)
}

func TestNodesNoteNoStarts(t *testing.T) { // [LEDG-3]
	b := newBed(t)
	b.imported("1", nil)
	b.tick(0)
	b.core.InEpoch(Epoch{})
	entries := len(b.journal)
	b.batch(func() { b.core.NoteStart(1) })
	equal(t, "the entries", len(b.journal), entries)
}
