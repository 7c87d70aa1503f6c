package operator

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/admin"
	"muster/internal/terminal"
	"muster/internal/web"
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

// Without the preview, the command can't ask about what a revision takes away.
func TestImportEndsWhenItsPreviewFails(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "preview") {
			t.Errorf("%s %s after the preview has failed", r.Method, r.URL.Path)
		}
		web.Refuse(http.StatusServiceUnavailable, "no-leader", "no node leads").Write(w)
	}))
	defer s.Close()
	file := filepath.Join(t.TempDir(), "acme.lic")
	if err := os.WriteFile(file, []byte("a license"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("MUSTER_TOKEN", "token")
	fails(t, false, "no node leads", "import", file, "--url", s.URL)
}
