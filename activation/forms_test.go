package activation

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"

	"muster/activation/api"
	"muster/activation/outbox"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/outbound"
	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
)

// visitor is somebody of the staff, whose browser runs no script.
type visitor struct {
	http.Client
	b *bed
}

// owner sets the server up, and stays logged in.
func (b *bed) owner() *visitor {
	b.t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		b.t.Fatal(err)
	}
	v := &visitor{http.Client{Jar: jar}, b}
	v.sends("setup", 200, "code", b.SetupCode, "name", "ann", "password", staffPassword, "again", staffPassword)
	return v
}

// sends sends a form, given in pairs, and returns the page that comes.
func (v *visitor) sends(path string, status int, pairs ...string) string {
	v.b.t.Helper()
	form := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		form.Add(pairs[i], pairs[i+1])
	}
	answer, err := v.PostForm(v.b.StaffURL+"/"+path, form)
	if err != nil {
		v.b.t.Fatal(err)
	}
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != status {
		v.b.t.Fatalf("POST %s %q: %d, want %d, %v\n%s", path, pairs, answer.StatusCode, status, err, page)
	}
	return string(page)
}

// opens opens a page.
func (v *visitor) opens(address string) string {
	v.b.t.Helper()
	answer, err := v.Get(address)
	if err != nil {
		v.b.t.Fatal(err)
	}
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		v.b.t.Fatalf("GET %s: %d %v\n%s", address, answer.StatusCode, err, page)
	}
	return string(page)
}

// What is emptied on the page of a customer is gone, and a new customer takes no other one's place.
func TestCustomerForm(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	b.call("PUT", "customers/200001", `{"name": "Acme", "contacts": ["ann@acme.example"], "note": "from the fair"}`, nil)
	if page := v.sends("customers", 409, "organization", "200001", "name", "Acme Ltd", "contacts", ""); !strings.Contains(page, "Acme has this number already") {
		t.Errorf("a new customer with the id of another one:\n%s", page)
	}
	var c api.Customer
	v.sends("customers/200001", 200, "name", "Acme Ltd", "contacts", "", "note", "")
	c = api.Customer{}
	if b.call("GET", "customers/200001", "", &c); len(c.Contacts) != 0 || c.Note != "" {
		t.Errorf("after emptying: %+v", c)
	}
}

// Who changes a product or a template finds its values in the form, and loses none that the form
// does not have.
func TestCatalogForms(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	catalog := func() (p api.Product, a api.Template) {
		t.Helper()
		var products api.ProductList
		var templates api.TemplateList
		b.call("GET", "products", "", &products)
		b.call("GET", "templates", "", &templates)
		return products.Products[0], templates.Templates[0]
	}
	b.call("PUT", "templates/reader-pro", `{"items": [{"ItemId": "readers", "Description": "Reader #12: \"best\"", "Product": "DBR", "ChargeWay": "device-yearly", "Quota": 5}], "days": 20, "supportDays": 30, "serversMax": 2, "movesMax": 2, "trial": true}`, nil)
	product, template := catalog()
	for _, path := range []string{"catalog/products", "catalog/templates"} {
		name := map[string]string{"catalog/products": "DBR", "catalog/templates": "reader-pro"}[path]
		if page := v.sends(path, 409, "code", name, "name", name, "modules", ""); !strings.Contains(page, "already") {
			t.Errorf("%s takes a second %s", path, name)
		}
		v.sends(path+"/"+name, 200)
		v.sends(path+"/gone", 404, "name", "x")
	}
	for link, form := range map[string]string{"catalog?product=DBR": "catalog/products/DBR", "catalog?template=reader-pro": "catalog/templates/reader-pro"} {
		v.sends(form, 200, v.filled(link, form)...)
	}
	if p, a := catalog(); !reflect.DeepEqual(p, product) || !reflect.DeepEqual(a, template) {
		t.Errorf("saving changed %+v\nto %+v, and %+v\nto %+v", product, p, template, a)
	}
	if page := v.sends("security/accounts", 409, "name", "ann", "role", "auditor", "password", "another horse"); !strings.Contains(page, "already") {
		t.Error("an account is replaced by a new one")
	}
	v.sends("catalog/products/DBR", 200, "name", "Reader", "modules", "")
	v.sends("catalog/templates/reader-pro", 200, "trial", "no", "lasts", "2", "unit", "months")
	if p, a := catalog(); p.Name != "Reader" || len(p.Modules) != 0 || len(p.Versions) != 2 || a.Trial || a.Months != 2 || a.Days != 0 || a.SupportDays != 30 {
		t.Errorf("%+v, %+v", p, a)
	}
}

