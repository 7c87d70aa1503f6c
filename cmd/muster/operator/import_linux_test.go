package operator

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/testing/proof"
)

func TestImportAsksBeforeALoss(t *testing.T) {
	const loss = "Readers: revoked, so 3 devices lose their license"
	file := filepath.Join(t.TempDir(), "a.lic")
	if err := os.WriteFile(file, []byte("LicenseId: 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		command, typed string
		losses         []string
		asks, imports  bool
	}{
		"yes":             {"import " + file, "y\n", []string{loss}, true, true},
		"Enter":           {"import " + file, "\n", []string{loss}, true, false},
		"from the vendor": {"activation import 1", "n\n", []string{loss}, true, false},
		"--yes":           {"import --yes " + file, "n\n", []string{loss}, false, true},
		"no loss":         {"import " + file, "n\n", nil, false, true},
		"a script":        {"import " + file, "", []string{loss}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			var imported atomic.Bool
			s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				imported.Store(r.URL.Path == "/api/v1/license-files")
				_ = json.NewEncoder(w).Encode(admin.ImportPreview{Losses: c.losses})
			}))
			defer s.Close()
			root := &cobra.Command{Use: "muster", SilenceUsage: true, SilenceErrors: true}
			AddCommands(root)
			cli.Finish(root, nil)
			root.SetIn(strings.NewReader(""))
			if c.typed != "" {
				keyboard, terminal := proof.Terminal(t)
				_, _ = keyboard.WriteString(c.typed)
				root.SetIn(terminal)
			}
			var stderr bytes.Buffer
			root.SetOut(io.Discard)
			root.SetErr(&stderr)
			_, err := cli.Execute(t.Context(), root, append(strings.Fields(c.command), "--url", s.URL, "--token", "testdata/token"))
			asked := strings.Contains(stderr.String(), "[y/N]")
			warned := strings.Contains(stderr.String(), "warning: "+loss)
			if asked != c.asks || warned != (c.losses != nil) || imported.Load() != c.imports {
				t.Errorf("imported: %v, error: %v, stderr: %q", imported.Load(), err, &stderr)
			}
		})
	}
}
