package e2e

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"muster/activation"
	sales "muster/activation/api"
	"muster/admin"
	"muster/bench"
	"muster/client"
	"muster/cmd/muster/program"
	"muster/internal/freeport"
	"muster/internal/remote"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/server"
)

// vendorSite is a real activation server, whose customers reach it through a proxy that a test can disturb.
type vendorSite struct {
	t      *testing.T
	key    license.PrivateKey
	config activation.Config
	server *activation.Server
	staff  *remote.Client
	proxy  *httptest.Server
	sold   int

	mu       sync.Mutex
	requests []string
	// answered runs when the vendor has answered a request. If it returns false, the answer is lost.
	answered func(request string) bool
}

func newVendorSite(t *testing.T) *vendorSite {
	t.Helper()
	v := &vendorSite{t: t}
	v.proxy = httptest.NewServer(http.HandlerFunc(v.forward))
	t.Cleanup(v.proxy.Close)
	v.config = activation.Config{
		Data: filepath.Join(t.TempDir(), "vendor"), Listen: "127.0.0.1:0", Customers: freeport.Must(t), URL: v.proxy.URL,
		Passphrase: []byte("a long passphrase"), Now: time.Now, Log: server.Silent(),
	}
	v.startWithNewKey()
	t.Cleanup(func() { v.server.Close() })
	v.call("PUT", "products/DBR", map[string]any{"name": "Reader"}, nil)
	items := []map[string]string{{"ItemId": "scans", "Product": "DBR", "ChargeWay": "scan", "Quota": "1000"}}
	v.call("PUT", "templates/reader", map[string]any{"items": items, "days": 365, "serversMax": 3, "movesMax": 2}, nil)
	return v
}

func (v *vendorSite) startWithNewKey() {
	v.t.Helper()
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.server != nil {
		v.server.Close()
	}
	var err error
	if v.key, err = license.GenerateKey("Northlight Software", rand.Reader); err != nil {
		v.t.Fatal(err)
	}
	v.config.SigningKey = v.key
	if v.server, err = freeport.Retry(activation.Start, v.config); err != nil {
		v.t.Fatal(err)
	}
	token, _ := os.ReadFile(filepath.Join(v.config.Data, activation.TokenFile))
	if v.staff, err = (&remote.Program{}).At(v.server.StaffURL, strings.TrimSpace(string(token)), ""); err != nil {
		v.t.Fatal(err)
	}
}

func (v *vendorSite) forward(w http.ResponseWriter, r *http.Request) {
	request := r.Method + " " + filepath.Base(r.URL.Path)
	v.mu.Lock()
	v.requests = append(v.requests, request)
	answered, to := v.answered, &url.URL{Scheme: "http", Host: v.config.Customers}
	v.mu.Unlock()
	proxy := httputil.NewSingleHostReverseProxy(to)
	proxy.ModifyResponse = func(*http.Response) error {
		if answered != nil && !answered(request) {
			panic(http.ErrAbortHandler)
		}
		return nil
	}
	proxy.ServeHTTP(w, r)
}

func (v *vendorSite) disturb(answered func(request string) bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.answered = answered
}

// count is how many requests came whose name begins with a text.
func (v *vendorSite) count(request string) (n int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, r := range v.requests {
		if strings.HasPrefix(r, request) {
			n++
		}
	}
	return n
}

func (v *vendorSite) call(method, path string, in, out any) {
	v.t.Helper()
	if err := v.staff.Call(v.t.Context(), method, "/api/v1/"+path, in, out); err != nil {
		v.t.Fatalf("%s %s: %v", method, path, err)
	}
}

func (v *vendorSite) sell() (sold sales.Entitlement) {
	v.t.Helper()
	v.sold++
	customer := map[string]string{"organization": "2001", "name": "Brandt Logistics"}
	order := map[string]any{"customer": customer, "template": "reader", "license": fmt.Sprint(7000 + v.sold)}
	v.call("POST", "entitlements", order, &sold)
	return sold
}

func (v *vendorSite) entitlement(id string) (e sales.Entitlement) {
	v.t.Helper()
	v.call("GET", "entitlements/"+id, nil, &e)
	return e
}

func (v *vendorSite) setQuota(id string, quota int) {
	v.t.Helper()
	v.call("PATCH", "entitlements/"+id, map[string]any{"terms": map[string]string{"Quota": fmt.Sprint(quota)}}, nil)
}

