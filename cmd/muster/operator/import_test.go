package operator

import (
	"bytes"
	"strings"
	"testing"

	"muster/admin"
	"muster/internal/terminal"
)

// An import says which items permit nothing.
func TestImportOfNothing(t *testing.T) {
	var out bytes.Buffer
	showImport(&table{terminal.NewTable(&out)}, &admin.ImportResult{Outcome: "imported", Items: []admin.Item{
		{Name: "1001/old", State: "expired", Quota: 5}, {Name: "1001/none", State: "active"}, {Name: "1001/revoked", State: "revoked", Revoked: true},
	}})
	for text, want := range map[string]bool{"item 1001/old has ended": true, "item 1001/none has a quota of 0": true, "item 1001/revoked has": false} {
		if strings.Contains(out.String(), text) != want {
			t.Errorf("%q: want %v\n%s", text, want, &out)
		}
	}
}
