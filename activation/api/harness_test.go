package api

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/activation/access"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/activation/store/storetest"
	"muster/internal/backups"
	"muster/internal/hashcost"
	"muster/internal/testing/reference"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
)

func init() { hashcost.Lower() }

const localToken = "the-machines-own"

// bed is an API over a real store, with its key unlocked and something to sell.
type bed struct {
	*Server
	t                testing.TB
	dir              string
	now              time.Time
	code             string
	staff, customers http.Handler
	log              bytes.Buffer
}

func newBed(t testing.TB) *bed {
	t.Helper()
	b := &bed{t: t, dir: t.TempDir(), now: time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC), code: "open-sesame"}
	s, err := storetest.Open(b.dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	b.Server = New(Config{
		Backups: backups.NewFolder("", t.TempDir(), "AB12"),
		Store:   s, Signer: &signer.Signer{}, CustomerURL: func() string { return "https://activate.example.com/" }, Version: "test",
		Backup: func(ctx context.Context) (*os.File, error) {
			to := filepath.Join(t.TempDir(), "backup.db")
			if err := store.Backup(ctx, b.dir, to); err != nil {
				return nil, err
			}
			return os.Open(to)
		},
		LocalToken: localToken, SetupCode: func() string { return b.code }, SetupDone: func() error { b.code = ""; return nil },
		Now: func() int64 { return b.now.UnixNano() }, Log: slog.New(slog.NewTextHandler(&b.log, nil)),
	})
	key, err := license.GenerateKey("Acme Inc", rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	err = s.Write(t.Context(), func(tx *store.Tx) error { return b.Signer.Install(tx, key, []byte("passphrase"), b.unix()) })
	if err != nil {
		t.Fatal(err)
	}
	b.staff, b.customers = b.Staff(), b.Customers()
	b.call("PUT", "products/DBR", Product{Name: "Barcode Reader", Modules: []string{"1D", "QR"}}, 200, nil)
	b.call("PUT", "templates/reader", `{"items": [{"ItemId": "readers", "Product": "DBR", "ChargeWay": "device-yearly", "Modules": ["1D", "QR"]}], "days": 365, "serversMax": 2, "movesMax": 1}`, 200, nil)
	return b
}

// request makes a request; in is JSON, a value that becomes it, or a text as bytes.
func request(method, path string, in any) *http.Request {
	var body io.Reader
	contentType := "application/json"
	if text, ok := in.(string); ok {
		body = strings.NewReader(text)
	} else if text, ok := in.([]byte); ok {
		body, contentType = bytes.NewReader(text), "text/plain"
	} else if in != nil {
		data, _ := json.Marshal(in)
		body = bytes.NewReader(data)
	}
	if !strings.HasPrefix(path, "/") {
		path = "/api/v1/" + path
	}
	r := httptest.NewRequest(method, "http://localhost"+path, body)
	if in != nil {
		r.Header.Set("Content-Type", contentType)
	}
	return r
}

// send sends a request, and holds the answer against the description of its route.
func (b *bed) send(h http.Handler, r *http.Request) *httptest.ResponseRecorder {
	b.t.Helper()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	if w.Code < 300 {
		b.asDescribed(r, w)
	}
	return w
}

// patterns finds the route of a request. All servers have the same routes.
var (
	patterns     http.ServeMux
	patternsOnce sync.Once
)

var validator = reference.NewValidator(newSchemas())

func (b *bed) asDescribed(r *http.Request, w *httptest.ResponseRecorder) {
	b.t.Helper()
	all := slices.Concat(b.staffRoutes(), b.customerRoutes())
	patternsOnce.Do(func() {
		added := map[string]bool{} // both ports have some routes
		for _, rt := range all {
			if pattern := rt.Method + " " + rt.Path; !added[pattern] {
				added[pattern] = true
				patterns.Handle(pattern, http.NotFoundHandler())
			}
		}
	})
	_, pattern := patterns.Handler(r)
	i := slices.IndexFunc(all, func(rt route) bool { return rt.Method+" "+rt.Path == pattern })
	if i < 0 {
		return
	}
	rt := all[i]
	if !slices.Contains(rt.Statuses(), w.Code) {
		b.t.Errorf("%s %s answers %d, which is not described", r.Method, r.URL.Path, w.Code)
	}
	if _, special := rt.Handler.Out.(rest.Body); special || rt.Handler.Out == nil || !strings.HasPrefix(w.Header().Get("Content-Type"), "application/json") {
		return
	}
	if err := validator.Validate(reflect.TypeOf(rt.Handler.Out), w.Body.Bytes()); err != nil {
		b.t.Errorf("%s %s: %v in %s", r.Method, r.URL.Path, err, w.Body)
	}
}

// call makes a request as the machine's own token, which has to be answered with a status.
func (b *bed) call(method, path string, in any, status int, out any) {
	b.t.Helper()
	b.callAs(b.staff, localToken, method, path, in, status, out)
}

func (b *bed) callAs(h http.Handler, token, method, path string, in any, status int, out any) {
	b.t.Helper()
	r := request(method, path, in)
	r.Header.Set("Authorization", "Bearer "+token)
	w := b.send(h, r)
	if w.Code != status {
		b.t.Fatalf("%s %s: %d, want %d: %s", method, path, w.Code, status, w.Body)
	}
	if out != nil {
		if err := json.Unmarshal(w.Body.Bytes(), out); err != nil {
			b.t.Fatal(err)
		}
	}
}

// refused makes a request that has to be refused with a kind of problem; it returns the
// sentence.
func (b *bed) refused(h http.Handler, token, method, path string, in any, kind string) string {
	b.t.Helper()
	r := request(method, path, in)
	r.Header.Set("Authorization", "Bearer "+token)
	w := b.send(h, r)
	var p web.Problem
	if err := json.Unmarshal(w.Body.Bytes(), &p); err != nil || p.Kind() != kind {
		b.t.Errorf("%s %s %v: %d %s, want %s", method, path, in, w.Code, w.Body, kind)
	}
	return p.Detail
}

// sold makes an entitlement of the template for a customer.
func (b *bed) sold(organization string, more string) Entitlement {
	b.t.Helper()
	var e Entitlement
	b.call("POST", "entitlements", `{"customer": {"organization": "`+organization+`", "name": "Customer `+organization+`"}, "template": "reader", "terms": {"Quota": 25}`+more+`}`, 201, &e)
	return e
}

func (b *bed) token(role access.Role) string {
	b.t.Helper()
	var made access.Token
	b.call("POST", "tokens", access.NewToken{Name: "a " + string(role), Role: role}, 201, &made)
	return made.Secret
}

// file is a license file that its customer downloads.
func (b *bed) file(e *Entitlement, revision string) *license.File {
	b.t.Helper()
	r := request("GET", "licenses/"+e.License+"/files/"+revision, nil)
	r.Header.Set("Authorization", "Bearer "+e.Code)
	w := b.send(b.customers, r)
	var f *license.File
	err := b.Store.Read(b.t.Context(), func(tx *store.Tx) error {
		ring, err := signer.Ring(tx)
		if err == nil {
			f, err = license.Parse(w.Body.Bytes(), ring)
		}
		return err
	})
	if err != nil {
		b.t.Fatalf("%v in %s", err, w.Body)
	}
	return f
}