// activationOf is what "muster activation list" says of a license.
func activationOf(t *testing.T, id string, flags ...string) admin.Activation {
	t.Helper()
	var list admin.ActivationList
	r := runAPI(t, "", append(words("activation list --json"), flags...)...)
	if err := json.Unmarshal([]byte(r.stdout), &list); err != nil {
		t.Fatalf("%+v: %v", r, err)
	}
	i := slices.IndexFunc(list.Activations, func(a admin.Activation) bool { return a.License == id })
	if i < 0 {
		return admin.Activation{}
	}
	return list.Activations[i]
}

// checkIn is the error of a new device of the first project, which has the vendor's key.
func (c *cli) checkIn(vendor license.PrivateKey) error {
	c.t.Helper()
	ring := &license.KeyRing{}
	ring.Add(vendor.Public())
	key := c.ok(words("key " + c.p.Store.Core.Catalog().Projects[1].ID)).stdout
	device, err := client.New(client.Options{LicenseKey: key, Vendor: ring})
	if err != nil {
		c.t.Fatal(err)
	}
	defer device.Close()
	_, err = device.CheckIn(c.t.Context(), client.Use{Product: "DBR"})
	return err
}

// [LINK-1] [LINK-2] [LINK-6]
func TestActivateByCode(t *testing.T) {
	c, v := newCLI(t), newVendorSite(t)
	sold, uuid := v.sell(), c.p.Identity.Public.UUID()
	c.ok(words("activate --preview "+sold.KeyLink), "license 7001 of Northlight Software", "1,000 scan", "nothing was activated")
	c.fails(program.ExitFailed, "add --trust "+v.key.ID, "activate", sold.Link)
	c.fails(program.ExitFailed, "ask your vendor which one is right", "activate", sold.Link, "--trust", "0123456789abcdef")
	c.fails(program.ExitFailed, "which one is right", "activate", sold.KeyLink, "--trust", "0123456789abcdef")
	c.fails(program.ExitFailed, "name", "activate", sold.KeyLink, "--new-project", strings.Repeat("x", 300))
	c.fails(program.ExitFailed, "The link names the key 0123456789abcdef", "activate", sold.Link+"/0123456789abcdef")
	c.fails(program.ExitFailed, "does not say who the vendor is", "activate", sold.Code)
	c.fails(program.ExitFailed, "no project", "activate", sold.KeyLink, "--project", "2001-9")
	c.fails(program.ExitFailed, "expected tell, extensions or all", "activate", sold.KeyLink, "--updates", "always")
	if e := v.entitlement(sold.License); e.Revision != 0 || len(c.p.Store.Core.Catalog().Trusted.List()) != 1 {
		t.Fatalf("a refused activation has left something: %+v", e)
	}

	c.okWith(sold.KeyLink+"\n", words("activate - --new-project Warehouse"), "license 7001", "imported", "next: muster key 2001-")
	if err := c.checkIn(v.key); err != nil {
		t.Fatal(err)
	}
	c.ok(words("activate "+sold.Code+" --vendor "+v.proxy.URL), "here already")
	e := v.entitlement(sold.License)
	if e.Revision != 1 || len(e.ServerContacts) != 1 || e.ServerContacts[0].Server != uuid || e.ServerContacts[0].Revision != 1 {
		t.Errorf("the vendor has %+v", e)
	}
	shown := c.ok(words("audit export")).stdout + c.ok(words("activation list --json")).stdout + c.log.String()
	if strings.Contains(shown, sold.Code) || !strings.Contains(shown, "vendor-key.add") || !strings.Contains(shown, "activation.add") {
		t.Errorf("audit, list and log:\n%s", shown)
	}

	// A new key of the same name needs an answer, although the link names it.
	v.startWithNewKey()
	second := v.sell()
	c.fails(program.ExitFailed, "were signed with another key", "activate", second.KeyLink)
	c.ok(words("activate "+second.KeyLink+" --trust "+v.key.ID), "license 7002")

	// Another vendor has used the license id here: that is found before the vendor is asked to activate.
	c.okWith(string(c.license("7003", 1)), words("import -"))
	c.fails(program.ExitFailed, "a license with another id", "activate", v.sell().KeyLink)
	if e := v.entitlement("7003"); e.Revision != 0 {
		t.Errorf("the vendor has %+v", e)
	}

	v.call("POST", "entitlements/7001/code", nil, nil)
	c.fails(program.ExitFailed, "the vendor says: this activation code was replaced", words("activation check 7001")...)
}

