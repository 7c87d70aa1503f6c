package engine

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

func tokenPool(more ...string) []string {
	terms := []string{"ChargeWay", "concurrent-instance", "Quota", "20", "Tokens", "none=2, CFD=8, FEA=5"}
	for i := 0; i < len(more); i += 2 {
		if at := slices.Index(terms, more[i]); at >= 0 {
			terms[at+1] = more[i+1]
		} else {
			terms = append(terms, more[i], more[i+1])
		}
	}
	return terms
}

func wantModules(modules ...string) *protocol.CheckIn {
	in := wantWith(protocol.TermReasons | protocol.TermExtended)
	for _, m := range modules {
		in.Modules = append(in.Modules, []byte(m))
	}
	return in
}

// start runs another application of a device, with a grant.
func (d *unit) start(in *protocol.CheckIn) (*unit, *license.Grant) {
	d.b.t.Helper()
	other := d.in(d.p)
	return other, other.grantOf(other.granted(in))
}

// wantTokens compares the tokens of item 1, in all and by module.
func (b *bed) wantTokens(want string) {
	b.t.Helper()
	b.tick(0)
	equal(b.t, "the tokens", fmt.Sprint(b.held(1), " ", b.core.Catalog().HeldTokens(b.item(1))), want)
}

func TestDeviceCostsTheSumOfItsModules(t *testing.T) { // [MOD-3]
	b := newBed(t)
	d := b.device(b.imported("1", tokenPool()))
	d.start(wantModules())
	cfd, g := d.start(wantModules("CFD"))
	d.start(wantModules("CFD"))
	d.start(wantModules("FEA"))
	if g.Instances != 8 || len(g.Modules) != 1 || g.Modules[0].Name != "CFD" || cfd.item != g.Item {
		t.Errorf("got the grant %+v and the item %d, want CFD alone for 8 tokens", g, cfd.item)
	}
	b.wantTokens("15 map[CFD:8 FEA:5 none:2]")
	b.device(d.p).refused(wantModules("CFD"), protocol.LimitExceeded)
	b.device(d.p).refused(wantModules("CFD", "FEA"), protocol.NothingFits)
	b.device(d.p).refused(wantModules("CAM"), protocol.NothingFits)

	cfd.report(1)
	cfd.release()
	b.wantTokens("7 map[CFD:0 FEA:5 none:2]")
	b.recover()
	b.wantTokens("7 map[CFD:0 FEA:5 none:2]")
	b.device(d.p).granted(wantModules("CFD"))
}

func TestHoldsSurviveACheckpoint(t *testing.T) {
	b := newBed(t)
	d := b.device(b.imported("1", tokenPool()))
	d.start(wantModules("CFD"))
	b.beginCheckpoint()
	fea, _ := d.start(wantModules("FEA")) // in the checkpoint's page, and in the journal behind it
	for !b.checkpointStep(100) {
	}
	b.device(d.p).granted(wantModules())
	b.recover()
	b.wantTokens("15 map[CFD:8 FEA:5 none:2]")
	fea.release()
	b.wantTokens("10 map[CFD:8 FEA:0 none:2]")
}

func TestTokensOfAKilledProgramReturnWithItsGrant(t *testing.T) { // [MOD-3]
	b := newBed(t)
	d := b.device(b.imported("1", tokenPool()))
	base, _ := d.start(wantModules())
	_, killed := d.start(wantModules("CFD"))
	b.tick(protocol.SlotSeconds * time.Second)
	base.granted(wantModules())
	b.tick(time.Unix(killed.ActiveUntil-1, 0).Sub(b.now))
	b.wantTokens("10 map[CFD:8 FEA:0 none:2]")
	b.tick(time.Second)
	b.wantTokens("2 map[CFD:0 FEA:0 none:2]")
}

func TestEachModuleIsBorrowedByItself(t *testing.T) { // [MOD-3] [BORROW-1] [DEV-6]
	b := newBed(t)
	d := b.device(b.imported("1", tokenPool("Borrow", "14d", "FreeCap", "1")))
	fea, lent := d.start(b.borrowing(wantModules("FEA"), 48*time.Hour))
	_, short := d.start(wantModules("CFD"))
	if lent.Flags&license.GrantBorrowed == 0 || short.Flags&license.GrantBorrowed != 0 || short.ActiveUntil > b.now.Unix()+360 {
		t.Errorf("got %+v and %+v, want only the first one borrowed", lent, short)
	}
	b.tick(time.Hour)
	b.wantTokens("5 map[CFD:0 FEA:5 none:0]")

	cfd, _ := d.start(b.borrowing(wantModules("CFD"), 24*time.Hour))
	equal(t, "the flags of a return within FreeCap", fea.release().Flags, 0)
	equal(t, "the end of the loan", int64(b.core.loanOf(&d.uuid, 1).borrowed), b.now.Add(24*time.Hour).Unix())
	equal(t, "the flags of a return beyond FreeCap", cfd.release().Flags, protocol.SeatKept)
	b.wantTokens("8 map[CFD:8 FEA:0 none:0]")
}

