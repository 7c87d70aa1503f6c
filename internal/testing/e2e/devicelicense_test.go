package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/client"
	"muster/client/spool"
	"muster/internal/machine"
	"muster/internal/testing/proof"
)

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// runsAlone gets a device license for an application, and runs it here and as a copy on another machine.
func runsAlone(t *testing.T, vendorKey string, issue func(code string) string) {
	t.Helper()
	dir := t.TempDir()
	inDir := func(o *spool.StartOptions) { o.Dir = dir }
	code, err := spool.DeviceCode("DBR", inDir)
	if err != nil {
		t.Fatal(err)
	}
	text := issue(code.String())
	app, err := spool.Start(text, vendorKey, "DBR", spool.WithVersion(11), inDir)
	if err != nil {
		t.Fatal(err)
	}
	defer app.Close()
	if !app.Valid() {
		t.Error("the application is not licensed")
	}
	ring, err := spool.VendorKeys(vendorKey)
	if err != nil {
		t.Fatal(err)
	}
	copied, err := client.New(client.Options{LicenseKey: text, Vendor: ring, State: client.State{UUID: code.Client}, Machine: machine.Facts{{1}, {2}, {3}, {4}}})
	if err != nil {
		t.Fatal(err)
	}
	defer copied.Close()
	if _, err := copied.CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11}); err == nil || !strings.Contains(err.Error(), "for another device") {
		t.Errorf("a copy on another machine: %v", err)
	}
}

// The three commands of the guide license a machine. No server takes part. [ALONE-1] [ALONE-2] [ALONE-3]
func TestDeviceLicenseOfVendor(t *testing.T) {
	proof.Long(t)
	dir := t.TempDir()
	if out, err := exec.Command("go", "build", "-o", dir+"/", "muster/cmd/muster-vendor", "muster/examples/desktop").CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	var commands []string
	for line := range strings.Lines(readFile(t, "../../../docs/operate/offline.md")) {
		if command, ok := strings.CutPrefix(line, "$ muster-vendor "); ok {
			commands = append(commands, "./muster-vendor "+command)
		}
	}
	if len(commands) != 3 {
		t.Fatalf("the guide has these commands: %q", commands)
	}
	run := func(command string) string {
		shell := exec.Command("sh", "-c", command)
		shell.Dir, shell.Env = dir, append(os.Environ(), "XDG_STATE_HOME="+dir)
		out, err := shell.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	run(commands[0])
	run(commands[1])
	_, code, _ := strings.Cut(run("./desktop acme.key.pub"), "Device code: ")
	run(strings.Replace(commands[2], "DEVICE-CODE", code, 1))
	if out := run("./desktop acme.key.pub till-1.txt"); !strings.HasPrefix(out, "Licensed by ") {
		t.Errorf("the example says %q", out)
	}
	runsAlone(t, readFile(t, filepath.Join(dir, "acme.key.pub")), func(code string) string {
		return run("./muster-vendor device-license -y --key acme.key shop.lic " + code + " 2>/dev/null")
	})
}

func TestDeviceLicenseOfOperator(t *testing.T) { // [ALONE-2] [ALONE-3]
	c := newCLI(t)
	c.ok([]string{"import", c.file})
	public, err := c.vendor.Public().MarshalText()
	if err != nil {
		t.Fatal(err)
	}
	runsAlone(t, string(public), func(code string) string {
		c.fails(1, "with --item", "device-license", "issue", code)
		c.fails(2, "can't be taken back. Issue it?\nTo agree, add --yes", "device-license", "issue", code, "--item", "1001/seats")
		text := c.ok(words("device-license issue " + code + " --item 1001/seats --label Press --yes")).stdout
		c.ok(words("device-license list"), "Press", "1001/seats")
		c.ok(words("device-license show 1"), "musterdevice1")
		c.ok(words("item queue 1001/seats"), "waiting")
		return text
	})
}