// An article keeps the terms that have no field.
func TestTemplateFields(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	item := func() signer.Terms {
		t.Helper()
		var list api.TemplateList
		b.call("GET", "templates", "", &list)
		i := slices.IndexFunc(list.Templates, func(a api.Template) bool { return a.Name == "scans" })
		if len(list.Templates[i].Items) != 1 {
			t.Fatalf("%+v", list.Templates[i])
		}
		return list.Templates[i].Items[0]
	}
	fields := []string{"name", "scans", "serversMax", "1", "lasts", "12", "product", "DBR", "chargeWay", "scan"}
	if page := v.sends("catalog/templates", 422, append(fields, "quota", "many")...); !strings.Contains(page, "not a whole number") {
		t.Errorf("a quota of many:\n%s", page)
	}
	v.sends("catalog/templates", 200, append(fields, "quota", "1,000")...)
	if got, want := item(), (signer.Terms{"ItemId": "scan", "Product": "DBR", "ChargeWay": "scan", "Quota": "1000"}); !maps.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	v.sends("catalog/templates/scans", 200, "product", "DBR", "chargeWay", "scan", "quota", "", "terms", "Grace: 7d")
	v.sends("catalog/templates/scans", 200, v.filled("catalog?template=scans", "catalog/templates/scans")...)
	if got, want := item(), (signer.Terms{"ItemId": "scan", "Product": "DBR", "ChargeWay": "scan", "Grace": "7d"}); !maps.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

// A webhook keeps its address, secret and events when its form is saved.
func TestWebhookForm(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	v.sends("messages/webhooks", 200, "name", "shop", "url", "https://127.0.0.1:9/token", "secret", "a secret of sixteen", "events", "", "events", "license.moved")
	stored := func() (w outbox.Webhook) {
		t.Helper()
		err := b.store.Read(t.Context(), func(tx *store.Tx) error {
			found, err := outbox.WebhookOf(tx, "shop")
			if err == nil {
				w = *found
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		return w
	}
	before := stored()
	v.sends("messages/webhooks", 409, "name", "shop", "url", "https://127.0.0.1:9/other", "secret", "a secret of sixteen")
	v.sends("messages/webhooks/shop", 200, v.filled("messages?webhook=shop", "messages/webhooks/shop")...)
	if after := stored(); !reflect.DeepEqual(after, before) || len(after.Events) != 1 {
		t.Errorf("saving changed %+v\nto %+v", before, after)
	}
	if v.sends("messages/webhooks/shop", 200, "events", ""); len(stored().Events) != 0 {
		t.Errorf("%+v", stored())
	}
}

// filled are the values of a form, in pairs, as a page shows it.
func (v *visitor) filled(page, action string) (pairs []string) {
	v.b.t.Helper()
	return v.formIn(v.opens(v.b.StaffURL+"/"+page), action)
}

// The form of the mail server keeps settings that it does not show. The password and the trust are
// kept for the same host only.
func TestMailForm(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	b.call("PUT", "mail", `{"host": "127.0.0.1", "tls": "tls", "port": 465, "trust": {"mode": "any"}, "from": "a@example.com", "to": "b@example.com", "cc": "c@example.com", "user": "u", "password": "p"}`, nil)
	form := []string{"port", "465", "tls", "tls", "from", "new@example.com", "to", "b@example.com", "user", "u"}
	save := func(host, password string) (state api.MailState) {
		t.Helper()
		v.sends("messages/mail", 200, append(form, "host", host, "password", password)...)
		b.call("GET", "mail", "", &state)
		return state
	}
	if m := save("127.0.0.1", "").Mail; m.From != "new@example.com" || m.CC != "c@example.com" || m.Trust.Mode != outbound.TrustAny {
		t.Errorf("%+v", m)
	}
	err := b.store.Read(t.Context(), func(tx *store.Tx) error {
		m, err := outbox.MailOf(tx)
		if err == nil && m.Password != "p" {
			t.Error("the password is gone")
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if page := v.sends("messages/mail", 422, append(form, "host", "127.0.0.2")...); !strings.Contains(page, "The password is kept for the same server") {
		t.Error("the password is lost without a word")
	}
	if m := save("127.0.0.2", "q").Mail; m.Trust.Mode != outbound.TrustSystem {
		t.Errorf("another server is trusted by %s", m.Trust.Mode)
	}
}

// A customer sees which servers his license leaves, and not those that stay.
func TestLeavingServers(t *testing.T) {
	const two, three = "812830AF-52F7-3160-ADB9-837611A234A7", "37B5BB43-DDC7-0EB4-6F02-816AD6ECC28A"
	b := newBed(t)
	e := b.sold("Acme")
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": ["`+one+`", "`+two+`"]}`, nil)
	v := b.owner()
	v.opens(e.Link)
	answer, err := v.PostForm(b.CustomerURL+"licenses/"+e.License, url.Values{"servers": {one + " " + three}})
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	page, _ := io.ReadAll(answer.Body)
	_, said, _ := strings.Cut(string(page), "The license moves away from ")
	said, _, _ = strings.Cut(said, "</div>")
	if !strings.Contains(said, two) || strings.Contains(said, one) || !strings.Contains(said, "This takes 1 move; 1 is left after it.") {
		t.Errorf("it moves away from %s", said)
	}
}

// A file that is too large is called so, in both portals.
func TestLargeFile(t *testing.T) {
	proof.Slow(t)
	b := newBed(t)
	e := b.sold("Acme")
	v := b.owner()
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+one+`"}`, nil)
	v.opens(e.Link)
	for _, size := range []int{api.ImportMax + 1, api.ImportMax + 2<<20} {
		for _, address := range []string{b.StaffURL + "/tables", b.StaffURL + "/entitlements/" + e.License + "/statements", b.CustomerURL + "licenses/" + e.License + "/statements"} {
			var form bytes.Buffer
			parts := multipart.NewWriter(&form)
			file, err := parts.CreateFormFile("file", "large.txt")
			if err != nil {
				t.Fatal(err)
			}
			_, _ = file.Write(bytes.Repeat([]byte("a,b\n"), size/4+1))
			parts.Close()
			answer, err := v.Post(address, parts.FormDataContentType(), &form)
			if err != nil {
				t.Fatal(err)
			}
			page, _ := io.ReadAll(answer.Body)
			answer.Body.Close()
			if answer.StatusCode != http.StatusRequestEntityTooLarge || !strings.Contains(string(page), "larger than 16 MB") {
				t.Errorf("%d bytes to %s: %d\n%s", size, address, answer.StatusCode, page)
			}
		}
	}
}

// A customer whose name or id is typed is found among many that are like him.
func TestBuyer(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	b.call("PUT", "customers/200001", `{"name": "Acme"}`, nil)
	b.call("PUT", "customers/acme-2", `{"name": "ACME Two"}`, nil)
	table := "organization,name\n"
	for i := range 1100 {
		table += fmt.Sprintf("branch-%d,Acme acme-2 Branch\n", i)
	}
	b.call("POST", "customer-import", table, nil)
	sell := func(customer string) string {
		t.Helper()
		page := v.sends("entitlements", 200, "customer", customer, "template", "reader-pro", "quota", "5")
		_, rest, _ := strings.Cut(page, `href="customers/`)
		organization, _, _ := strings.Cut(rest, `"`)
		return organization
	}
	for typed, want := range map[string]string{"acme": "200001", "200001": "200001", "acme-2": "acme-2", "Acme two (acme-2)": "acme-2"} {
		if got := sell(typed); got != want {
			t.Errorf("%q buys as %q, want %q", typed, got, want)
		}
	}
}

// Renewals of one customer ask for the name, as selling does.
func TestRenewalsOfCustomer(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	acme, other := b.sold("Acme"), b.sold("Other")
	form := []string{"until", testclock.FarDay, "lasts", "12"}
	for _, customer := range []string{"acme", acme.Organization, "Acme (" + acme.Organization + ")"} {
		page := v.sends("renewals", 200, append(form, "customer", customer)...)
		if !strings.Contains(page, acme.License) || strings.Contains(page, other.License) || !strings.Contains(page, `name="organization" value="`+acme.Organization+`"`) {
			t.Errorf("the renewals of %q:\n%s", customer, page)
		}
	}
	if page := v.sends("renewals", 422, append(form, "customer", "Nobody")...); !strings.Contains(page, "No customer is called Nobody") {
		t.Errorf("the renewals of nobody:\n%s", page)
	}
	if page := v.sends("renewals", 200, form...); !strings.Contains(page, other.License) {
		t.Error("without a customer, not all are renewed")
	}
}

// A removal that is refused shows the page again, with the reason.
func TestRefusedRemovals(t *testing.T) {
	v := newBed(t).owner()
	for path, refusal := range map[string]struct {
		status int
		reason string
	}{
		"security/accounts/ann/remove": {409, "no owner without"},
		"security/passkeys/0/remove":   {404, "no passkey"},
		"security/sessions/99/end":     {404, "No session"},
		"security/tokens/99/revoke":    {404, "No token"},
	} {
		page := v.sends(path, refusal.status)
		if !strings.Contains(page, refusal.reason) || !strings.Contains(page, "New account") {
			t.Errorf("%s: the page lacks %q, or the list of accounts", path, refusal.reason)
		}
	}
}
