package e2e

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/cmd/muster/operator"
	"muster/cmd/muster/program"
	shared "muster/internal/cli"
	"muster/internal/testing/testclock"
	"muster/license"
)

// apiRun is what a command line came to.
type apiRun struct {
	code           int
	stdout, stderr string
}

// runAPI runs one of the commands that talk to a server.
func runAPI(t *testing.T, stdin string, args ...string) apiRun {
	t.Helper()
	root := &cobra.Command{Use: "muster", SilenceUsage: true, SilenceErrors: true}
	operator.AddCommands(root)
	shared.Finish(root, nil)
	var stdout, stderr bytes.Buffer
	root.SetIn(strings.NewReader(stdin))
	root.SetOut(&stdout)
	root.SetErr(&stderr)
	code := program.ExitOK
	if _, err := shared.Execute(t.Context(), root, args); err != nil {
		code = program.ExitCode(err)
		stderr.WriteString(err.Error())
	}
	return apiRun{code, stdout.String(), stderr.String()}
}

// runAgreeing is runAPI for an operator who adds --yes when a command asks for that.
func runAgreeing(t *testing.T, stdin string, args ...string) apiRun {
	t.Helper()
	r := runAPI(t, stdin, args...)
	if strings.Contains(r.stderr, "To agree, add --yes") {
		return runAPI(t, stdin, append(args, "--yes")...)
	}
	return r
}

