package activation

import (
	"html"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"muster/activation/api"
	"muster/internal/testing/walk"
)

// formIn is the first form of a page with this action, as pairs for [visitor.sends].
func (v *visitor) formIn(page, action string) (pairs []string) {
	v.b.t.Helper()
	form, err := walk.Form(page, action)
	if err != nil || form == nil {
		v.b.t.Fatalf("no form for %s: %v\n%s", action, err, page)
	}
	for name, list := range form {
		for _, value := range list {
			pairs = append(pairs, name, value)
		}
	}
	return pairs
}

func wantIn(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(html.UnescapeString(page), text) {
			t.Errorf("the page lacks %q:\n%s", text, page)
		}
	}
}

const changedSincePreview = "the data has changed since your preview"

// Two tabs preview the same renewal. The second confirmation previews again, and can then be confirmed. [ACT-9]
func TestTwoTabsRenewOnce(t *testing.T) {
	for _, door := range []string{"license", "renewals"} {
		t.Run(door, func(t *testing.T) {
			b := newBed(t)
			v := b.owner()
			path, asked := "entitlements/"+b.sold("Acme").License, []string{"months", "12"}
			confirmation := func(page string) []string { return v.formIn(page, path) }
			if door == "renewals" {
				path, asked = "renewals", []string{"until", "2199-01-01", "lasts", "12"}
				confirmation = func(page string) []string { return v.formIn(page[strings.Index(page, `id="preview"`):], path) }
			}
			first, second := confirmation(v.sends(path, 200, asked...)), confirmation(v.sends(path, 200, asked...))
			v.sends(path, 200, first...)
			renewed := b.newest().LastDay
			wantIn(t, v.sends(path, 200, first...), "This form was sent twice")
			page := v.sends(path, 409, second...)
			wantIn(t, page, changedSincePreview)
			if got := b.newest().LastDay; got != renewed {
				t.Errorf("the license ends on %s, but both previews showed %s", got, renewed)
			}
			v.sends(path, 200, confirmation(page)...)
			if got := b.newest().LastDay; got <= renewed {
				t.Errorf("the new preview was confirmed, and the license still ends on %s", got)
			}
		})
	}
}

// A customer confirms a first activation, but another tab has activated since: it would cost a move now.
func TestActivationThatBecameAMovePreviewsAgain(t *testing.T) {
	b := newBed(t)
	e, v := b.sold("Acme"), b.owner()
	v.opens(e.Link)
	post := func(path string, form url.Values) walk.Answer { return v.seesAt(b.CustomerURL+path, form) }
	path := "licenses/" + e.License
	form, err := walk.Form(post(path, url.Values{"servers": {one}}).Page, path+"/activate")
	if err != nil {
		t.Fatal(err)
	}
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": ["7f1c2a9e-43b5-4d68-9a0c-5e8b1d3f6a24"]}`, nil)
	form.Set("reason", "new hardware")
	wantIn(t, post(path+"/activate", form).Page, changedSincePreview)
	if got := b.newest(); got.Moves != 0 {
		t.Errorf("the license has moved to %v", got.Servers)
	}
}

func TestPreviewShowsChangesBesideTheTerms(t *testing.T) {
	b := newBed(t)
	page := b.owner().sends("entitlements/"+b.sold("Acme").License, 200,
		"serversMax", "4", "movesMax", "17", "order", "PO-77", "contacts", "new@acme.example", "serverVersion", "1.3.0")
	_, preview, _ := strings.Cut(page, `<ul class="diff">`)
	preview, _, _ = strings.Cut(preview, "</ul>")
	wantIn(t, preview, "Servers", "→ 4", "Moves", "→ 17", "PO-77", "new@acme.example", "1.3.0")
}

func TestReloadKeepsTheReplacedCode(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	path := "entitlements/" + b.sold("Acme").License
	form := v.formIn(v.opens(b.StaffURL+"/"+path), path+"/new-code")
	shown := v.sends(path+"/new-code", 200, form...)
	wantIn(t, v.sends(path+"/new-code", 200, form...), "This form was sent twice", "Show code and link")
	var now api.ActivationCode
	b.call("GET", path+"/code", "", &now)
	wantIn(t, shown, now.Code)
}

// [ACT-4]
func TestSaleToASharedAddressAsksWhichCustomer(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	b.call("PUT", "templates/demo", demoTemplate, nil)
	b.call("PUT", "customers/7", `{"name": "Beta", "contacts": ["it@example.org"]}`, nil)
	b.call("PUT", "customers/8", `{"name": "Gamma", "contacts": ["it@example.org"]}`, nil)
	wantIn(t, v.sends("entitlements", 422, "template", "demo", "customer", "it@example.org"), "Beta (7) and Gamma (8)")
	v.sends("entitlements", 200, "template", "demo", "customer", "8")
	if got := b.newest().Customer; got != "Gamma" {
		t.Errorf("sold to %s, want Gamma", got)
	}
}

// The buttons of the customers' portal work, and act once.
func TestEveryButtonOfCustomers(t *testing.T) {
	b := newBed(t)
	e, v := b.sold("Acme"), b.owner()
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": ["`+one+`"]}`, nil)
	v.opens(e.Link)
	v.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	walker := &walk.Visitor{
		T: t, Changes: b.auditLength, Skip: func(path string) bool { return path == "/close" },
		Send: func(path string, form url.Values) walk.Answer { return v.seesAt(b.CustomerURL+path[1:], form) },
	}
	if n := walker.Buttons(walker.Links("/")); n < 3 {
		t.Errorf("%d buttons were found", n)
	}
}
