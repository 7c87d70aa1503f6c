package hostedtest

import (
	"maps"
	"testing"
	"time"

	"muster/activation/api"
	"muster/activation/outbox"
	"muster/activation/signer"
	"muster/admin"
	"muster/license"
	"muster/protocol"
)

// ownServer is a customer's license server.
type ownServer struct {
	*Server
	b *bed
	e api.Entitlement
}

func (b *bed) ownServer(name string, e api.Entitlement) *ownServer {
	s, err := b.StartServer(name)
	b.must(err)
	b.t.Cleanup(func() { b.must(s.Stop()) })
	return &ownServer{s, b, e}
}

// activate does what "muster activate LINK" does, and returns the server's license key.
func (s *ownServer) activate() string {
	s.b.t.Helper()
	in := admin.NewActivation{ActivationLink: admin.ActivationLink{Link: s.e.KeyLink}, Reason: "no internet"}
	var imported admin.ImportResult
	s.b.must(s.Call("POST", "activations", in, &imported))
	s.b.must(s.b.Arrived(s.e.License))
	var key admin.LicenseKey
	s.b.must(s.Call("GET", "projects/"+imported.Items[0].Projects[0]+"/key", nil, &key))
	return key.LicenseKey
}

// left is the rest of the quota of the items that serve now.
func (s *Server) left(b *bed) (left uint64) {
	b.t.Helper()
	var list admin.ItemList
	b.must(s.Call("GET", "items", nil, &list))
	for _, it := range list.Items {
		if it.State == "active" {
			left += it.Quota - it.Usage.Charged
		}
	}
	return left
}

func (s *ownServer) sendStatement() {
	s.b.t.Helper()
	operator, buyer := *s.admin, *s.b.staff
	s.b.must(operator.Call(s.b.t.Context(), "POST", "/api/v1/statements", nil, nil))
	buyer.Base, buyer.Token = s.b.Portal[:len(s.b.Portal)-1], s.e.Code
	path := "/api/v1/licenses/" + s.e.License + "/statements"
	s.b.must(buyer.Send(s.b.t.Context(), "POST", path, "text/plain", operator.Raw, nil))
}

func (b *bed) moveBack(e api.Entitlement) error {
	if err := b.Buyer(e.Code)("POST", "licenses/"+e.License+"/hosting", api.MoveToHost{Reason: "online"}, nil); err != nil {
		return err
	}
	return b.Arrived(e.License)
}

func (b *bed) wantLeft(where string, s *Server, want uint64) {
	b.t.Helper()
	if got := s.left(b); got != want {
		b.t.Fatalf("%s has %d uses left, want %d", where, got, want)
	}
}

func TestMovesWithTheQuotaLeft(t *testing.T) { // [HOST-7]
	for _, every := range []string{"", "month", "year"} {
		t.Run("every "+every, func(t *testing.T) {
			t.Parallel()
			b := newBed(t)
			e := b.sold("pay-per-use", "it@example.org", "Quota", "100", "Every", every)
			b.amend(e, api.Amendment{MovesMax: new(4)})
			host, own, hostedKey := b.Hosts[0], b.ownServer("own", e), b.key(e)
			hosted := b.licensed(hostedKey, "")
			b.scan(hosted, 30)

			b.scan(b.licensed(own.activate(), ""), 25)
			b.wantLeft("the own server", own.Server, 45)
			b.checkIn(hosted, protocol.InvalidItem)
			_, err := b.exchange(e.Code)
			b.refused(err, "not-hosted", "own license server")

			b.refused(b.moveBack(e), "conflict", "usage statement")
			own.sendStatement()
			b.must(b.moveBack(e))
			b.wantLeft("the host", host, 45)
			var offered admin.Activation
			b.must(own.Call("POST", "activations/"+e.License+"/check", nil, &offered))
			if offered.Offer == nil || offered.Offer.Kind != "revokes" {
				t.Errorf("the own server is offered %+v, want a revocation", offered.Offer)
			}
			b.checkIn(hosted, protocol.OK)
			b.scan(hosted, 5)
			if use := b.use(e); use.Used != 60 || use.Quota != 100 {
				t.Errorf("the buyer is shown %d of %d, want 60 of 100", use.Used, use.Quota)
			}

			b.amend(e, api.Amendment{Terms: signer.Terms{"Quota": "200"}})
			b.wantLeft("the host, after an order of more", host, 140)
			own.activate()
			b.wantLeft("the own server again", own.Server, 140)
			own.sendStatement()
			b.must(b.moveBack(e))
			b.refused(own.Call("POST", "activation-preview", admin.ActivationLink{Link: e.KeyLink}, nil), "vendor-refused", "no move left")
			if every == "month" {
				b.ahead.Add(int64(32 * 24 * time.Hour))
				b.licensed(hostedKey, "")
				b.wantLeft("the host in the next month", host, 200)
			}
		})
	}
}

