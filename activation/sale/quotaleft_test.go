package sale

import (
	"maps"
	"testing"

	"muster/activation/signer"
	"muster/license"
	"muster/license/ledger"
)

const hostedSince = 1798761600 // 1 January 2027

var host = servers{serverC}

// hostedFor2027 is a hosted license. Its items count 1,000 scans unless they name other terms.
func hostedFor2027(items ...signer.Terms) *Record {
	e := &Record{State: Active, MovesMax: 5, Hosting: &HostState{}}
	e.License, e.Organization = "L1", "7"
	for _, own := range items {
		item := signer.Terms{
			"Product": "DBR", "ChargeWay": "scan", "Quota": "1000", "Start": "2027-01-01", "Expiry": "2027-12-31",
		}
		maps.Copy(item, own)
		e.Items = append(e.Items, item)
	}
	return e
}

// leave is a move, so many days after the start.
func leave(t *testing.T, e *Record, from servers, days int64, counted map[string]uint64) {
	t.Helper()
	e.Moves++
	if err := e.Leave(from, counted, hostedSince+days*day); err != nil {
		t.Fatal(err)
	}
}

// wantServed checks the quotas and times in the file for a server, so many days after the start.
func wantServed(t *testing.T, what string, e *Record, server license.UUID, days int64, want string) {
	t.Helper()
	file, err := e.ForHost(server, hostedSince+days*day)
	if got := termsOf(file.Items, "Quota", "Start", "Expiry"); err != nil || got != want {
		t.Errorf("%s: got %q, %v; want %q", what, got, err, want)
	}
}

// [HOST-7]
func TestLicenseMovesWithTheQuotaThatIsLeft(t *testing.T) {
	e := hostedFor2027(signer.Terms{"ItemId": "scans"})
	for _, c := range []struct {
		rule    string
		from    servers
		counted uint64
		to      license.UUID
		want    string
	}{
		{"a server gets what the host has left", host, 300, serverA, "700"},
		{"the host still has its own count", servers{serverA, serverB}, 200, serverC, "800"},
		{"a newer count replaces the former one", host, 350, serverA, "650"},
		{"each node of a cluster has the cluster's count", host, 350, serverB, "650"},
		{"a server that was restored gains nothing", servers{serverA}, 50, serverC, "800"},
		{"use above the quota leaves nothing", host, 1050, serverA, "0"},
	} {
		leave(t, e, c.from, 0, map[string]uint64{"scans": c.counted})
		wantServed(t, c.rule, e, c.to, 0, "scans "+c.want+" 2027-01-01 2027-12-31")
	}
}

func TestSeatsMoveInFull(t *testing.T) {
	e := hostedFor2027(signer.Terms{"ItemId": "seats", "ChargeWay": "device-monthly"})
	leave(t, e, host, 0, map[string]uint64{"seats": 300})
	wantServed(t, "after the move", e, serverA, 0, "seats 1000 2027-01-01 2027-12-31")
}

// [HOST-7] [PER-1]
func TestMonthlyQuotaIsLoweredOnlyForTheMonthOfTheMove(t *testing.T) {
	e := hostedFor2027(signer.Terms{"ItemId": "scans", "Every": "month"})
	const fromFebruary = "scans 1000 2027-02-01 2027-12-31, "
	leave(t, e, host, 10, map[string]uint64{"scans": 300})
	wantServed(t, "a move", e, serverA, 10, fromFebruary+"scans-rest-1 700 2027-01-01 2027-01-31")
	leave(t, e, servers{serverA}, 20, map[string]uint64{"scans-rest-1": 200})
	wantServed(t, "the move back", e, serverC, 20, fromFebruary+"scans-rest-2 500 2027-01-01 2027-01-31")
	wantServed(t, "in February", e, serverC, 31, "scans 1000 2027-01-01 2027-12-31")
	leave(t, e, host, 350, map[string]uint64{"scans": 100})
	wantServed(t, "a move in the last month", e, serverA, 350, "scans-rest-3 900 2027-01-01 2027-12-31")
}

