package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"muster/admin"
	"muster/cmd/muster/program"
	"muster/internal/testing/proof"
	"muster/license"
)

// restartWith starts the server again with licenses and addresses in its settings.
func (c *cli) restartWith(presets admin.Presets) {
	c.stop()
	c.config.Presets, c.config.AlertInterval = presets, time.Second
	c.start()
}

// untilProblems waits until the server lists just these problems of its settings.
func (c *cli) untilProblems(texts ...string) {
	c.t.Helper()
	var problems []admin.PresetProblem
	listed := proof.Eventually(c.t.Context(), func() bool {
		problems = answer[admin.Server](c, "status").PresetProblems
		for i := range problems {
			if i >= len(texts) || !strings.Contains(problems[i].Text, texts[i]) {
				return false
			}
		}
		return len(problems) == len(texts)
	})
	if !listed {
		c.t.Fatalf("the problems are %+v, not %q", problems, texts)
	}
}

func (c *cli) revision(id string) uint32 {
	if l, ok := c.p.Store.Core.Catalog().License(id); ok {
		return l.File.Revision
	}
	return 0
}

func TestLicenseFilesFromSettings(t *testing.T) { // [TOOL-3]
	proof.Slow(t)
	c, folder := newCLI(t), t.TempDir()
	put := func(name string, text []byte) {
		hidden := filepath.Join(folder, ".new")
		if err := os.WriteFile(hidden, text, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(hidden, filepath.Join(folder, name)); err != nil {
			t.Fatal(err)
		}
	}
	c.newVendor("Northlight Software")
	put("a.lic", c.license("1001", 1))
	presets := admin.Presets{LicenseFiles: []string{folder}, Addresses: []string{c.config.Listen}}
	c.restartWith(presets)
	c.untilProblems("add it to the setting trust")

	presets.Trust = []string{strings.ToUpper(c.vendor.ID)}
	c.restartWith(presets)
	if err := c.checkIn(c.vendor); err != nil {
		t.Fatal(err)
	}
	c.ok(words("address list"), "tcp://"+c.config.Listen)
	c.fails(program.ExitFailed, "setting device-address", "address", "set", "tcp://other:4808")

	put("a.lic", c.license("1001", 2))
	proof.Until(t, "the renewal is imported", func() bool { return c.revision("1001") == 2 })

	less, err := license.ParseUnverified(c.license("1001", 3))
	if err != nil {
		t.Fatal(err)
	}
	less.Items[0].Quota--
	text, _ := less.Sign(c.vendor)
	put("a.lic", text)
	put("b.lic", []byte("<b>no license</b>"))
	c.untilProblems("may permit less", "")
	c.restartWith(presets)
	if home := c.home(); !strings.Contains(home, "may permit less") || c.revision("1001") != 2 || c.checkIn(c.vendor) != nil {
		t.Errorf("revision %d is in force, and Home says:\n%s", c.revision("1001"), home)
	}

	c.ok(words("import --yes " + filepath.Join(folder, "a.lic")))
	put("b.lic", c.license("1001", 1)) // an older revision is no problem
	c.untilProblems()
	c.ok(words("audit export"), `"settings"`)
}

func TestActivationLinkFromSettings(t *testing.T) { // [TOOL-3]
	v, first := newVendorSite(t), newCLI(t)
	sold := v.sell()
	link, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes([]byte(sold.KeyLink + "\r\n"))
	first.restartWith(admin.Presets{LicenseFiles: []string{saved(t, "link.txt", link)}}) // as PowerShell saves it
	proof.Until(t, "the link is activated", func() bool { return first.revision(sold.License) == 1 })
	if err := first.checkIn(v.key); err != nil {
		t.Fatal(err)
	}

	second := newCLI(t)
	second.restartWith(admin.Presets{Links: []string{sold.KeyLink, v.sell().Link}})
	second.untilProblems(`To move it, run "muster activate"`, "add it to the setting trust")
	if e := v.entitlement(sold.License); e.Revision != 1 || strings.Contains(second.log.String(), sold.Code) {
		t.Errorf("the vendor has revision %d, and the log says:\n%s", e.Revision, second.log.String())
	}
}

// Next year's license has a new id, and the applications keep their key.
func TestRenewalWithNewID(t *testing.T) { // [TOOL-3] [ACT-1]
	c, folder := newCLI(t), t.TempDir()
	year := func(id string, from int) string { return c.yearLicense(c.vendor, folder, id, from) }
	year("1001", -1)
	year("1002", 0)
	year("1003", 0) // a further purchase
	presets := admin.Presets{LicenseFiles: []string{folder}, Trust: []string{c.vendor.ID}}
	c.restartWith(presets)
	if err := c.checkIn(c.vendor); err != nil {
		t.Errorf("with last year's key: %v", err)
	}
	next := year("1004", 1)
	c.restartWith(presets)
	const several = "may renew any of 2 projects, such as 2001-100001 and 2001-100002"
	c.untilProblems(several)
	c.fails(program.ExitFailed, several, "import", next)
	c.ok(words("import " + next + " --project 2001-100001"))
	c.untilProblems()
}

// The commands take a renewal to the applications too, unless the operator asks for a new project. [IMP-2]
func TestRenewalByCommand(t *testing.T) {
	for _, door := range []string{"import", "activate", "import --new-project Apart"} {
		t.Run(door, func(t *testing.T) {
			c := newCLI(t)
			vendor, renewal := c.vendor, c.yearLicense(c.vendor, t.TempDir(), "1002", 0)
			if door == "activate" {
				proof.Slow(t)
				v := newVendorSite(t)
				must(t, c.ring.Add(v.key.Public()))
				vendor, renewal = v.key, v.linkOf(v.sell().License)
			}
			c.ok(words("import --trust " + vendor.ID + " " + c.yearLicense(vendor, t.TempDir(), "1001", -1)))
			key := c.keyOf("2001-100001")
			if c.serves(key) {
				t.Fatal("last year's license serves")
			}
			if door == "import" {
				c.ok(words("import --preview "+renewal), "it renews the license of project 2001-100001")
			}
			c.ok(words(door + " --yes " + renewal))
			if got, want := c.serves(key), !strings.Contains(door, "Apart"); got != want {
				t.Errorf("last year's key is served: %v, want %v", got, want)
			}
		})
	}
}

// yearLicense writes a license for one year into a folder. That of year 0 has begun a month ago.
func (c *cli) yearLicense(vendor license.PrivateKey, folder, id string, year int) string {
	f, err := license.ParseUnverified(c.license(id, 1))
	must(c.t, err)
	start := time.Now().AddDate(year, -1, 0)
	f.Items = f.Items[:1]
	f.Items[0].Start, f.Items[0].Expiry = start.Unix(), start.AddDate(1, 0, 0).Unix()
	text, err := f.Sign(vendor)
	must(c.t, err)
	path := filepath.Join(folder, id+".lic")
	must(c.t, os.WriteFile(path, text, 0o600))
	return path
}