// Seats need no count, so they move while the host is away. The host stops when it is back.
func TestSeatsMove(t *testing.T) {
	b := newBed(t)
	e, metered := b.sold("perpetual", "it@example.org", "Quota", "1"), b.sold("pay-per-use", "it@example.org", "Quota", "9")
	hosted := b.licensed(b.key(e), "")
	b.must(b.Hosts[0].Stop())
	b.refused(b.Buyer(metered.Code)("POST", "licenses/"+metered.License+"/activation", elsewhere, nil), "not-ready", "try again")
	b.must(b.Buyer(e.Code)("POST", "licenses/"+e.License+"/activation", elsewhere, nil))
	b.must(b.Hosts[0].Start())
	b.must(b.Arrived(e.License))
	b.checkIn(hosted, protocol.InvalidItem)

	staff := *b.staff
	b.must(staff.Call(t.Context(), "GET", "/api/v1/entitlements/"+e.License+"/files/newest", nil, nil))
	f, err := license.ParseUnverified(staff.Raw)
	if err != nil || f.Items[0].Revoked || f.Items[0].OfflineFor != 0 {
		t.Errorf("the file for the own server is not the sold one: %v\n%s", err, staff.Raw)
	}
	b.must(b.moveBack(e))
	b.checkIn(hosted, protocol.OK)
}

// A statement of yesterday can belong to the month before. Its uses take nothing from the new month.
func TestMoveOnTheFirstOfAMonth(t *testing.T) {
	b := newBed(t)
	e := b.sold("pay-per-use", "it@example.org", "Quota", "100", "Every", "month")
	own := b.ownServer("own", e)
	key := own.activate()
	year, month, _ := time.Now().UTC().Date()
	b.ahead.Add(int64(time.Until(time.Date(year, month+2, 0, 20, 0, 0, 0, time.UTC))))
	b.scan(b.licensed(key, ""), 95)
	own.sendStatement()
	b.ahead.Add(int64(10 * time.Hour))
	b.must(b.moveBack(e))
	b.wantLeft("the host", b.Hosts[0], 100)
}

// The statement for the first way back does not serve for a second one.
func TestEachMoveBackNeedsItsStatement(t *testing.T) {
	b := newBed(t)
	e := b.sold("pay-per-use", "it@example.org", "Quota", "100")
	b.amend(e, api.Amendment{MovesMax: new(4)})
	own := b.ownServer("own", e)
	own.activate()
	own.sendStatement()
	b.must(b.moveBack(e))
	b.ahead.Add(int64(time.Hour))
	b.scan(b.licensed(own.activate(), ""), 90)
	b.refused(b.moveBack(e), "conflict", "new usage statement")
	own.sendStatement()
	b.must(b.moveBack(e))
	b.wantLeft("the host", b.Hosts[0], 10)
}