// [LINK-3]
func TestNewerRevisions(t *testing.T) {
	c, v := newCLI(t), newVendorSite(t)
	c.ok(words("activate " + v.sell().KeyLink))
	expect := func(revision uint32, waits string) {
		t.Helper()
		c.ok(words("activation check 7001"))
		a, kind := activationOf(t, "7001"), ""
		if a.Offer != nil {
			kind = a.Offer.Kind
		}
		told := v.entitlement("7001").ServerContacts[0].Revision
		if a.Revision != revision || kind != waits || told != revision {
			t.Fatalf("revision %d (the vendor knows %d), and %q waits; want %d and %q", a.Revision, told, kind, revision, waits)
		}
	}
	v.setQuota("7001", 2000)
	expect(1, "extends")
	c.ok(words("alerts check"), "7001 revision 2", "extends the license")
	c.ok(words("activation import 7001 --preview"), "Quota: 1,000 -> 2,000")
	c.ok(words("activation import 7001"), "updated to revision 2")
	expect(2, "")

	c.ok(words("activation set 7001 --updates extensions"))
	v.setQuota("7001", 3000)
	expect(3, "")
	v.setQuota("7001", 2999)
	expect(3, "restricts")
	c.ok(words("activation set 7001 --updates all"))
	expect(4, "")

	first := v.key
	v.startWithNewKey()
	v.setQuota("7001", 4000)
	expect(4, "new-key")
	if err := c.checkIn(first); err != nil {
		t.Fatal(err)
	}
	c.ok(words("activation import 7001 --trust "+v.key.ID), "revision 5")

	c.ok(words("activation set 7001 --updates extensions"))
	v.call("POST", "entitlements/7001/state", map[string]string{"state": "revoked"}, nil)
	expect(5, "revokes")
	if err := c.checkIn(v.key); err != nil {
		t.Fatal(err)
	}
	c.ok(words("activation set 7001 --updates all"))
	expect(6, "")
	if err := c.checkIn(v.key); client.CodeOf(err) != 113 {
		t.Fatalf("a revoked license: %v", err)
	}
	fresh := newWorld(t).config.Data
	failsAPI(t, program.ExitFailed, "is revoked", "activate", "--data", fresh, "--trust", v.key.ID, v.linkOf("7001"))
}

func (v *vendorSite) linkOf(id string) string {
	var code sales.ActivationCode
	v.call("GET", "entitlements/"+id+"/code", nil, &code)
	return code.KeyLink
}

// A used code moves its license only with a reason, and once, also if the answer is lost. The old server learns of it.
func TestUsedCode(t *testing.T) {
	c, v := newCLI(t), newVendorSite(t)
	link, next := v.sell().KeyLink, newWorld(t)
	c.ok(words("activate --updates all " + link))
	move := words("activate " + link + " --data " + next.config.Data)
	c.fails(program.ExitFailed, "active on server "+c.p.Identity.Public.UUID().String(), move...)
	move = append(move, "--reason", "new hardware")
	v.disturb(func(request string) bool { return request != "POST activation" })
	c.fails(program.ExitFailed, "no answer from the vendor", move...)
	v.disturb(nil)
	c.ok(move, "imported")
	if e := v.entitlement("7001"); e.Moves != 1 || !slices.Equal(e.Servers, []license.UUID{next.p.Identity.Public.UUID()}) {
		t.Errorf("the vendor has %+v", e)
	}
	c.ok(words("activation check 7001"), "was moved to another server")
	if e := v.entitlement("7001"); e.Moves != 1 || len(e.ServerContacts) != 2 || e.ServerContacts[0].Revision != 1 {
		t.Errorf("after the old server asked, the vendor has %+v", e)
	}
}

