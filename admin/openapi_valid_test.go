//go:build !quick

package admin

import (
	"io"
	"testing"

	"github.com/pb33f/libopenapi"
)

// The description is a valid document of OpenAPI 3.1, with every route in it.
func TestOpenAPI(t *testing.T) { // [OPS-3]
	b := newBed(t)
	answer := b.send(request("", "GET", "/api/v1/openapi.json", noBody))
	data, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	document, err := libopenapi.NewDocument(data)
	if err != nil {
		t.Fatal(err)
	}
	model, err := document.BuildV3Model()
	if err != nil {
		t.Fatal(err)
	}
	if document.GetVersion() != "3.1.0" {
		t.Errorf("version %s", document.GetVersion())
	}
	seen := map[string]bool{}
	operations := 0
	for _, item := range model.Model.Paths.PathItems.FromOldest() {
		for _, op := range item.GetOperations().FromOldest() {
			operations++
			if op.OperationId == "" || seen[op.OperationId] || op.Summary == "" {
				t.Errorf("operation %q, %q", op.OperationId, op.Summary)
			}
			seen[op.OperationId] = true
		}
	}
	if operations != len(b.admin.routes()) {
		t.Errorf("%d operations, %d routes", operations, len(b.admin.routes()))
	}
}