func TestNoMoveWithoutAHost(t *testing.T) {
	b := newBed(t)
	e := b.sold("perpetual", "it@example.org", "Quota", "1")
	b.ownServer("own", e).activate()
	b.must(b.Call("DELETE", "hosts/host1", nil, nil))
	in := api.MoveToHost{Reason: "online"}
	b.refused(b.Buyer(e.Code)("POST", "licenses/"+e.License+"/hosting", in, nil), "conflict", "stays on your server")
	b.refused(b.Call("POST", "entitlements/"+e.License+"/hosting", in, nil), "conflict", "add a host")
	_, err := b.AddHost("host2")
	b.must(err)
	b.must(b.moveBack(e))
	b.licensed(b.key(e), "")
}

func TestStatementAfterTheMoveBack(t *testing.T) {
	b := newBed(t)
	e := b.sold("perpetual", "it@example.org", "Quota", "1")
	own := b.ownServer("own", e)
	own.activate()
	b.must(b.moveBack(e))
	operator, staff := *own.admin, *b.staff
	b.must(operator.Call(t.Context(), "POST", "/api/v1/statements", nil, nil))
	err := staff.Send(t.Context(), "POST", "/api/v1/entitlements/"+e.License+"/statements", "text/plain", operator.Raw, nil)
	b.refused(err, "invalid", "needs no usage statement")
}

// No device has reached the host in the new month.
func TestMoveFromAnIdleHost(t *testing.T) {
	b := newBed(t)
	e := b.sold("pay-per-use", "it@example.org", "Quota", "100", "Every", "month")
	b.scan(b.licensed(b.key(e), ""), 95)
	b.ahead.Add(int64(32 * 24 * time.Hour))
	own := b.ownServer("own", e)
	own.activate()
	b.wantLeft("the own server", own.Server, 100)
}

// The second server is a spare, which has counted nothing.
func TestMoveBackFromTwoServers(t *testing.T) {
	b := newBed(t)
	e := b.sold("pay-per-use", "it@example.org", "Quota", "100")
	b.amend(e, api.Amendment{ServersMax: new(2), MovesMax: new(4)})
	spare, main := b.ownServer("spare", e), b.ownServer("main", e)
	both := api.Activation{Servers: spare.uuid() + "\n" + main.uuid(), Reason: "no internet"}
	b.must(b.Buyer(e.Code)("POST", "licenses/"+e.License+"/activation", both, nil))
	spare.activate()
	b.scan(b.licensed(main.activate(), ""), 60)
	main.sendStatement()
	b.ahead.Add(int64(time.Minute))
	spare.sendStatement()
	b.must(b.moveBack(e))
	b.wantLeft("the host", b.Hosts[0], 40)
	main.activate()
	b.wantLeft("the main server, now alone", main.Server, 40)
}

func (s *ownServer) uuid() api.Servers {
	var server admin.Server
	s.b.must(s.Call("GET", "server", nil, &server))
	return api.Servers(server.UUID)
}

// The mail is about the quota that was sold, not about the rest that the host has.
func TestQuotaMailAfterAMove(t *testing.T) {
	b := newBed(t)
	e := b.sold("pay-per-use", "it@example.org", "Quota", "100", "Every", "year")
	own := b.ownServer("own", e)
	b.scan(b.licensed(own.activate(), ""), 70)
	own.sendStatement()
	b.must(b.moveBack(e))
	b.scan(b.licensed(b.key(e), ""), 10)
	b.check("host1")
	if !b.hasMessage(outbox.QuotaLow, "80 % of the quota of item "+Item) {
		t.Error("80 of 100 scans are used, and the buyer gets no email")
	}
}

func TestItemsWithSimilarIDsMove(t *testing.T) {
	b := newBed(t)
	e := b.sold("pay-per-use", "it@example.org", "Quota", "100", "Every", "month")
	first, second := maps.Clone(e.Items[0]), maps.Clone(e.Items[0])
	first["ItemId"], second["ItemId"] = "scans-of-the-warehouse-east", "scans-of-the-warehouse-west"
	b.amend(e, api.Amendment{Items: []signer.Terms{first, second}})
	for _, scans := range []uint32{100, 100, 30} { // one item after the other
		b.scan(b.licensed(b.key(e), ""), scans)
	}
	own := b.ownServer("own", e)
	own.activate()
	b.wantLeft("the own server", own.Server, 70)
}
