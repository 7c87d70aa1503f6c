package engine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

func (b *bed) seatList(p *catalog.Project, item, from uint32) protocol.Answer {
	return b.device(p).send(protocol.Request{Kind: protocol.KindSeats, Item: item, From: from})
}

func TestSeatListShowsTheItemsInForce(t *testing.T) { // [TOOL-2]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "server", "Quota", "3"},
		[]string{"Product", "DCV", "Start", "2027-06-01"})
	b.device(p).mustCheckIn()
	got := b.seatList(p, 0, 0).Seats.Items
	if len(got) != 1 || got[0].Name != "1/i1" || got[0].Used != 1 || got[0].Free != 2 {
		t.Errorf("got %+v, want only 1/i1, with 1 used and 2 free seats", got)
	}

	b.editProject(p, catalog.ProjectEdit{Password: new("another")})
	equal(t, "the code for an old license key", b.seatList(p, 0, 0).Code, protocol.WrongPassword)
}

func TestSeatKeptForAWaiterIsNotListedAsFree(t *testing.T) { // [TOOL-2] [WAIT-1]
	b := newBed(t)
	p, holders := b.fullItem(serverSeats, 1)
	b.device(p).queue(want("DBR"))
	holders[0].release()
	got := b.seatList(p, 0, 0).Seats.Items[0]
	if got.Used != 0 || got.Free != 0 || got.Waiting != 1 {
		t.Errorf("got %+v, want no used and no free seat, and 1 waiter", got)
	}
}

func TestSeatListNamesHoldersOnlyWhereAllowed(t *testing.T) { // [TOOL-2]
	b := newBed(t)
	p := b.imported("1", serverSeats)
	b.wantLabels(p, true)
	b.device(p).name("anna")
	b.device(b.second(p)).mustCheckIn()
	equal(t, "the holders by default", len(b.seatList(p, 1, 0).Seats.Holders), 0)

	b.editProject(p, catalog.ProjectEdit{ShowHolders: new(true)})
	if got := b.seatList(p, 1, 0).Seats.Holders; len(got) != 1 || got[0].Label != "anna" {
		t.Errorf("got %+v, want only anna, who is in this project", got)
	}
}

func TestSeatListComesInPages(t *testing.T) { // [TOOL-2]
	const count = protocol.SeatsMax + 1
	b := newBed(t)
	p := b.imported("1", slices.Repeat([][]string{{"ChargeWay", "server", "Quota", "1000"}}, count)...)
	b.editProject(p, catalog.ProjectEdit{ShowHolders: new(true)})
	for range count {
		b.device(p).granted(want("DBR"))
	}
	for item, name := range []string{"items", "holders"} {
		first := b.seatList(p, uint32(item), 0).Seats
		rest := b.seatList(p, uint32(item), first.Next).Seats
		equal(t, name+" on the first page", len(first.Items)+len(first.Holders), protocol.SeatsMax)
		equal(t, name+" on the second page", len(rest.Items)+len(rest.Holders), 1)
		equal(t, "the page after the "+name, rest.Next, 0)
	}
}

func TestSeatListHasTheModulesOfAPool(t *testing.T) { // [TOOL-2] [MOD-3]
	b := newBed(t)
	p := b.imported("1", tokenPool())
	b.editProject(p, catalog.ProjectEdit{ShowHolders: new(true)})
	d := b.device(p)
	d.start(wantModules())
	d.start(wantModules("FEA"))
	items, holders := overTheWire(t, b.seatList(p, 0, 0)).Items, overTheWire(t, b.seatList(p, 1, 0)).Holders
	equal(t, "the modules", fmt.Sprint(items[0].Modules), "[{none 2 2} {CFD 8 0} {FEA 5 5}]")
	equal(t, "the holder's tokens and modules", fmt.Sprint(holders[0].Seats, holders[0].Modules), fmt.Sprint(7, 0b101))
}

func TestListOfTheLargestPoolsFitsARecord(t *testing.T) { // [TOOL-2]
	var costs []string
	for n := range license.ListMax {
		costs = append(costs, fmt.Sprintf("%032d=1000", n))
	}
	b := newBed(t)
	pool := tokenPool("Tokens", strings.Join(costs, ", "), "Description", strings.Repeat("𝒜", 200))
	p := b.imported("1", slices.Repeat([][]string{pool}, protocol.SeatsMax)...)
	a := b.seatList(p, 0, 0)
	if size := len(protocol.AppendAnswer(nil, &a)); size > protocol.MaxRecord/2 || overTheWire(t, a).Next == 0 {
		t.Errorf("the first page has %d bytes and %d items", size, len(a.Seats.Items))
	}
}

func overTheWire(t *testing.T, sent protocol.Answer) *protocol.SeatList {
	t.Helper()
	var got protocol.Answer
	if _, err := protocol.DecodeAnswer(protocol.AppendAnswer(nil, &sent), &got); err != nil {
		t.Fatal(err)
	}
	return got.Seats
}

func TestSeatListsAreLimitedPerSecond(t *testing.T) { // [TOOL-2]
	b := newBed(t)
	p := b.imported("1", serverSeats)
	for range seatListsMax {
		equal(t, "an answer within the limit", b.seatList(p, 0, 0).Kind, protocol.KindSeatList)
	}
	equal(t, "the answer beyond the limit", b.seatList(p, 0, 0).Kind, protocol.KindBusy)
	b.tick(time.Second)
	equal(t, "the answer a second later", b.seatList(p, 0, 0).Kind, protocol.KindSeatList)
}