func TestMonthlyItemThatAnotherOneNeedsStaysWhole(t *testing.T) {
	e := hostedFor2027(signer.Terms{"ItemId": "a", "Every": "month"}, signer.Terms{"ItemId": "b", "DependsOn": "a"})
	leave(t, e, host, 10, map[string]uint64{"a": 300, "b": 100})
	wantServed(t, "after the move", e, serverA, 10, "a 1000 2027-01-01 2027-12-31, b 900 2027-01-01 2027-12-31")
}

func TestItemsWithLongSimilarIDsMakeAValidFileAfterAMove(t *testing.T) {
	const north, south = "monthly-scans-of-the-plant-north", "monthly-scans-of-the-plant-south"
	e := hostedFor2027(signer.Terms{"ItemId": north, "Every": "month"}, signer.Terms{"ItemId": south, "Every": "month"})
	leave(t, e, host, 0, map[string]uint64{north: 1, south: 2})
	file, err := e.ForHost(serverA, hostedSince)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := file.Draft(hostedSince); err != nil || len(file.Items) != 4 {
		t.Errorf("got the items %s, %v; want four valid ones", termsOf(file.Items), err)
	}
}

func TestLicenseCountsSeatsUsesOrBoth(t *testing.T) {
	scans, seats := signer.Terms{}, signer.Terms{"ChargeWay": "server"}
	for want, e := range map[string]*Record{
		"true uses": hostedFor2027(scans), "false seats": hostedFor2027(seats), "true": hostedFor2027(scans, seats),
	} {
		if got := spaced(e.HasUses(), e.Counts()); got != want {
			t.Errorf("%s: HasUses and Counts are %q, want %q", termsOf(e.Items, "ChargeWay"), got, want)
		}
	}
}

func TestStatementCountsForItsLicenseAndPeriod(t *testing.T) {
	e := hostedFor2027(signer.Terms{"ItemId": "pack"}, signer.Terms{"ItemId": "monthly", "Every": "month"})
	statement := &ledger.Statement{Made: hostedSince + 10*day}
	for name, uses := range map[string]uint64{"L1/pack": 300, "L1/monthly": 20, "L2/pack": 999} {
		it := ledger.Item{Name: name, ChargeWay: license.Scan}
		it.Totals.Uses = uses
		statement.Items = append(statement.Items, it)
	}
	for days, want := range map[int64]map[string]uint64{30: {"pack": 300, "monthly": 20}, 31: {"pack": 300}} {
		if got, err := e.UsesIn(statement, hostedSince+days*day); err != nil || !maps.Equal(got, want) {
			t.Errorf("after %d days: got %v, %v; want %v", days, got, err, want)
		}
	}
}

// [HOST-7]
func TestMovesToAHost(t *testing.T) {
	for _, c := range []struct {
		name       string
		change     func(*Record)
		byCustomer bool
		want       string
	}{
		{"back to the host", func(*Record) {}, true, ""},
		{"while it is hosted", func(e *Record) { e.Hosting.Moved = false }, false, "is hosted already"},
		{"after a refund", func(e *Record) { e.State = Revoked }, false, "is revoked"},
		{"the first one, by the customer", func(e *Record) { e.Hosting = nil }, true, "ask your vendor to host it"},
		{"the first one, by the staff", func(e *Record) { e.Hosting = nil }, false, ""},
		{"before the activation", func(e *Record) { e.Servers = nil }, false, "is on no server"},
		{"after the last move", func(e *Record) { e.Moves = e.MovesMax }, false, "has no move left"},
	} {
		e := activated(serverA)
		e.Hosting = &HostState{Moved: true}
		c.change(e)
		wantRefusal(t, c.name, e.CheckMoveToHost(c.byCustomer), c.want)
	}
}
