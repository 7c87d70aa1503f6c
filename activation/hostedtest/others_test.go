package hostedtest

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"

	"muster/activation/api"
	"muster/license"
	"muster/protocol"
)

// routesOf are the customers' routes about one license, by the server's own description.
func (b *bed) routesOf(id string) (routes [][2]string) {
	var description struct{ Paths map[string]map[string]any }
	b.must(b.Buyer("")("GET", "openapi.json", nil, &description))
	fill := strings.NewReplacer("/api/v1/", "", "{license}", id, "{revision}", "newest", "{serial}", "1")
	for path, methods := range description.Paths {
		for method := range methods {
			if strings.Contains(path, "{license}") && method != "parameters" {
				routes = append(routes, [2]string{strings.ToUpper(method), fill.Replace(path)})
			}
		}
	}
	return routes
}

// Another project of the host may have a license's id as its name. The license is delivered all the same.
func TestProjectNameIsTakenOnHost(t *testing.T) {
	b := newBed(t)
	b.must(b.Hosts[0].Call("POST", "projects", map[string]any{"name": "7001", "organizationId": "1", "unlicensed": true}, nil))
	order := map[string]any{
		"license": "7001", "template": "perpetual", "terms": map[string]string{"Quota": "1"},
		"customer": api.Customer{Contacts: []string{"maria@example.org"}},
	}
	var sold api.Entitlement
	b.must(b.Call("POST", "entitlements", order, &sold))
	b.must(b.Arrived(sold.License))
	b.licensed(b.key(sold), "Maria's PC")
}

// With his own code, and the ids and device UUIDs of another, a buyer sees and changes nothing of that one. [HOST-2]
func TestOtherCustomers(t *testing.T) {
	b := newBed(t)
	maria, eve := b.sold("perpetual", "maria@example.org", "Quota", "1"), b.sold("perpetual", "eve@example.org", "Quota", "2")
	key, asEve := b.key(maria), b.Buyer(eve.Code)
	pc := b.licensed(key, "Maria's PC")
	state := func() string {
		text, _ := json.Marshal([]any{b.use(maria), b.entitlement(maria.License), b.key(maria)})
		return string(text)
	}
	before, seat := state(), api.SeatToFree{Item: Item, Device: pc.UUID()}

	routes := b.routesOf(maria.License)
	if len(routes) < 13 {
		t.Fatalf("only these routes were found: %v", routes)
	}
	for _, r := range routes {
		var in any
		if strings.HasSuffix(r[1], "free-seat") {
			in = seat
		}
		err := asEve(r[0], r[1], in, nil)
		if !strings.HasSuffix(r[1], "statements") { // its body is read first, see TestCustomersAccess in api
			b.refused(err, "not-found", "is not open here")
		} else if err == nil {
			t.Errorf("%s %s was accepted", r[0], r[1])
		}
	}
	for _, item := range []string{Item, "../" + maria.License + "/" + Item, maria.License + "/" + Item} {
		for _, uuid := range []license.UUID{pc.UUID(), {1}} {
			in := api.SeatToFree{Item: item, Device: uuid}
			b.refused(asEve("POST", "licenses/"+eve.License+"/free-seat", in, nil), "no-seat", "does not use your license")
		}
	}
	b.pagesOfOther(eve, maria, seat)

	guessed, err := license.ParseLicenseKey(b.key(eve))
	b.must(err)
	guessed.OrganizationID = maria.Organization
	for _, guessed.ProjectID = range []string{b.entitlement(maria.License).Hosting.Project, ""} {
		b.checkIn(b.device(guessed.String(), "", license.UUID{}), protocol.WrongPassword)
	}

	twin := b.device(b.key(eve), "Eve was here", pc.UUID())
	b.checkIn(twin, protocol.OK)
	b.checkIn(twin, protocol.OK)
	for _, search := range []string{"", "maria"} {
		var use json.RawMessage
		b.must(asEve("GET", "licenses/"+eve.License+"/use?search="+search, nil, &use))
		if strings.Contains(string(use), "Maria") || strings.Contains(string(use), pc.UUID().String()) != (search == "") {
			t.Errorf("under Maria's client UUID, Eve's search for %q shows %s", search, use)
		}
	}
	b.must(asEve("POST", "licenses/"+eve.License+"/free-seat", seat, nil))
	if after := state(); after != before {
		t.Errorf("Maria had\n%s\nand has\n%s", before, after)
	}
	b.checkIn(pc, protocol.OK)
}

// pagesOfOther opens one license in a browser, and asks for the pages of another.
func (b *bed) pagesOfOther(own, other api.Entitlement, seat api.SeatToFree) {
	cookies, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: cookies}
	read := func(answer *http.Response, err error) string {
		b.must(err)
		defer answer.Body.Close()
		page, _ := io.ReadAll(answer.Body)
		return answer.Status + string(page)
	}
	if page := read(browser.Get(own.Link)); !strings.Contains(page, own.Customer) {
		b.t.Fatalf("the own page is %s", page)
	}
	form := url.Values{"item": {seat.Item}, "device": {seat.Device.String()}, "reason": {"mine"}}
	at := b.Portal + "licenses/" + other.License
	pages := []string{read(browser.Get(at)), read(browser.Get(at + "/print"))}
	for _, action := range []string{"", "/free-seat", "/key", "/hosting", "/activate"} {
		pages = append(pages, read(browser.PostForm(at+action, form)))
	}
	for _, page := range pages {
		if !strings.HasPrefix(page, "404") || strings.Contains(page, other.Customer) {
			b.t.Errorf("a page of another customer: %s", page)
		}
	}
}

// Pages of any site can exchange a code, and do nothing else. [HOST-4]
func TestOtherOrigins(t *testing.T) {
	b := newBed(t)
	body := `{"code": "` + b.sold("trial", "maria@example.org").Code + `"}`
	for _, c := range []struct {
		method, path string
		status       int
		allowed      string
	}{{"OPTIONS", "license-key", 204, "*"}, {"POST", "license-key", 200, "*"}, {"POST", "visit", 403, ""}} {
		r, err := http.NewRequestWithContext(t.Context(), c.method, b.Portal+"api/v1/"+c.path, strings.NewReader(body))
		b.must(err)
		r.Header = http.Header{"Content-Type": {"application/json"}, "Origin": {"https://app.example"}, "Sec-Fetch-Site": {"cross-site"}}
		answer, err := http.DefaultClient.Do(r)
		b.must(err)
		answer.Body.Close()
		if allowed := answer.Header.Get("Access-Control-Allow-Origin"); answer.StatusCode != c.status || allowed != c.allowed {
			t.Errorf("%s %s: %s for origin %q, want %d for %q", c.method, c.path, answer.Status, allowed, c.status, c.allowed)
		}
	}
}
