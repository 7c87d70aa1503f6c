package e2e

import (
	"os"
	"testing"

	"muster/internal/testing/proof"
)

func TestKilledDemoLeavesNoServer(t *testing.T) {
	proof.Long(t)
	d := startDemo(t, "--devices", "20", "--dir", t.TempDir())
	if err := d.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	proof.Until(t, "the demo's server has ended", func() bool {
		_, err := os.Readlink("/proc/" + d.facts["process"] + "/exe") // a zombie has none
		return err != nil
	})
}