func TestFreedModulesEndAtTheirNextContact(t *testing.T) { // [SEAT-2]
	b := newBed(t)
	d := b.device(b.imported("1", tokenPool("Borrow", "14d")))
	base, _ := d.start(wantModules())
	cfd, g := d.start(b.borrowing(wantModules("CFD"), 48*time.Hour))
	b.edit(func(c *Core) error { return c.FreeSeat(d.uuid, 1) })
	b.wantTokens("0 map[CFD:0 FEA:0 none:0]")

	base.granted(wantModules())
	b.wantTokens("2 map[CFD:0 FEA:0 none:2]")
	a := cfd.send(cfd.reportRequest(1))
	if a.Code != protocol.SeatFreed || a.Item != g.Item {
		t.Errorf("a report got %v for item %d, want 160 for %d", a.Code, a.Item, g.Item)
	}
	ended := base.checkIn(wantModules("CAM")).Ended
	if !slices.Equal(ended, []protocol.EndedGrant{{Item: g.Item, Revision: protocol.EveryRevision}}) {
		t.Errorf("a refusal ends %v, want the grant for CFD", ended)
	}
}

func TestFreeingStaysCountedWhileAModuleIsLeftBehind(t *testing.T) { // [DEV-4]
	b := newBed(t)
	d := b.device(b.imported("1", tokenPool()))
	base, _ := d.start(wantModules())
	d.start(wantModules("CFD"))
	b.edit(func(c *Core) error { return c.FreeSeat(d.uuid, 1) })
	base.granted(wantModules())
	freed, _ := b.core.FreedSeats(b.item(1))
	equal(t, "the seats that were freed early", freed, 1)
}

func TestRevisedCostAppliesFromTheRenewal(t *testing.T) { // [MOD-3] [SOLD-4]
	b := newBed(t)
	d := b.device(b.imported("1", tokenPool()))
	cfd, _ := d.start(wantModules("CFD"))
	fea, g := d.start(wantModules("FEA"))
	b.revise(tokenPool("Tokens", "none=2, CFD=6"))
	b.wantTokens("13 map[CFD:8 FEA:5 none:0]")
	equal(t, "the cost", cfd.grantOf(cfd.granted(wantModules("CFD"))).Instances, 6)
	b.wantTokens("11 map[CFD:6 FEA:5 none:0]")
	if a := fea.checkIn(wantModules("FEA")); !slices.Contains(a.Ended, protocol.EndedGrant{Item: g.Item, Revision: 2}) {
		t.Errorf("a removed module got %v, which ends %v", a.Code, a.Ended)
	}
}

func TestWaiterKeepsItsPlaceWhileItsBaseIsRenewed(t *testing.T) { // [WAIT-1] [MOD-3]
	b := newBed(t)
	d := b.device(b.imported("1", tokenPool("Quota", "14")))
	holder, _ := b.device(d.p).start(wantModules("CFD"))
	base, _ := d.start(wantModules())
	waits, cfd := wantModules("CFD"), d.in(d.p)
	waits.Wait = 600
	equal(t, "the position", cfd.checkIn(waits).QueuePosition, 1)
	base.granted(wantModules())
	b.device(d.p).refused(wantModules(), protocol.LimitExceeded) // the 4 free tokens are kept
	if w := b.core.Waiters(1, 10); len(w) != 1 || w[0].Module != "CFD" || w[0].Seats != 8 {
		t.Errorf("got the waiters %+v, want one for the 8 tokens of CFD", w)
	}
	holder.release()
	cfd.granted(waits)
	equal(t, "the queue", b.core.QueueLength(1), 0)
	b.wantTokens("10 map[CFD:8 FEA:0 none:2]")
}

func TestServedWaiterKeepsItsTurnForFurtherModules(t *testing.T) { // [WAIT-1] [MOD-3]
	b := newBed(t)
	p := b.imported("1", tokenPool("Quota", "15"))
	holder, first, second := b.device(p), b.device(p), b.device(p)
	holder.granted(wantModules("CFD"))
	waits := wantModules("CFD")
	waits.Wait = 600
	first.checkIn(waits)
	second.checkIn(waits)
	holder.release()
	first.granted(waits)
	first.start(wantModules())

	b.tick(placeSeconds * time.Second / 2)
	second.checkIn(waits)
	b.tick(placeSeconds * time.Second / 2)
	first.in(p).refused(wantModules("FEA"), protocol.LimitExceeded) // its turn is over, and the 5 tokens are kept
}

func TestBaseWith64AddOns(t *testing.T) { // [MOD-2]
	b := newBed(t)
	items := [][]string{{"ChargeWay", "server", "Modules", "none"}}
	for n := range 64 {
		items = append(items, []string{"ChargeWay", "server", "Modules", fmt.Sprint("M", n), "DependsOn", "i1"})
	}
	d := b.device(b.imported("1", items...))
	d.granted(wantModules())
	for n := range 64 {
		d.granted(wantModules(fmt.Sprint("M", n)))
	}
}

