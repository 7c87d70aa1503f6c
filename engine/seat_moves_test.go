package engine

import (
	"slices"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

// in is the same client with the key of another project.
func (d *unit) in(p *catalog.Project) *unit { return &unit{b: d.b, p: p, uuid: d.uuid} }

func (b *bed) reserve(p *catalog.Project, seats uint64) {
	b.editProject(p, catalog.ProjectEdit{Shares: []catalog.Share{{Item: 1, Reserve: seats}}})
}

func (b *bed) wantHeld(byProject ...uint64) {
	b.t.Helper()
	var got []uint64
	for i := range byProject {
		got = append(got, b.core.shares.share(1, uint32(i+1)).held)
	}
	if !slices.Equal(got, byProject) {
		b.t.Fatalf("the projects hold %v seats, want %v", got, byProject)
	}
}

func TestSeatFollowsToAnotherProject(t *testing.T) { // [SEAT-6]
	for _, terms := range [][]string{nodeLocked, floatingSeats, serverSeats} {
		b := newBed(t)
		office, d := b.fullItem(terms, 4)
		lab := b.second(office)
		team := []*unit{d[0].in(lab), d[1].in(lab)}
		b.wantServed("++", team...)
		b.recover()
		b.wantHeld(2, 2)
		b.reserve(lab, 2)
		b.wantServed("++++-", append(team, d[2], d[3], b.device(lab))...)
		b.capAt(office, 0)
		b.wantServed("++-+", append(team, d[2], d[3].in(lab))...)
		b.wantHeld(1, 3)
		b.wantFreed(0)
	}
}

func TestSeatStaysWithoutRoom(t *testing.T) {
	b := newBed(t)
	office, d := b.fullItem(nodeLocked, 3)
	lab := b.second(office)
	b.reserve(office, 3)
	b.wantServed("+", d[0].in(lab))
	b.wantHeld(3, 0)

	b.reserve(office, 0)
	b.capAt(lab, 1)
	b.wantServed("++", d[0].in(lab), d[1].in(lab))
	b.wantHeld(2, 1)

	b.capAt(office, 0)
	in := want("DBR")
	in.Terms = protocol.TermReasons
	if got := d[1].in(lab).checkIn(in).Reason; got.Cause != protocol.CauseCap || got.Amount != 1 {
		t.Errorf("the refusal says %+v, want the cap of 1", got)
	}
}

func TestSurplusMovesIntoItsReserve(t *testing.T) {
	b := newBed(t)
	office, d := b.fullItem(nodeLocked, 4)
	lab := b.second(office)
	b.reserve(lab, 1)
	b.reviseQuota(nodeLocked, 2)
	b.wantServed("+--+", d[0].in(lab), d[1].in(lab), d[2], d[3])
}

func TestFreedSeatPassesNoCapThroughAnotherProject(t *testing.T) { // [SEAT-1] [CLI-9]
	b := newBed(t)
	office, d := b.fullItem(nodeLocked, 2)
	b.reviseQuota(nodeLocked, 5)
	lab := b.second(office)
	b.capAt(lab, 0)
	b.capAt(office, 1)
	b.freeSeatOf(d[1])
	b.wantServed("-+", d[1].in(lab), d[0])
	b.capAt(lab, 1)
	b.wantServed("++", d[1].in(lab), d[0])
	b.wantHeld(1, 1)
}

func TestLoanMovesWithItsSeat(t *testing.T) {
	b := newBed(t)
	office := b.imported("1", slices.Concat(floatingSeats, []string{"Borrow", "7d"}))
	d, in, end := b.device(office), want("DBR"), b.now.Add(2*aDay).Unix()
	in.Terms, in.BorrowUntil = protocol.TermExtended, uint64(end)
	d.checkIn(in)
	in.BorrowUntil = 0
	moved := d.in(b.second(office))
	if g := moved.grantOf(moved.checkIn(in)); g.Flags&license.GrantBorrowed == 0 || g.ActiveUntil != end {
		t.Errorf("the grant after the move is %+v, want the borrowed one", g)
	}
	b.tick(2*aDay - time.Second)
	b.wantHeld(0, 1)
	b.tick(time.Second)
	b.wantHeld(0, 0)
}
