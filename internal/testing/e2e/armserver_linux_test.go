package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"muster/bench"
	"muster/internal/testing/proof"
	"muster/license"
)

// The emulator keeps this machine's memory ordering, so the test can't find a race that only ARM processors show.
func TestServerOnARM(t *testing.T) {
	proof.Long(t)
	skipWithout(t, "qemu-aarch64")
	arm := builtForARM(t)
	wantAll(t, "the version", outputOf(t, exec.Command(arm, "version")), "linux/arm64")
	t.Run("demo", func(t *testing.T) {
		out := outputOf(t, exec.Command(arm, "demo", "--duration", "10s", "--devices", "100"))
		wantAll(t, out, out, "both sides agree")
	})
	t.Run("data directory", func(t *testing.T) { exchangeData(t, arm) })
}

// builtForARM returns a script that runs the ARM program in the emulator.
//
// The demo starts its own file again, which the kernel can't run without an entry in binfmt_misc. But os.Executable
// cuts " (deleted)" from the end of a name. So a program with that suffix starts the script instead.
func builtForARM(t *testing.T) string {
	script := filepath.Join(t.TempDir(), "muster")
	build := exec.Command("go", "build", "-o", script+" (deleted)", "muster/cmd/muster")
	build.Env = append(proof.BuildEnv(), "GOARCH=arm64")
	outputOf(t, build)
	const text = "#!/bin/sh\n" + `exec qemu-aarch64 "$0 (deleted)" "$@"`
	if err := os.WriteFile(script, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	return script
}

// exchangeData passes a data directory from this machine's program to the other one, and back. Each of them counts
// uses as client and server, and is killed, so the next one replays its journal.
func exchangeData(t *testing.T, other string) {
	o := crashServer(t, t.TempDir())
	o.Items = [][]license.Field{item("scans", "scan", "1000")}
	server, err := bench.StartServer(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Kill() })
	for round, next := range []string{other, built(t)} {
		use := exec.Command(o.Binary, "use", "3", "--key", secretFile(t, server.Key))
		use.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir()}
		outputOf(t, use)
		server.Kill()
		o.Binary = next
		if err := server.Restart(o); err != nil {
			t.Fatal(err)
		}
		wantServerUses(t, server, uint64(3*(round+1)))
	}
}

func wantServerUses(t *testing.T, server *bench.Server, want uint64) {
	t.Helper()
	items, err := server.Counts(t.Context())
	if err != nil || len(items) != 1 || items[0].Usage.Uses != want {
		t.Fatalf("got %+v, %v; want one item with %d uses", items, err, want)
	}
}