func TestCapCountsTokens(t *testing.T) { // [PRJ-7] [MOD-3]
	b := newBed(t)
	p := b.imported("1", tokenPool())
	p = b.editProject(p, catalog.ProjectEdit{Shares: []catalog.Share{{Item: 1, Cap: new(uint64(10))}}})
	d := b.device(p)
	d.start(wantModules("CFD"))
	if a := b.device(p).checkIn(wantModules("FEA")); a.Code != protocol.LimitExceeded || a.Reason.Cause != protocol.CauseCap {
		t.Errorf("got %v for the cause %v, want 120 for the cap", a.Code, a.Reason.Cause)
	}
	d.start(wantModules())
}

func TestMostTokensOfEachModule(t *testing.T) { // [STAT-1] [MOD-3]
	b := newBed(t)
	d := b.device(b.imported("1", tokenPool("Borrow", "14d")))
	d.start(b.borrowing(wantModules("FEA"), 24*time.Hour))
	first, _ := d.start(wantModules("CFD"))
	first.release()
	b.device(d.p).granted(wantModules("CFD"))
	b.device(d.p).granted(wantModules("FEA"))
	today := b.core.day()
	b.tick(13 * time.Hour)
	got := map[string][]uint64{}
	for _, line := range b.core.Series(Scope{Item: 1}, Tokens, Day, today, today+1) {
		got[b.core.Catalog().Modules[line.Module]] = line.Values
	}
	equal(t, "the peaks of two days", fmt.Sprint(got), "map[CFD:[8 0] FEA:[10 5]]")
}

func TestHoldsFollowAClockThatIsSetBack(t *testing.T) {
	b := newBed(t)
	d := b.device(b.imported("1", tokenPool()))
	b.tick(30 * 24 * time.Hour)
	base, _ := d.start(wantModules())
	d.start(wantModules("CFD"))
	b.now = start
	b.edit(func(c *Core) error { return c.SetBack(start.UnixNano()) })
	for range 21 {
		b.tick(protocol.SlotSeconds * time.Second)
		base.granted(wantModules())
	}
	b.wantTokens("2 map[CFD:0 FEA:0 none:2]")
}

func TestHoldsOfAClientAreBounded(t *testing.T) {
	b := newBed(t)
	d := b.device(b.imported("1", []string{
		"ChargeWay", "concurrent-instance", "Quota", "1000", "OveruseBudget", "0", "Borrow", "14d",
	}))
	borrow := func(n int) protocol.Answer { // fewer and fewer, for longer and longer
		return d.checkIn(b.borrowing(wantInstances(uint32(1000-n)), time.Hour+time.Duration(n)*time.Second))
	}
	for n := range HoldsMax {
		equal(t, "the answer", borrow(n).Kind, protocol.KindGranted)
	}
	equal(t, "the answer beyond the bound", borrow(HoldsMax).Kind, protocol.KindBusy)
}

func TestPoolsWaitForAllNodes(t *testing.T) { // [HA-13]
	b := newBed(t)
	b.core.Agree(catalog.OldestLevel, 0)
	for term, item := range map[string][]string{
		"Tokens": tokenPool(), "Undated": {"UpdatesUntil", "2026-12-31", "Undated", "refused"},
	} {
		b.wantRefusal("does not know the term "+term+" of license 1", func(c *Core) error {
			_, err := importText(c, b.sign(b.licenseOf("1", item)), catalog.ImportTarget{})
			return err
		})
	}
	d := b.device(b.imported("1", []string{"ChargeWay", "concurrent-instance", "Quota", "20", "OveruseBudget", "0"}))
	d.granted(wantInstances(20))
	equal(t, "the rows that an older node can't read", b.core.holdTable.Rows(), 0)

	b.core.Agree(catalog.LevelHolds, 0)
	d.start(wantInstances(1))
	equal(t, "the instances of a seat from before the upgrade", b.held(1), 20)
}

func TestPartialProbeNeedsNoModuleOrDay(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", tokenPool("Tokens", "CFD=8", "UpdatesUntil", "2026-12-31", "Undated", "refused"))
	a := b.device(p).send(protocol.Request{Kind: protocol.KindProbe, CheckIn: &protocol.CheckIn{Partial: true}})
	equal(t, "the verdict", a.Code, protocol.OK)
}

func TestPoolHasNoDeviceLicenses(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", tokenPool("Borrow", "14d"))
	b.wantRefusal("token pool", func(c *Core) error {
		code := license.DeviceCode{Client: license.UUID{1}, Machine: 0x0001_0001_0001_0001}
		_, err := c.IssueDeviceLicense(DeviceLicense{Code: code, Project: p.Ordinal, Item: 1})
		return err
	})
}

func TestExpiredBaseIsTheCauseForAProgramWithoutModules(t *testing.T) { // [MOD-1] [ERR-1]
	b := newBed(t)
	floating := []string{"ChargeWay", "concurrent-device", "OveruseBudget", "0"}
	p := b.imported("1", append([]string{"Modules", "none", "Expiry", "2026-02-01"}, floating...),
		append([]string{"Modules", "CFD", "DependsOn", "i1"}, floating...))
	b.device(p).refused(wantModules(), protocol.Expired)
	b.device(p).refused(wantModules("CFD"), protocol.RequirementMissing)
}