// secretFile saves a token or a password for a flag.
func secretFile(t *testing.T, secret string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(path, []byte(secret+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// cli is an operator on the machine of a running server.
type cli struct {
	*world
	file string // a license file of organization 2001
}

func newCLI(t *testing.T) *cli {
	t.Helper()
	for _, name := range []string{"MUSTER_URL", "MUSTER_TOKEN", "MUSTER_DATA"} {
		t.Setenv(name, "")
	}
	c := &cli{world: newWorld(t)}
	t.Setenv("MUSTER_DATA", c.config.Data)
	c.file = filepath.Join(t.TempDir(), "1001.lic")
	if err := os.WriteFile(c.file, c.license("1001", 1), 0o600); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *cli) license(id string, revision uint32) []byte {
	c.t.Helper()
	now := time.Now().Unix()
	header := []license.Field{{Name: "LicenseId", Value: id}, {Name: "OrganizationID", Value: "2001"}, {Name: "Bindings", Value: "key"}}
	items := [][]license.Field{item("scans", "scan", "1000"), item("seats", "device-yearly", "50")}
	file, err := license.Draft(header, items, now)
	if err != nil {
		c.t.Fatal(err)
	}
	if file, err = license.Activate(file, []license.UUID{c.p.Identity.Public.UUID()}, now); err != nil {
		c.t.Fatal(err)
	}
	file.Revision = revision
	text, err := file.Sign(c.vendor)
	if err != nil {
		c.t.Fatal(err)
	}
	return text
}

// ok runs a command that must succeed; each of wanted must be in its output.
func (c *cli) ok(args []string, wanted ...string) apiRun {
	c.t.Helper()
	return c.okWith("", args, wanted...)
}

func (c *cli) okWith(stdin string, args []string, wanted ...string) apiRun {
	c.t.Helper()
	r := runAgreeing(c.t, stdin, args...)
	if r.code != program.ExitOK {
		c.t.Fatalf("muster %q: exit code %d: %s", args, r.code, r.stderr)
	}
	for _, w := range wanted {
		if !strings.Contains(r.stdout+r.stderr, w) {
			c.t.Errorf("muster %q: no %q in\n%s%s", args, w, r.stdout, r.stderr)
		}
	}
	return r
}

// fails runs a command that must end with a code and an error that has the words.
func (c *cli) fails(code int, words string, args ...string) {
	c.t.Helper()
	failsAPI(c.t, code, words, args...)
}

func failsAPI(t *testing.T, code int, words string, args ...string) {
	t.Helper()
	run := runAgreeing
	if strings.Contains(words, "--yes") {
		run = runAPI
	}
	if r := run(t, "", args...); r.code != code || !strings.Contains(r.stderr, words) || r.stdout != "" {
		t.Errorf("muster %q: exit code %d, %q, want %d and %q; output %q", args, r.code, r.stderr, code, words, r.stdout)
	}
}

// words splits a command line that has no blanks in its arguments.
func words(line string) []string { return strings.Fields(line) }

// The operator's journey: from an empty server to a license key that works. [OPS-3]
func TestAPIJourney(t *testing.T) { // [IMP-1] [PRJ-3] [FILE-3]
	c := newCLI(t)
	c.ok(words("status"), c.p.Identity.Public.UUID().String(), "serving", "127.0.0.1")
	c.ok(words("import "+c.file), "license 1001 (DBR)", "1001/scans", "device-yearly", "next: muster key 2001-")
	c.ok(words("import "+c.file), "here already, nothing changed", "next: muster key 2001-")
	c.okWith(string(c.license("1001", 2)), words("import -"), "updated to revision 2")
	id := c.p.Store.Core.Catalog().Projects[1].ID
	key := c.ok(words("key "+id), "warning: tcp://127.0.0.1:")
	if strings.Count(key.stdout, "\n") != 1 {
		t.Errorf("the license key does not stand alone on the output: %q", key.stdout)
	}
	parsed, err := license.ParseLicenseKey(key.stdout)
	if err != nil || parsed.ProjectID != id {
		t.Errorf("key %v, %v", parsed.LogValue(), err)
	}
	c.ok(words("license list"), "1001", "2001", "Acme Inc")
	c.ok(words("license show 1001"), "revision", "DM_1001_", c.p.Identity.Public.UUID().String())
	if r := c.ok(words("license show 1001 --text")); r.stdout != string(c.p.Store.Core.Catalog().Licenses[1].Text) {
		t.Errorf("text %q", r.stdout)
	}
	c.ok(words("item list"), "1001/seats", "active", testclock.FarDay)
	c.ok(words("item show 1001/scans"), "1D, QR", "1050", "7d")
	c.fails(program.ExitFailed, "no item", words("item show 1001/none")...)
	c.fails(program.ExitFailed, "no license file", words("license show 1002")...)
	c.fails(program.ExitFailed, "no project", words("key 2001-0")...)
}

func TestAPIImportTarget(t *testing.T) { // [IMP-1]
	c := newCLI(t)
	c.ok([]string{"import", c.file, "--new-project", "Ware house"}, "1001")
	id := c.p.Store.Core.Catalog().Projects[1].ID
	c.ok(words("project list"), "Ware house", id)
	c.okWith(string(c.license("1002", 1)), words("import - --project "+id), "next: muster key "+id)
	c.ok(words("project show "+id), "1001/scans", "1002/seats", "Ware house", "none")
	c.fails(program.ExitUsage, "not both", "import", c.file, "--project", id, "--new-project", "n")
	c.fails(program.ExitUsage, "is empty", "import", c.file, "--new-project", " ")
	c.fails(program.ExitFailed, "no such file", words("import nowhere.lic")...)
	c.fails(program.ExitUsage, `expected "muster import FILE|- [KEY.pub] [flags]"`, words("import")...)
	large := filepath.Join(t.TempDir(), "large")
	if err := os.WriteFile(large, make([]byte, license.FileSizeMax+1), 0o600); err != nil {
		t.Fatal(err)
	}
	c.fails(program.ExitFailed, "probably another file", "import", large)
	bad := filepath.Join(t.TempDir(), "bad")
	if err := os.WriteFile(bad, bytes.Replace(c.license("1003", 1), []byte("1000"), []byte("9000"), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	c.fails(program.ExitFailed, "changed after Acme Inc signed it", "import", bad) // [FILE-1]
}

func TestAPIProjects(t *testing.T) { // [PRJ-1] [PRJ-3] [PRJ-6]
	c := newCLI(t)
	c.ok(words("import " + c.file))
	c.ok(words("project create --name Docks --suffix docks --items 1001/seats,1001/scans"), "2001-docks", "1001/seats, 1001/scans", "set by the operator")
	c.ok(words("project edit 2001-docks --name Yard --disable --default"), "Yard", "disabled", "yes")
	c.ok(words("key 2001-docks"), "warning: project 2001-docks is disabled")
	c.ok(words("project edit 2001-docks --enable --default-order"), "usage order         default")
	c.okWith("hush hush\n", words("project edit 2001-docks --password - --password-grace 7d"), "warning: the license key of 2001-docks changed", "old password until")
	c.ok(words("project edit 2001-docks --password-grace 0s"))
	p, _ := c.p.Store.Core.Catalog().Project("2001-docks")
	if p.Password != "hush hush" || len(p.Old) > 0 || p.Disabled || !p.Default {
		t.Errorf("project %+v", p)
	}
	if r := c.ok(words("project show 2001-docks")); strings.Contains(r.stdout, "hush") {
		t.Errorf("the password is shown: %s", r.stdout)
	}
	c.ok([]string{"project", "edit", "2001-docks", "--clear", "items"})
	if p, _ := c.p.Store.Core.Catalog().Project("2001-docks"); len(p.Items) != 0 {
		t.Errorf("items %v", p.Items)
	}
	c.fails(program.ExitUsage, "nothing to change", words("project edit 2001-docks")...)
	c.fails(program.ExitUsage, "not both", words("project edit 2001-docks --enable --disable")...)
	c.fails(program.ExitUsage, "--password-grace", words("project edit 2001-docks --password-grace soon")...)
	c.fails(program.ExitUsage, "the password is empty", words("project edit 2001-docks --password -")...)
	c.fails(program.ExitUsage, "--name", words("project create")...)
	c.fails(program.ExitFailed, "no item", words("project edit 2001-docks --items 1001/none")...)
	c.fails(program.ExitFailed, `no item "1001/none"`, words("project create --name n --items 1001/none")...)
	for _, name := range []string{"..", "a/b", "2001-docks"} { // the name goes into a path
		c.ok([]string{"project", "create", "--name", name}, name)
		c.fails(program.ExitFailed, "already", "project", "create", "--name", name)
	}
	c.fails(program.ExitFailed, `no project "n"`, "project", "show", "n")
	c.fails(program.ExitUsage, "no command", words("project discard 2001-docks")...)
	c.fails(program.ExitUsage, "--nmae", words("project edit 2001-docks --nmae n")...)
}

func TestUnknownCommand(t *testing.T) {
	if r := runMuster(t, "projct", "list"); r.code != program.ExitUsage || !strings.Contains(r.stderr, `did you mean "project"?`) {
		t.Errorf("exit code %d, %q", r.code, r.stderr)
	}
}

func TestAPITokens(t *testing.T) {
	c := newCLI(t)
	r := c.ok(words("token create --name monitor --scope read --expires 90d"), `token 1, "monitor", scope read, expires `)
	secret := strings.TrimSpace(r.stdout)
	c.ok(words("token list"), "monitor", "read")
	c.ok([]string{"item", "list", "--token", secretFile(t, secret)}, "ITEM")
	c.fails(program.ExitFailed, "permission denied", "project", "create", "--name", "n", "--token", secretFile(t, secret))
	c.ok([]string{"status", "--url", c.p.Plane.URL, "--token", secretFile(t, secret)}, "serving")
	t.Setenv("MUSTER_URL", c.p.Plane.URL+"/")
	t.Setenv("MUSTER_TOKEN", secret)
	c.ok(words("status"), "serving")
	t.Setenv("MUSTER_URL", "")
	t.Setenv("MUSTER_TOKEN", "")
	c.ok(words("token revoke 1"), "token 1 is revoked")
	c.fails(program.ExitFailed, "token refused", "item", "list", "--token", secretFile(t, secret))
	c.fails(program.ExitFailed, "no token 1", words("token revoke 1")...)
	c.fails(program.ExitUsage, "--scope", words("token create --name n")...)
	c.fails(program.ExitFailed, "expected metrics, read or write", words("token create --name n --scope all")...)
}

func TestAPIVendorKeysAndAddresses(t *testing.T) { // [FILE-5] [PRJ-4]
	c := newCLI(t)
	other := newWorld(t).vendor
	public, err := other.Public().MarshalText()
	if err != nil {
		t.Fatal(err)
	}
	c.okWith(string(public), words("vendor-key add -"), other.ID, "next: muster import")
	c.okWith(string(public), words("vendor-key add -"), "trusted already")
	c.ok(words("vendor-key list"), other.ID, "added", c.world.vendor.ID, "configured")
	c.ok(words("address list"), "no address is set", "tcp://127.0.0.1:")
	c.ok(words("address set tcp://a.example:4808 tcp://b.example:4808"), "tcp://a.example:4808\ntcp://b.example:4808\n", "warning: every license key changed")
	c.ok(words("address clear"), "no address is set")
	c.fails(program.ExitFailed, "expected tcp://host:port", words("address set a.example:0")...)
	c.ok(words("address set a.example"), "tcp://a.example:")
	c.ok(words("address set tcp://a.example:4808 udp://a.example:4808"), "udp://a.example:4808")
	c.fails(program.ExitFailed, "only udp:// addresses", words("address set udp://a.example:4808")...)
	c.fails(program.ExitUsage, `expected "muster address set `, words("address set")...)
}

// The key that verified an import is trusted for good, also without --vendor-key.
func TestVendorKeyIsKept(t *testing.T) { // [FILE-5]
	c := newCLI(t)
	c.ok(words("import " + c.file))
	c.stop()
	c.config.Trusted = &license.KeyRing{}
	c.start()
	c.ok(words("vendor-key list"), c.vendor.ID)
	c.ok(words("item show 1001/seats"), "active")
}

// Data of muster 0.2.0 has no such key. A server that is started with it and without
// --vendor-key says so, and still names its items.
func TestVendorKeyForgotten(t *testing.T) { // [FILE-5]
	c := newCLI(t)
	c.stop()
	const missing = "start the server with the same --vendor-key"
	if said := mustMuster(t, "restore", filepath.Join("testdata", "format-1.tar.zst"), "--data", c.config.Data, "--replace"); !strings.Contains(said, "100001/seats") || !strings.Contains(said, missing) {
		t.Errorf("restore says %q", said)
	}
	c.config.Trusted = &license.KeyRing{}
	age := time.Since(time.Date(2026, 11, 24, 23, 0, 0, 0, time.UTC)) // of the backup, whose license lasts a year
	c.config.Now = func() int64 { return time.Now().Add(-age).UnixNano() }
	c.start()
	var said strings.Builder
	program.Announce(&said, c.p, c.config.Data)
	if want := "Suspended license files: 1."; !strings.Contains(said.String(), want) {
		t.Errorf("a start without the vendor's key says %q, without %q", said.String(), want)
	}
	c.ok(words("item show 100001/seats"), "suspended", "which signed the license, is not trusted any more")
	c.ok([]string{"vendor-key", "add", filepath.Join("testdata", "format-1.vendor.pub")}, "is trusted from now on")
	c.ok(words("item show 100001/seats"), "state           active")
}

func TestAPIJSON(t *testing.T) {
	c := newCLI(t)
	r := c.ok(words("import " + c.file + " --json"))
	var result admin.ImportResult
	if err := json.Unmarshal([]byte(r.stdout), &result); err != nil || result.Outcome != "imported" {
		t.Errorf("%v in %s", err, r.stdout)
	}
	var key admin.LicenseKey
	if err := json.Unmarshal([]byte(c.ok(words("key --json "+result.Project)).stdout), &key); err != nil || key.Project != result.Project {
		t.Errorf("key %+v, %v", key, err)
	}
}

func TestImportOffersLabels(t *testing.T) {
	c := newCLI(t)
	c.ok(words("import "+c.file), "--device-labels")
	c.okWith(string(c.license("1002", 1)), words("import - --new-project Named --device-labels"), "imported")
	if p := c.p.Store.Core.Catalog().Projects; p[1].DeviceLabels || !p[2].DeviceLabels {
		t.Errorf("labels are allowed: %v and %v, want them only with the flag", p[1].DeviceLabels, p[2].DeviceLabels)
	}
}
