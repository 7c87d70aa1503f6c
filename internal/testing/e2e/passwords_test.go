package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/admin"
	"muster/client"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/server"
)

func (c *cli) restartWithPasswords(setting server.Passwords) {
	c.stop()
	c.config.ProjectPasswords = setting
	c.start()
}

func (c *cli) keyOf(project string) license.LicenseKey {
	key, err := license.ParseLicenseKey(strings.TrimSpace(c.ok(words("key " + project)).stdout))
	must(c.t, err)
	return key
}

func (c *cli) serves(key license.LicenseKey) bool {
	_, err := c.client(key.String(), client.State{}).CheckIn(c.t.Context(), client.Use{Product: "DBR"})
	return err == nil
}

// importNew imports a license into a project of its own, and returns what the command said.
func (c *cli) importNew(id string) string {
	file := filepath.Join(c.t.TempDir(), "new.lic")
	must(c.t, os.WriteFile(file, c.license(id, 1), 0o600))
	return c.ok(words("import " + file + " --new-project P" + id)).stdout
}

// With the setting, no door creates a project that another project's key opens. [PRJ-8]
func TestKeyOpensOneProject(t *testing.T) {
	proof.Slow(t)
	c, v := newCLI(t), newVendorSite(t)
	c.restartWithPasswords(server.PasswordsAuto)
	c.importNew("1001")
	if said := c.ok(words("project create --name Lab --items 1001/scans")); said.stderr != "" {
		t.Errorf("project create warns: %s", said.stderr)
	}
	preset := filepath.Join(t.TempDir(), "preset.lic")
	must(t, os.WriteFile(preset, c.license("1002", 1), 0o600))
	c.restartWith(admin.Presets{LicenseFiles: []string{preset}})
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

// Without the setting, projects stay open. The command warns, and its advice closes them without an outage.
func TestOpenProjectIsClosedByTheAdvice(t *testing.T) {
	c := newCLI(t)
	if said := c.importNew("1001"); strings.Contains(said, "password") {
		t.Errorf("the only project gets a warning: %s", said)
	}
	old := c.keyOf("P1001")
	c.restartWithPasswords(server.PasswordsOn)
	_, advice, _ := strings.Cut(c.importNew("1002"), "(muster ")
	advice, _, _ = strings.Cut(advice, ")")
	c.ok(words("project show P1001"), "the license keys of all other projects")
	c.okWith("a new password\n", words(advice))
	if old.Password != "" || !c.serves(old) || !c.serves(c.keyOf("P1001")) {
		t.Errorf("after %q, the old key or the new one is refused", advice)
	}
	c.ok(words("project edit P1001 --password-grace 0s"))
	if c.serves(old) {
		t.Error("the old key is served after the grace period")
	}
	c.ok([]string{"project", "create", "--name", "Lab", "--password", ""}, "2001-100003 has no session password")
}

// A project that a restore has lost comes back with the key that its applications have.
func TestKeySurvivesARestore(t *testing.T) {
	proof.Slow(t)
	c := newCLI(t)
	c.restartWithPasswords(server.PasswordsAuto)
	backup := filepath.Join(t.TempDir(), "backup")
	c.ok(words("backup " + backup))
	c.importNew("1001")
	key := c.keyOf("P1001")
	c.stop()
	c.ok(words("restore " + backup + " --replace --reason test --data " + c.config.Data))
	c.start()
	c.importNew("1001")
	if key.Password == "" || !c.serves(key) {
		t.Errorf("the key with the password %q is refused after the restore", key.Password)
	}
}
