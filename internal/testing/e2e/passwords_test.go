package e2e

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/admin"
	"muster/client"
	"muster/cmd/muster/program"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/problems"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/server/sim"
)

func (c *cli) keyOf(project string) license.LicenseKey {
	key, err := license.ParseLicenseKey(strings.TrimSpace(c.ok(words("key " + project)).stdout))
	must(c.t, err)
	return key
}

func (c *cli) serves(key license.LicenseKey) bool {
	_, err := c.client(key.String(), client.State{}).CheckIn(c.t.Context(), client.Use{Product: "DBR"})
	return err == nil
}

// writeLicense writes a license into a folder.
func (c *cli) writeLicense(folder, id string) string {
	file := filepath.Join(folder, id+".lic")
	must(c.t, os.WriteFile(file, c.license(id, 1), 0o600))
	return file
}

// importNew imports a license into a project of its own.
func (c *cli) importNew(id string, flags ...string) {
	c.ok(append(words("import "+c.writeLicense(c.t.TempDir(), id)+" --new-project P"+id), flags...))
}

// backUp writes a backup. The result restores it, and starts the server with presets.
func (c *cli) backUp() (restore func(admin.Presets)) {
	backup := filepath.Join(c.t.TempDir(), "backup")
	c.ok(words("backup " + backup))
	return func(presets admin.Presets) {
		c.stop()
		must(c.t, os.RemoveAll(c.config.Data+".before-restore"))
		c.ok(words("restore " + backup + " --replace --yes --reason test --data " + c.config.Data))
		c.config.Presets = presets
		c.start()
	}
}

// servesAt says whether a key is served at the server's present port.
func (c *cli) servesAt(key license.LicenseKey) bool {
	key.Addresses = c.keyOf(key.ProjectID).Addresses
	return c.serves(key)
}

// No door creates a project that another project's key opens. [PRJ-8]
func TestKeyOpensOneProject(t *testing.T) {
	proof.Slow(t)
	c, v := newCLI(t), newVendorSite(t)
	c.importNew("1001")
	if said := c.ok(words("project create --name Lab --items 1001/scans")); said.stderr != "" {
		t.Errorf("project create warns: %s", said.stderr)
	}
	c.restartWith(admin.Presets{LicenseFiles: []string{c.writeLicense(t.TempDir(), "1002")}})
	must(t, c.ring.Add(v.key.Public()))
	c.ok(words("activate --yes " + v.linkOf(v.sell().License)))

	projects := answer[admin.ProjectList](c, "project list").Projects
	if len(projects) != 4 {
		t.Fatalf("%d projects, want 4", len(projects))
	}
	for i, p := range projects {
		own, other := c.keyOf(p.ID), c.keyOf(projects[(i+1)%len(projects)].ID)
		other.ProjectID = p.ID
		bare := other
		bare.Password = ""
		if !c.serves(own) || c.serves(other) || c.serves(bare) || p.Password != own.Password {
			t.Errorf("%s: served by its key %v, by another %v, without a password %v; the list shows %q",
				p.Name, c.serves(own), c.serves(other), c.serves(bare), p.Password)
		}
	}
}

// With --no-password, a project is open, and is no health problem. [PRJ-8]
func TestPasswordIsDeclined(t *testing.T) {
	proof.Slow(t)
	c, v := newCLI(t), newVendorSite(t)
	c.importNew("1001", "--no-password")
	c.fails(program.ExitUsage, "--no-password", "project", "create", "--name", "Lab", "--password", "")
	c.fails(program.ExitUsage, "not both", words("project create --name Lab --password - --no-password")...)
	c.ok(words("project create --name Lab --no-password"))
	must(t, c.ring.Add(v.key.Public()))
	c.ok(words("activate --yes --no-password " + v.linkOf(v.sell().License)))
	projects := answer[admin.ProjectList](c, "project list").Projects
	for _, p := range projects {
		if p.PasswordSet || !p.NoPassword || !p.OpenToOthers {
			t.Errorf("%s is not declared open: %+v", p.Name, p)
		}
	}
	if problems := answer[admin.Server](c, "status").Problems; len(projects) != 3 || len(problems) > 0 {
		t.Errorf("%d projects with the problems %v, want 3 without any", len(projects), problems)
	}
}

// A project of 1.3 without a password is a health problem beside another one. Each remedy ends it without an outage.
// [PRJ-8] [ACT-2]
func TestOpenProjectIsAProblem(t *testing.T) {
	for i, remedy := range []string{"close it", "declare it open"} {
		t.Run(remedy, func(t *testing.T) {
			c := newCLI(t)
			problems := func() []problems.Lasting { return answer[admin.Server](c, "status").Problems }
			c.importWithoutPassword("1001")
			old := c.keyOf("2001-100001")
			if list := problems(); len(list) > 0 {
				t.Fatalf("the only project has the problems %v", list)
			}
			c.importNew("1002")
			list := problems()
			if len(list) != 1 || list[0].Kind != "open-project" {
				t.Fatalf("got the problems %v, want open-project", list)
			}
			c.wantReady()
			command := strings.Split(list[0].Advice, `"`)[1+2*i]
			c.okWith("a new password\n", words(strings.TrimPrefix(command, "muster ")+" --yes"))
			if !c.serves(old) || !c.serves(c.keyOf("2001-100001")) {
				t.Errorf("after %q, the old key or the new one is refused", command)
			}
			c.ok(words("project edit 2001-100001 --password-grace 0s --yes"))
			c.restartWith(admin.Presets{})
			if list, open := problems(), c.servesAt(old); len(list) > 0 || open != (remedy == "declare it open") {
				t.Errorf("after %q: problems %v, the old key is served: %v", command, list, open)
			}
		})
	}
}

