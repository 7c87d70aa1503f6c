package remedies

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"muster/internal/testing/proof"
)

// TestSellingOnline runs docs/sell/selling-online.md, with the built packages and a real Caddy. The tests themselves
// are in testdata/shop, since the buyer's program and the receiver are in Python.
func TestSellingOnline(t *testing.T) {
	proof.Long(t)
	for _, tool := range []string{"apt", "caddy", "docker-compose", "gcc"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not installed", tool)
		}
	}
	for _, way := range []string{"packages", "compose"} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			s := emptyScene(t)
			s.take("the machine", all(on('a'), func(*scene) error { return shopFiles() }))
			s.take("the page", sudo("programs/shop/machine.sh; programs/shop/run.sh --way "+way))
			t.Log(s.names["OUTPUT"])
		})
	}
}

var shopFiles = sync.OnceValue(func() error {
	cmd := exec.Command("testdata/shop/files.sh", filepath.Join(programs, "shop"))
	cmd.Env = proof.BuildEnv()
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return nil
})
