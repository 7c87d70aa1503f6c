package admin

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/admin/access"
	"muster/internal/testing/reference"
)

// Every route that docs/operate/api.md names exists. openapi.json has all of them, see TestOpenAPI.
func TestDocumentedRoutesExist(t *testing.T) {
	page, err := os.ReadFile("../docs/operate/api.md")
	if err != nil {
		t.Fatal(err)
	}
	routes, named := newBed(t).admin.routes(), regexp.MustCompile("`([A-Z]+ /[^`]*)`").FindAllSubmatch(page, -1)
	for _, name := range named {
		if !slices.ContainsFunc(routes, func(rt route) bool { return rt.Method+" "+rt.Path == string(name[1]) }) {
			t.Errorf("docs/operate/api.md has %s, which is no route", name[1])
		}
	}
	if len(named) < 5 {
		t.Errorf("docs/operate/api.md names %d routes", len(named))
	}
}

var validator = reference.NewValidator(newSchemas())

// asDescribed holds an answer against the description of its route: its status,
// its media type, and every field of its JSON. Every answer of every test in this
// package goes through it.
func (b *bed) asDescribed(r *http.Request, answer *http.Response) {
	b.t.Helper()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	answer.Body = io.NopCloser(bytes.NewReader(body))
	rt, known := routesByPattern[b.pattern(r)]
	if !known || answer.StatusCode >= 300 { // a problem is looked at by who expects it
		return
	}
	if !slices.Contains(rt.Statuses(), answer.StatusCode) {
		b.t.Errorf("%s %s answers %d, which is not described", r.Method, r.URL.Path, answer.StatusCode)
	}
	media, _, _ := strings.Cut(answer.Header.Get("Content-Type"), ";")
	if rt.Handler.Out == nil {
		if len(body) > 0 {
			b.t.Errorf("%s %s answers with a body, which is not described", r.Method, r.URL.Path)
		}
		return
	}
	if _, described := newSchemas().Content(rt.Handler.Out)[media]; !described && media != "text/csv" {
		b.t.Errorf("%s %s answers %s, which is not described", r.Method, r.URL.Path, media)
	}
	if t := reflect.TypeOf(rt.Handler.Out); t.Kind() == reflect.Struct && media == "application/json" {
		if err := validator.Validate(t, body); err != nil {
			b.t.Errorf("%s %s: %v in %s", r.Method, r.URL.Path, err, body)
		}
	}
}

func TestReference(t *testing.T) {
	reference.CheckAPIs(t, reference.API[access.Scope]{
		Page: "admin-api", Title: "Routes of the license server", About: newBed(t).admin.about(),
		Introduction: "[The HTTP APIs](../operate/api.md) explains tokens, errors and pages. In the examples, " +
			"`MUSTER_URL` is the portal's address,\nsuch as `http://127.0.0.1:48080`. `MUSTER_TOKEN` comes from " +
			"[muster token create](muster.md#muster-token-create).",
	})
}