// The server asks by itself once a day, sends statements only with consent, and is silent with contact-vendors off.
// [LINK-3] [LINK-4] [LINK-5]
func TestDailyContact(t *testing.T) {
	proof.Slow(t)
	c, v := newCLI(t), newVendorSite(t)
	var ahead atomic.Int64
	restart := func(offline bool) {
		c.stop()
		c.config.Offline, c.config.AlertInterval = offline, time.Second
		c.config.Now = func() int64 { return time.Now().UnixNano() + ahead.Load() }
		c.start()
	}
	later := func(days int) {
		ahead.Add(int64(days) * int64(24*time.Hour))
		c.ok(words("clock accept"))
	}
	contacted := func(what string) (a admin.Activation) {
		t.Helper()
		proof.Until(t, what, func() bool { a = activationOf(t, "7001"); return a.Next.After(c.p.Now()) })
		return a
	}
	restart(false)
	link := v.sell().KeyLink
	c.ok(words("activate --updates extensions " + link))
	v.setQuota("7001", 2000)
	later(1)
	if a := contacted("the next day's contact"); a.Revision != 2 || v.count("POST statements") != 0 {
		t.Fatalf("%+v, after %d statements", a, v.count("POST statements"))
	}

	c.ok(words("statement preview"), "7001/scans")
	c.ok(words("activation set 7001 --statements"))
	v.disturb(func(request string) bool { return request != "POST statements" })
	later(1)
	if a := contacted("a contact that fails"); a.Error == "" || a.Next.Sub(c.p.Now()) > 10*time.Minute {
		t.Fatalf("%+v", a)
	}
	if err := c.checkIn(v.key); err != nil {
		t.Fatal(err)
	}
	v.disturb(nil)
	c.ok(words("activation check 7001"))
	c.ok(words("activation check 7001"))
	later(31)
	contacted("the next month's contact")
	var stated sales.StatementList
	v.call("GET", "entitlements/7001/statements", nil, &stated)
	audited := strings.Count(c.ok(words("audit export")).stdout, `"statement.send"`)
	sent := v.count("POST statements") // the first one twice
	if sent != 3 || audited != 2 || len(stated.Statements) != 1 || stated.Statements[0].Statement.Wrong() {
		t.Errorf("%d statements were sent, %d are in the audit log; the vendor has %+v", sent, audited, stated)
	}

	// Consent that is withdrawn during a contact holds at once.
	v.disturb(func(string) bool { return runAPI(t, "", words("activation set 7001 --statements=false")...).code == 0 })
	later(31)
	if contacted("a further month's contact"); v.count("POST statements") != 3 {
		t.Error("a statement was sent without consent")
	}

	restart(true)
	before := v.count("")
	later(1)
	c.fails(program.ExitFailed, "contact-vendors is false", "activate", link)
	c.fails(program.ExitFailed, "contact-vendors is false", words("activation check 7001")...)
	c.fails(program.ExitFailed, "contact-vendors is false", words("activation import 7001")...)
	proof.Stays(t, "silence", 1500*time.Millisecond, func() bool { return v.count("") == before })
	c.ok(words("activation stop 7001"))
	c.fails(program.ExitFailed, "was not activated by code", words("activation set 7001 --updates all")...)
}

// After each step of an activation the answer is lost, or the server is killed. The same command then ends with one
// file at the vendor and one project here.
func TestActivationIsCutOff(t *testing.T) {
	proof.Long(t)
	v := newVendorSite(t)
	s, options := &bench.Server{Dir: t.TempDir()}, bench.ServerOptions{Binary: built(t), CPU: -1, Stderr: os.Stderr}
	if _, err := s.OwnVendor(nil); err != nil {
		t.Fatal(err)
	}
	start := func() {
		if err := s.Restart(options); err != nil {
			t.Fatal(err)
		}
	}
	start()
	t.Cleanup(func() { s.Kill() })
	steps := []string{"GET licenses", "POST activation-preview", "POST activation", "GET newest", "POST server-contacts"}
	for _, step := range steps {
		for _, kill := range []bool{false, true} {
			sold, child := v.sell(), s.Child
			var reached atomic.Bool
			v.disturb(func(request string) bool {
				if request == step && !reached.Swap(true) && kill {
					child.Kill()
				}
				return request != step
			})
			in := admin.NewActivation{ActivationLink: admin.ActivationLink{Link: sold.KeyLink}, NewProject: sold.License}
			body, _ := json.Marshal(in)
			_, err := s.Send(t.Context(), "POST", "/api/v1/activations", "application/json", body)
			if harmless := step == "POST server-contacts" && !kill; !reached.Load() || (err == nil) != harmless {
				t.Fatalf("%s, kill %v: %v", step, kill, err)
			}
			if v.disturb(nil); kill {
				<-child.Ended() // its connections close before it releases the data directory
				start()
			}
			r := runAPI(t, "", "activate", "--yes", sold.KeyLink, "--new-project", sold.License, "--data", s.DataDir())
			projects := runAPI(t, "", "project", "list", "--data", s.DataDir()).stdout
			e := v.entitlement(sold.License)
			if r.code != 0 || e.Revision != 1 || strings.Count(projects, "\n") != 1+v.sold ||
				activationOf(t, sold.License, "--data", s.DataDir()).Revision != 1 {
				t.Fatalf("%s, kill %v: %+v; the vendor has %+v\n%s", step, kill, r, e, projects)
			}
		}
	}
}

