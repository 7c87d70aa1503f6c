package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	"muster/admin"
	"muster/client"
	"muster/cmd/muster/program"
	"muster/license"
)

// seated checks a new device in for a seat on 1001/seats and returns its UUID.
func (c *cli) seated() string {
	c.t.Helper()
	id := c.p.Store.Core.Catalog().Projects[1].ID
	device := c.client(strings.TrimSpace(c.ok(words("key "+id)).stdout), client.State{})
	if _, err := device.CheckIn(c.t.Context(), client.Use{Product: "DBR", Version: 11, ChargeWay: license.DeviceYearly}); err != nil {
		c.t.Fatal(err)
	}
	return device.State().UUID.String()
}

func TestCheckCommand(t *testing.T) {
	c := newCLI(t)
	c.ok([]string{"import", c.file})
	c.okWith("open sesame", words("project edit 2001-100001 --password -"))
	key := c.ok(words("key 2001-100001")).stdout
	data := t.TempDir() // of no server
	check := func(more ...string) []string { return append([]string{"check", "--data", data}, more...) }
	c.ok(check(key), "passed   quota", "no step failed")
	c.okWith(key, check("-", "--product", "DBR"), "no step failed")
	c.fails(program.ExitUsage, "no license key, device license or file", check("2001-100001")...)
	c.fails(program.ExitUsage, "copy it again", check(key[:40])...)

	c.okWith("another one", words("project edit 2001-100001 --password -"))
	r := runAPI(t, "", check(key, "--json")...)
	var d client.Diagnosis
	if err := json.Unmarshal([]byte(r.stdout), &d); err != nil || r.code != program.ExitFailed || d.OK ||
		!strings.Contains(d.Summary, "error 102") || strings.Contains(r.stdout, "sesame") {
		t.Errorf("with the old password: exit code %d, %v: %s", r.code, err, r.stdout)
	}
	if refused := c.ok(words("device refused")).stdout; strings.Contains(refused, "102") {
		t.Errorf("the checks left a device: %s", refused)
	}
}

// The name of a project serves as its id, and completion offers both.
func TestProjectIDIsOffered(t *testing.T) {
	c := newCLI(t)
	c.ok([]string{"import", c.file, "--new-project", "Warehouse"})
	c.ok(words("key warehouse"), "muster1")
	c.fails(program.ExitFailed, "muster project list", words("key Yard")...)
	c.ok([]string{"__complete", "key", ""}, "2001-100001\tWarehouse", "NoFileComp")
	c.ok([]string{"__complete", "device", "free-seat", "UUID", ""}, "1001/seats")
	c.ok([]string{"__complete", "import", ""}, "ShellCompDirectiveDefault")
}

func TestArchiveCommands(t *testing.T) {
	c := newCLI(t)
	c.ok([]string{"import", c.file})
	c.ok(words("project create --name Yard"), "Yard")
	c.ok(words("project edit 2001-100002 --archive"), "archived")
	c.ok(words("project list --archived"), "Yard")
	c.ok(words("project delete 2001-100002"), "is deleted")
	c.fails(program.ExitFailed, "is the default", words("project delete 2001-100001")...)
	c.fails(program.ExitFailed, "is active", words("license archive 1001")...)
	c.ok(words("license archive 1001 --undo"), "archived      no")
	c.ok(words("license list --archived"), "LICENSE")
}

func TestAPIDevices(t *testing.T) { // [DEV-4] [DEV-5] [CLI-5]
	c := newCLI(t)
	c.ok(words("import " + c.file))
	uuid := c.seated()
	c.ok(words("device show "+strings.ToLower(uuid)), uuid, "blocked  no", "2001-", "1001/seats  held", "UTC")
	c.ok([]string{"device", "label", uuid, "Gate 3"}, "label    Gate 3")
	c.ok(words("device find --search gate"), uuid, "Gate 3")
	c.ok(words("project edit 2001-100001 --device-labels"), "device labels", "yes")
	c.ok(words("device block "+uuid), "blocked  yes")
	c.ok(words("device unblock "+uuid), "blocked  no")
	c.ok(words("device clear-clone "+uuid), uuid)
	c.ok(words("device clear-clone --all"), "devices served again  0")
	for _, wrong := range []string{"device clear-clone", "device clear-clone --all " + uuid, "device clear-clone --item 1001/seats " + uuid} {
		c.fails(program.ExitUsage, "--all", words(wrong)...)
	}
	c.ok(words("device free-seat "+uuid+" 1001/seats"), "freed by hand")
	var d admin.Device
	if err := json.Unmarshal([]byte(c.ok(words("device show --json "+uuid)).stdout), &d); err != nil || d.UUID.String() != uuid || !d.Seats[0].Freed {
		t.Errorf("device %+v, %v", d, err)
	}
	c.fails(program.ExitFailed, "holds no seat", words("device free-seat "+uuid+" 1001/seats")...)
	c.fails(program.ExitFailed, `no item "1001/none"`, words("device free-seat "+uuid+" 1001/none")...)
	for range 4 { // with the first one a tenth of the quota of 50
		c.ok(words("device free-seat " + c.seated() + " 1001/seats"))
	}
	c.fails(program.ExitFailed, "its license allows 5", words("device free-seat "+c.seated()+" 1001/seats")...)
	c.fails(program.ExitFailed, "no device with client UUID", words("device show "+license.UUID{1}.String())...)
	c.fails(program.ExitFailed, "no device with client UUID", words("device block "+license.UUID{1}.String())...)
	c.fails(program.ExitFailed, "say from when on", words("device reject-use "+uuid)...)
	c.fails(program.ExitFailed, "choose another time", words("device reject-use "+uuid+" --from 2026-01-01")...)
	c.fails(program.ExitUsage, "--from", words("device reject-use "+uuid+" --from monday")...)
	c.fails(program.ExitUsage, `"laptop" is not a UUID`, words("device block laptop")...)
	c.fails(program.ExitUsage, "is not a UUID", "device", "show", "x")
	c.fails(program.ExitUsage, `expected "muster device free-seat `, words("device free-seat "+uuid)...)
	c.fails(program.ExitUsage, "no command", words("device vanish "+uuid)...)
}

