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
)

// The table in docs/API.md has every route, and no others.
func TestRoutesAreDocumented(t *testing.T) {
	documented := documentedRoutes(t)
	documented["GET /openapi.json"] = true // named above the table
	for _, rt := range newBed(t).admin.routes() {
		name := rt.Method + " " + strings.TrimPrefix(rt.Path, "/api/v1")
		if !documented[name] {
			t.Errorf("docs/API.md lacks %s", name)
		}
		delete(documented, name)
	}
	for name := range documented {
		t.Errorf("docs/API.md has %s, which is no route", name)
	}
}

// routesText matches "`GET`, `PUT /a`, `/b`": each of the methods applies to each of the paths.
var routesText = regexp.MustCompile("((?:`[A-Z]+`, )*`[A-Z]+) (/[^`]*`(?:, `/[^`]*`)*)")

// documentedRoutes reads the first column of the tables in docs/API.md.
func documentedRoutes(t *testing.T) map[string]bool {
	page, err := os.ReadFile("../docs/API.md")
	if err != nil {
		t.Fatal(err)
	}
	list := func(text string) []string { return strings.Split(strings.ReplaceAll(text, "`", ""), ", ") }
	routes := map[string]bool{}
	for _, cell := range regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(string(page), -1) {
		for _, m := range routesText.FindAllStringSubmatch(cell, -1) {
			for _, method := range list(m[1]) {
				for _, path := range list(m[2]) {
					path, _, _ = strings.Cut(path, "?")
					routes[method+" "+path] = true
				}
			}
		}
	}
	return routes
}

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
	pattern := b.pattern(r)
	i := slices.IndexFunc(b.admin.routes(), func(rt route) bool { return rt.Method+" "+rt.Path == pattern })
	if i < 0 || answer.StatusCode >= 300 { // a problem is looked at by who expects it
		return
	}
	rt := b.admin.routes()[i]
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
		if err := newSchemas().Valid(t, body); err != nil {
			b.t.Errorf("%s %s: %v in %s", r.Method, r.URL.Path, err, body)
		}
	}
}
