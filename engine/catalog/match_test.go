package catalog

import (
	"net/netip"
	"testing"

	"muster/license"
	"muster/protocol"
)

var client = netip.MustParseAddr("10.1.2.3")

// request is the check-in of an application that asks for everything by name.
func request() *protocol.CheckIn {
	return &protocol.CheckIn{
		Product: []byte("P"), Version: 3, Edition: []byte("pro"), Deployment: []byte("browser"),
		Modules: [][]byte{[]byte("QR"), []byte("1D")}, Validation: []byte("shop.example.com"),
		Released: today / day,
	}
}

// permits returns the answer of the item L/a in the first project.
func (s *server) permits(in *protocol.CheckIn, from netip.Addr) (Stage, protocol.Code) {
	return s.Current().ProjectAt(1).Permits(s.item("L/a"), in, from, s.now)
}

func TestPermits(t *testing.T) { // [ERR-1], [EXH-3], [OWN-1]
	for terms, want := range map[string]struct {
		stage Stage
		code  protocol.Code
	}{
		"": {StageBorrow, protocol.OK},
		"Versions: 2, 3; Edition: pro; Deployment: browser; Modules: 1D, OCR, QR": {StageBorrow, protocol.OK},

		"Product: Q; Versions: 2":                         {StageProduct, protocol.ProductMismatch},
		"Versions: 2; Edition: lite":                      {StageVersion, protocol.VersionMismatch},
		"Edition: lite; Deployment: mobile":               {StageEdition, protocol.EditionMismatch},
		"Deployment: mobile; Modules: QR":                 {StageDeployment, protocol.DeploymentMismatch},
		"Modules: QR; UpdatesUntil: 2026-05-31":           {StageModules, protocol.NothingFits},
		"ChargeWay: domain; Domains: example.org":         {StageDomain, protocol.DomainMismatch},
		"UpdatesUntil: 2026-05-31; Networks: 10.9.0.0/16": {StageUpdates, protocol.UpdatesEnded},
		"UpdatesUntil: 2026-06-01":                        {StageBorrow, protocol.OK},
		"Networks: 10.9.0.0/16; Start: 2026-07-01":        {StageNetwork, protocol.Expired},
		"Networks: 10.1.0.0/16":                           {StageBorrow, protocol.OK},
		"Start: 2026-07-01; DependsOn: M/a":               {StageValidity, protocol.NotYetEffective},
		"Expiry: 2026-05-25":                              {StageBorrow, protocol.OK},
		"Expiry: 2026-05-24":                              {StageValidity, protocol.Expired},
		"Revoked: true":                                   {StageValidity, protocol.InvalidItem},
		"DependsOn: M/a":                                  {StageDependency, protocol.RequirementMissing},
	} {
		s := newServer(t)
		s.buy("L", terms)
		if stage, code := s.permits(request(), client); stage != want.stage || code != want.code {
			t.Errorf("%q: got %v at stage %d, want %v at stage %d", terms, code, stage, want.code, want.stage)
		}
	}
}

func TestApplicationCanFixTheChargeWay(t *testing.T) { // [CLI-1]
	s := newServer(t)
	s.buy("L", "ChargeWay: scan")
	for way, want := range map[license.ChargeWay]protocol.Code{
		license.Scan: protocol.OK, license.Page: protocol.ChargeWayMismatch,
	} {
		in := request()
		in.ChargeWay = uint8(way)
		if _, got := s.permits(in, client); got != want {
			t.Errorf("%v: got %v, want %v", way, got, want)
		}
	}
}

func TestNetworksOfUnusualAddresses(t *testing.T) {
	s := newServer(t)
	s.buy("L", "Networks: 10.0.0.0/8")
	for from, want := range map[netip.Addr]protocol.Code{
		netip.MustParseAddr("::ffff:10.1.2.3"): protocol.OK,
		{}:                                     protocol.Expired,
	} {
		if _, got := s.permits(request(), from); got != want {
			t.Errorf("%v: got %v, want %v", from, got, want)
		}
	}
}

func TestPartialProbeIsCheckedByWhatItNames(t *testing.T) {
	s := newServer(t)
	s.buy("L", "Versions: 3; Edition: pro; Deployment: browser; ChargeWay: domain; Domains: example.com")
	for name, c := range map[string]struct {
		in   protocol.CheckIn
		want protocol.Code
	}{
		"nothing":         {protocol.CheckIn{Partial: true}, protocol.OK},
		"another version": {protocol.CheckIn{Partial: true, Version: 4}, protocol.VersionMismatch},
		"another edition": {protocol.CheckIn{Partial: true, Edition: []byte("lite")}, protocol.EditionMismatch},
		"a full check-in": {protocol.CheckIn{}, protocol.ProductMismatch},
	} {
		if _, got := s.permits(&c.in, client); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestLicensedDomains(t *testing.T) { // [DOM-1]
	s := newServer(t)
	s.buy("L", "ChargeWay: domain; ExtraSuffixes: my.force.com, force.com; "+
		"Domains: www.example.com, acme.github.io, acme.force.com, acme.my.force.com, 10.0.0.1, intranet")
	for host, want := range map[string]bool{
		"example.com": true, "a.b.example.com": true, "Shop.Example.COM.": true, "example.com:8443": true,
		"example.org": false, "notexample.com": false, "": false,
		"www.acme.github.io": true, "other.github.io": false,
		"www.acme.force.com": true, "other.force.com": false, "force.com": false,
		"www.acme.my.force.com": true, "other.my.force.com": false,
		"10.0.0.1": true, "10.9.0.1": false,
		"intranet": true, "extranet": false,
	} {
		in := request()
		in.Validation = []byte(host)
		if _, code := s.permits(in, client); (code == protocol.OK) != want {
			t.Errorf("%q: got %v, want it licensed: %t", host, code, want)
		}
	}
}

func TestRequiredItem(t *testing.T) { // [ERR-1]
	for name, c := range map[string]struct {
		dependsOn, required string
		items               []uint32
		want                protocol.Code
	}{
		"in the same file":   {"b", "", []uint32{1, 2}, protocol.OK},
		"in another file":    {"M/a", "", []uint32{1, 3}, protocol.OK},
		"in another project": {"M/a", "", []uint32{1, 2}, protocol.RequirementMissing},
		"expired":            {"M/a", "Expiry: 2026-03-31", []uint32{1, 3}, protocol.RequirementMissing},
	} {
		s := newServer(t)
		id := s.buy("L", "DependsOn: "+c.dependsOn, "")
		s.buy("M", c.required)
		s.edit(id, ProjectEdit{Items: c.items})
		if _, got := s.permits(request(), client); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestBorrowing(t *testing.T) { // [BORROW-1]
	const lends, lastSecond = "ChargeWay: server; Borrow: 2d", (today/day + 3) * day
	for name, c := range map[string]struct {
		terms   string
		allowed bool
		until   uint64
		want    protocol.Code
	}{
		"until the end of the last day": {lends, true, lastSecond, protocol.OK},
		"one second longer":             {lends, true, lastSecond + 1, protocol.BorrowTooLong},
		"without the term":              {"ChargeWay: server", true, lastSecond, protocol.BorrowNotLicensed},
		"forbidden by the operator":     {lends, false, lastSecond, protocol.BorrowForbidden},
		"forbidden, but not asked for":  {lends, false, 0, protocol.OK},
	} {
		s, in := newServer(t), request()
		s.edit(s.buy("L", c.terms), ProjectEdit{Borrowing: &c.allowed})
		in.BorrowUntil = c.until
		if _, got := s.permits(in, client); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
