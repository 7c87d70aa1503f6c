//go:build !quick

package api

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/pb33f/libopenapi"
)

// Both descriptions are valid documents of OpenAPI 3.1, with every route in them.
func TestOpenAPI(t *testing.T) {
	b := newBed(t)
	for _, side := range []struct {
		handler http.Handler
		routes  []route
	}{{b.staff, b.staffRoutes()}, {b.customers, b.customerRoutes()}} {
		w := httptest.NewRecorder()
		side.handler.ServeHTTP(w, request("GET", "openapi.json", nil))
		document, err := libopenapi.NewDocument(w.Body.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		model, err := document.BuildV3Model()
		if err != nil {
			t.Fatal(err)
		}
		operations := 0
		for _, item := range model.Model.Paths.PathItems.FromOldest() {
			operations += item.GetOperations().Len()
		}
		if document.GetVersion() != "3.1.0" || operations != len(side.routes) {
			t.Errorf("version %s, %d operations of %d", document.GetVersion(), operations, len(side.routes))
		}
	}
}