// importWithoutPassword imports a license as 1.3 did by default.
func (c *cli) importWithoutPassword(id string) {
	text := c.license(id, 1)
	must(c.t, c.p.Decider.Do(c.t.Context(), func(core *engine.Core) error {
		_, err := sim.Import(core, text, catalog.ImportTarget{})
		return err
	}))
}

func (c *cli) wantReady() {
	c.t.Helper()
	r, err := http.Get(c.p.Plane.URL + "/readyz")
	must(c.t, err)
	r.Body.Close()
	if r.StatusCode != http.StatusOK {
		c.t.Errorf("/readyz answers %s", r.Status)
	}
}

// A project that gets the id of a lost or deleted one does not get its key. [PRJ-8]
func TestKeyIsNeverReused(t *testing.T) {
	proof.Slow(t)
	c := newCLI(t)
	c.importNew("1001")
	restore := c.backUp()
	create := func(name string) license.LicenseKey {
		c.ok(words("project create --items 1001/scans --suffix team --name " + name))
		return c.keyOf(name)
	}
	contractor := create("Contractor")
	restore(admin.Presets{})
	payroll := create("Payroll")
	if c.servesAt(contractor) {
		t.Error("after a restore, the key of Contractor opens Payroll")
	}
	c.ok(words("project create --suffix unused --name Unused"))
	unused := c.keyOf("Unused")
	c.ok(words("project delete Unused --yes"))
	c.ok(words("project create --items 1001/scans --suffix unused --name Successor"))
	if c.serves(unused) || !c.serves(payroll) {
		t.Errorf("the key of a deleted project is served: %v, that of Payroll: %v", c.serves(unused), c.serves(payroll))
	}
}

// The settings create a lost project again with its key, and give that key to no other license. [PRJ-8]
func TestSettingsKeepTheKey(t *testing.T) {
	proof.Slow(t)
	c := newCLI(t)
	restore := c.backUp()
	restore(admin.Presets{LicenseFiles: []string{c.file}})
	key := c.keyOf("2001-100001")
	bare := key
	bare.Password = ""
	restore(admin.Presets{LicenseFiles: []string{c.file}})
	if !c.servesAt(key) || c.servesAt(bare) {
		t.Errorf("the key is served: %v, without its password: %v", c.servesAt(key), c.servesAt(bare))
	}
	restore(admin.Presets{LicenseFiles: []string{c.writeLicense(t.TempDir(), "1002")}})
	if c.servesAt(key) {
		t.Error("the key opens the project of another license")
	}
}

// A server of 1.3 that keeps only its identity creates its projects at each start. Its keys still work. [PRJ-8]
func TestSettingsKeepKeysOfOldServer(t *testing.T) {
	proof.Slow(t)
	c, folder := newCLI(t), t.TempDir()
	c.stop()
	path := filepath.Join(c.config.Data, "identity.json")
	identity, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, bytes.Replace(identity, []byte(`"after13"`), []byte(`"recent"`), 1), 0o600))
	c.start()
	c.writeLicense(folder, "1001")
	presets := admin.Presets{LicenseFiles: []string{folder}}
	c.restartWith(presets)

	mac := hmac.New(sha256.New, c.p.Identity.TokenKey[:])
	mac.Write([]byte("muster project password v1\x002001-100001"))
	key := c.keyOf("2001-100001")
	for _, key.Password = range []string{"", base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:12])} {
		if !c.serves(key) {
			t.Errorf("the key of 1.3 with the password %q is refused", key.Password)
		}
	}
	c.writeLicense(folder, "1002")
	c.restartWith(presets)
	if later := answer[admin.Project](c, "project show 2001-100002"); later.OpenToOthers {
		t.Error("a project that 1.3 has never created is open")
	}
}

func TestProjectNamesAreUnique(t *testing.T) {
	c := newCLI(t)
	for range 2 { // a script may run again
		c.ok(words("import " + c.file + " --new-project P1001"))
	}
	c.ok(words("project create --name Lab"))
	const taken = `project 2001-100001 has the name "P1001" already`
	second := c.writeLicense(t.TempDir(), "1002")
	for _, line := range []string{
		"project create --name p1001", "project edit Lab --name P1001", "import " + second + " --new-project P1001",
	} {
		c.fails(program.ExitFailed, taken, words(line)...)
	}
	c.ok(words("project edit Lab --name LAB"))

	title := answer[admin.ImportPreview](c, "import --preview "+second).ProjectName
	c.ok([]string{"project", "create", "--name", title})
	c.ok([]string{"project", "create", "--name", title + " (1002)"})
	c.ok([]string{"key", answer[admin.ImportResult](c, "import "+second).ProjectName})
}