// Two nodes of a cluster get the same command at once. The license is issued once, and the next leader keeps it current.
func TestActivationInCluster(t *testing.T) {
	proof.Long(t)
	v := newVendorSite(t)
	cluster, err := bench.StartCluster(t.Context(), crashServer(t, t.TempDir()), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Kill)
	onAll := func(nodes []*bench.Server, line string) {
		var all sync.WaitGroup
		for _, s := range nodes {
			all.Go(func() {
				var r apiRun
				if !proof.Eventually(t.Context(), func() bool { // a busy machine may cost a leader its place
					r = runAPI(t, "", append(words(line), "--yes", "--data", s.DataDir())...)
					return r.code == 0 || !strings.Contains(r.stderr, "try again")
				}) || r.code != 0 {
					t.Errorf("%s: %+v", line, r)
				}
			})
		}
		all.Wait()
	}
	onAll(cluster.Servers[1:], "activate --updates extensions "+v.sell().KeyLink)
	if e := v.entitlement("7001"); e.Revision != 1 || len(e.Servers) != 1 || e.Moves != 0 {
		t.Fatalf("the vendor has %+v", e)
	}
	leader := cluster.Leader(t.Context())
	cluster.Servers[leader].Kill()
	left := slices.Delete(slices.Clone(cluster.Servers), leader, leader+1)
	v.setQuota("7001", 2000)
	onAll(left, "activation check 7001")
	for _, s := range left {
		proof.Until(t, "revision 2", func() bool { return activationOf(t, "7001", "--data", s.DataDir()).Revision == 2 })
	}
	audit := runAPI(t, "", "audit", "export", "--data", left[0].DataDir()).stdout
	if n := strings.Count(audit, `"license-file.import"`); n != 3 { // with the cluster's first license
		t.Errorf("%d imports:\n%s", n, audit)
	}
}

// The code goes to the vendor's new address only after the operator has named it.
func TestVendorMoves(t *testing.T) {
	c, v := newCLI(t), newVendorSite(t)
	sold := v.sell()
	c.ok(words("activate " + sold.KeyLink))
	c.ok(words("activation set 7001 --statements"))
	former := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, v.proxy.URL+r.URL.Path, http.StatusPermanentRedirect)
	}))
	defer former.Close()
	c.ok(words("activation set 7001 --vendor " + former.URL))
	asked := v.count("GET licenses")
	c.fails(program.ExitFailed, "has moved to "+v.proxy.URL+";", words("activation check 7001")...)
	if v.count("GET licenses") != asked {
		t.Error("the redirect was followed")
	}
	c.fails(program.ExitFailed, "expected an address", words("activation set 7001 --vendor ftp://example.com")...)
	c.ok(words("activation set 7001 --vendor " + sold.KeyLink))
	c.ok(words("activation check 7001"))
	if a := activationOf(t, "7001"); a.Address != v.proxy.URL || a.Statements || a.Error != "" {
		t.Errorf("after the move: %+v", a)
	}
}

func TestRevisionWarnsOfLosses(t *testing.T) {
	c, v := newCLI(t), newVendorSite(t)
	sold := v.sell()
	c.ok(words("activate " + sold.KeyLink))
	v.setQuota("7001", 500)
	for _, command := range []string{"activate --preview " + sold.KeyLink, "activation import 7001"} {
		if r := c.ok(words(command)); !strings.Contains(r.stderr, "1,000 to 500") {
			t.Errorf("%s warns %q", command, r.stderr)
		}
	}
}

// After one start with a clock ten years ahead, a new revision proves the present.
func TestClockWasFarAhead(t *testing.T) {
	proof.Slow(t)
	c, v := newCLI(t), newVendorSite(t)
	c.ok(words("activate " + v.sell().KeyLink))
	for _, years := range []int{10, 0} {
		c.stop()
		c.config.Now = func() int64 { return time.Now().AddDate(years, 0, 0).UnixNano() }
		c.start()
		c.ok(words("backups now"))
	}
	c.fails(program.ExitFailed, "ask Northlight Software for a new revision of license 7001", words("clock accept")...)
	v.setQuota("7001", 1001)
	c.ok(words("activation import 7001"))
	c.ok(words("clock accept"))
	c.stop()
	c.start()
	if err := c.checkIn(v.key); err != nil {
		t.Error(err)
	}
}