// A first device needs neither an application nor more than the project's name.
func TestTryDevice(t *testing.T) {
	c := newCLI(t)
	c.ok(words("import " + c.file))
	project := c.p.Store.Core.Catalog().Projects[1].ID
	for _, key := range []string{project, strings.TrimSpace(c.ok(words("key " + project)).stdout)} {
		c.ok(words("device try "+key+" --uses 3"), "licensed   by 1001/", "reported   3")
	}
	c.fails(program.ExitFailed, `no project "2001-none"`, words("device try 2001-none")...)
	c.fails(program.ExitFailed, "error 106", words("device try "+project+" --product OTHER")...)
	c.ok(words("project create --name Yard"))
	c.ok([]string{"project", "edit", "2001-100002", "--clear", "items"})
	c.fails(program.ExitFailed, "has no license item", words("device try 2001-100002")...)
}

func TestAPIDeviceScope(t *testing.T) {
	c := newCLI(t)
	c.ok(words("import " + c.file))
	uuid := c.seated()
	secret := strings.TrimSpace(c.ok(words("token create --name monitor --scope read")).stdout)
	c.ok([]string{"device", "show", uuid, "--token", secretFile(t, secret)}, uuid)
	c.fails(program.ExitFailed, "permission denied", "device", "block", uuid, "--token", secretFile(t, secret))
}

func TestAPIProjectValidation(t *testing.T) { // [PRJ-5]
	c := newCLI(t)
	c.ok(words("import " + c.file))
	c.ok(words("project create --name Docks --suffix docks --domain example.com"), "domains", "example.com")
	c.ok([]string{"project", "edit", "2001-docks", "--process", "reader, new.exe", "--process", "reader"}, "reader, new.exe, reader")
	c.ok(words("project edit 2001-docks --domain *.example.org --domain b.example --application com.acme.app"))
	c.ok(words("project show 2001-docks"), "*.example.org, b.example", "com.acme.app", "reader, new.exe, reader")
	p, _ := c.p.Store.Core.Catalog().Project("2001-docks")
	if v := p.Validation; len(v.Domains) != 2 || len(v.Applications) != 1 || len(v.Processes) != 2 {
		t.Errorf("validation %+v", v)
	}
	c.ok([]string{"project", "edit", "2001-docks", "--clear", "domain"})
	p, _ = c.p.Store.Core.Catalog().Project("2001-docks")
	if v := p.Validation; len(v.Domains) != 0 || len(v.Applications) != 1 || len(v.Processes) != 2 {
		t.Errorf("with the domains cleared %+v", v)
	}
	c.fails(program.ExitUsage, "not both", words("project edit 2001-docks --no-validation --domain example.com")...)
	c.fails(program.ExitFailed, "example.com", words("project edit 2001-docks --domain https://example.com/")...)
	c.fails(program.ExitFailed, "no project", words("project edit 2001-0 --domain example.com")...)
	c.ok(words("project edit 2001-docks --no-validation"), "none: every application may use it")
	if p, _ := c.p.Store.Core.Catalog().Project("2001-docks"); !p.Validation.IsZero() {
		t.Errorf("cleared, but %+v", p.Validation)
	}
}

func TestAPIProjectShares(t *testing.T) { // [PRJ-7]
	c := newCLI(t)
	c.ok(words("import " + c.file))
	id := c.p.Store.Core.Catalog().Projects[1].ID
	c.ok(words("project edit "+id+" --reserve 1001/seats=5 --cap 1001/seats=20"), "share of 1001/seats", "reserved 5, cap 20, used 0")
	c.seated()
	c.ok(words("project edit "+id+" --cap 1001/seats=none"), "reserved 5, no cap, used 1")
	c.fails(program.ExitFailed, "its quota is 50", words("project edit "+id+" --reserve 1001/seats=51")...)
	c.fails(program.ExitUsage, "ITEM=N", words("project edit "+id+" --reserve 1001/seats")...)
	c.fails(program.ExitFailed, `no item "1001/none"`, words("project edit "+id+" --reserve 1001/none=1")...)
	c.ok(words("project edit " + id + " --reserve 1001/seats=0"))
	if p, _ := c.p.Store.Core.Catalog().Project(id); len(p.Shares) != 0 {
		t.Errorf("taken away, but %+v", p.Shares)
	}
}
