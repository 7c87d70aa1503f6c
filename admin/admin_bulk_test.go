package admin

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"muster/engine/catalog"
	"muster/internal/input"
	"muster/internal/outbound"
	"muster/internal/testing/bundle"
	"muster/internal/web/rest"
	"muster/protocol"
)

func TestRoutesTakeBundles(t *testing.T) {
	for _, rt := range newBed(t).admin.routes() {
		if bundle.FitsIn(rt.Handler.In) && rt.Bulk == "" {
			t.Errorf("%s %s takes certificates to trust, but has no room for a bundle", rt.Method, rt.Path)
		}
	}
}

func TestTooManyCertificates(t *testing.T) {
	b := newBed(t)
	for _, size := range []int{input.PEMMax + 1, rest.BulkMax} {
		in := jsonBody(`{"trust": {"mode": "ca", "ca": %q}}`, strings.Repeat("x", size))
		p := b.problem(request(localToken, http.MethodPut, "/api/v1/alerts/webhook", in))
		if !strings.Contains(p.Detail, outbound.TrustLimit) {
			t.Errorf("%d bytes: got %q, want the limit for certificates", size, p.Detail)
		}
	}
}

func TestLongestAllowList(t *testing.T) {
	b := newBed(t)
	var names []string
	for n := range catalog.AllowMax {
		names = append(names, fmt.Sprintf(`"%0*d"`, protocol.LabelMax, n))
	}
	var p Project
	in := jsonBody(`{"deviceLabels": true, "allow": [%s]}`, strings.Join(names, ", "))
	b.call(localToken, http.MethodPatch, "/api/v1/projects/"+b.imported(), in, ok, &p)
	if len(p.Allow) != len(names) {
		t.Errorf("the list has %d entries, want %d", len(p.Allow), len(names))
	}
}
