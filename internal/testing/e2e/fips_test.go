package e2e

import (
	"strings"
	"testing"

	"muster/internal/testing/proof"
)

// Commands that need a forbidden algorithm name the setting with which they work.
func TestFIPSOnlyIsRefusedInWords(t *testing.T) {
	proof.FIPSOnly(t, func() {
		t.Chdir(t.TempDir())
		t.Setenv("MUSTER_TOKEN", "none")
		for _, command := range []string{
			"backup out --passphrase --url http://127.0.0.1:1",
			"restore - --data restored",
		} {
			got := runAPI(t, "age-encryption.org/v1\n", words(command)...)
			if got.code == 0 || !strings.Contains(got.stderr, "set GODEBUG=fips140=on ") {
				t.Errorf("muster %s: %+v", command, got)
			}
		}
	})
}
