package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/client"
	"muster/cmd/muster/program"
	"muster/internal/testing/proof"
	"muster/license/ledger"
)

// An operator makes usage statements, and restores a backup in between. The first device that
// comes back tells the server that it knew more, and the vendor reads when and why.
func TestStatements(t *testing.T) { // [LEDG-2] [LEDG-3]
	c := newCLI(t)
	dir := t.TempDir()
	path := func(name string) string { return filepath.Join(dir, name) }
	c.fails(program.ExitFailed, "import a license file first", "statement", "export", path("none.txt"))
	if _, err := os.Stat(path("none.txt")); err == nil {
		t.Error("a statement that was not made left a file")
	}
	device := c.client(c.importItems(item("scans", "scan", "1000")), client.State{})
	receipts := ""
	checkIn := func() {
		t.Helper()
		if _, err := device.CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11, Modules: []string{"QR"}}); err != nil {
			t.Fatal(err)
		}
		receipt, err := device.ReportForReceipt(t.Context(), client.Count{Module: "QR", Count: 3})
		if err != nil || receipt == "" {
			t.Fatalf("receipt %q: %v", receipt, err)
		}
		receipts += receipt + "\n"
	}
	read := func(name string) *ledger.Statement {
		t.Helper()
		text, err := os.ReadFile(path(name))
		if err != nil {
			t.Fatal(err)
		}
		s, err := ledger.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	c.ok([]string{"backup", path("backup")})
	checkIn() // so that the next minute is another one than in the backup, whenever it is closed
	c.ok([]string{"statement", "export", path("june.txt")}, "send it to the vendor")
	c.fails(program.ExitUsage, "there already", "statement", "export", path("june.txt"))
	c.fails(program.ExitFailed, `["Acme Inc"]`, "statement", "export", "--vendor", "Beta", path("none.txt"))
	checkIn()
	checkIn()

	c.stop()
	mustMuster(t, "restore", path("backup"), "--data", c.config.Data, "--replace", "--reason", "the disk broke")
	c.start()
	checkIn()
	c.ok(words("statement list"), "put back to an older copy", `"the disk broke"`)
	c.ok(words("audit list"), "server.restore")
	proof.NextSecond() // receipts of a statement's own second may be later than it
	c.ok([]string{"statement", "export", path("july.txt")})
	june, july := read("june.txt"), read("july.txt")
	if n := june.Items[0].Totals.Uses; n != 3 {
		t.Errorf("3 scans are stated as %d", n)
	}
	// The statement of July lacks the scans that were reported since the backup. [LEDG-4]
	if f, err := june.Withheld(receipts); err != nil || len(f) != 0 {
		t.Errorf("%+v, %v", f, err)
	}
	if f, err := july.Withheld(receipts); err != nil || len(f) != 1 || f[0].Kind != ledger.KindWithheld {
		t.Errorf("%+v, %v", f, err)
	}
	v := july.View(june)
	if v.Wrong() || len(v.Findings) < 2 || v.Findings[0].Kind != ledger.KindRestored || !strings.Contains(v.Findings[len(v.Findings)-1].Text, "the disk broke") {
		t.Errorf("%+v", v.Findings)
	}
}
