package admin

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
	"muster/license/ledger"
)

func TestFailedUploadIsRepeated(t *testing.T) { // [LINK-4]
	var takes atomic.Bool
	taken := make(chan []byte, 1)
	vendor := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body)
		switch {
		case !strings.HasSuffix(r.URL.Path, "/statements"):
			_, _ = io.WriteString(w, `{"licenses": [{"license": "1001", "revision": 1}]}`)
		case takes.Load():
			taken <- text
		default:
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		}
	}))
	defer vendor.Close()
	b := newBed(t)
	b.imported()
	v := activation{License: "1001", ActivationSettings: ActivationSettings{Address: vendor.URL, Statements: true}}
	kind := b.admin.activations.kind
	put := func(c *engine.Core, _ []objects.Object[activation]) error { return kind.Put(c, 1, &v) }
	if err := kind.Edit(t.Context(), put); err != nil {
		t.Fatal(err)
	}
	contact := func() {
		b.Time = b.Time.Add(time.Hour)
		b.send(request(localToken, "POST", "/api/v1/activations/1001/check", noBody))
	}
	for range ledger.EarlierMax + 1 {
		contact()
	}
	for _, action := range []string{"statement.send", "statement.fail"} {
		if n := strings.Count(string(b.export()), action); n != 1 {
			t.Fatalf("the audit log has %s %d times, want once", action, n)
		}
	}

	mailed := b.statement()
	takes.Store(true)
	contact()
	if len(taken) == 0 {
		t.Fatal("the vendor got no statement")
	}
	s, err := ledger.Parse(<-taken)
	if err != nil {
		t.Fatal(err)
	}
	if found := s.Since(mailed); found[0].Kind != ledger.KindContinues {
		t.Errorf("after a statement by email, the vendor finds %v", found)
	}
}

func TestOneStatementForEachVendor(t *testing.T) { // [LINK-4] [SOLD-5]
	var taken atomic.Int32
	vendor := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { taken.Add(1) }))
	defer vendor.Close()
	b := newBed(t)
	a, addresses := b.admin.activations, map[string]string{"1": vendor.URL, "2": vendor.URL, "3": vendor.URL + "/other"}
	for id := range addresses {
		b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText(id, "2001")), http.StatusCreated, nil)
	}
	for month := int32(1); month <= 2; month++ {
		b.Time = b.Time.AddDate(0, 1, 0)
		for id, address := range addresses {
			v := activation{License: id, ActivationSettings: ActivationSettings{Address: address, Statements: true}}
			put := func(c *engine.Core, o objects.Object[activation]) error {
				return a.kind.Put(c, cmp.Or(o.ID, c.NextObjectID(catalog.ObjectActivation)), &v)
			}
			store := func() error { return objects.EditOne(t.Context(), a.kind, id, put) }
			err := errors.Join(store(), a.sendStatement(t.Context(), &v), store())
			if err != nil || v.Stated != b.Time.Unix() {
				t.Fatalf("license %s is stated at %d: %v", id, v.Stated, err)
			}
		}
		if taken.Load() != 2*month {
			t.Fatalf("two addresses got %d statements in %d months", taken.Load(), month)
		}
	}
}
