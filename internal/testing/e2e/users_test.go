package e2e

import (
	"strings"
	"testing"

	"muster/admin"
	"muster/client"
	"muster/client/spool"
	"muster/cmd/muster/program"
	"muster/license"
	"muster/protocol"
)

// An operator limits who may have seats, allows a refused user, and shows the holders to those with the license key.
func TestAllowListAndFreeSeats(t *testing.T) { // [USER-2] [TOOL-2]
	c := newCLI(t)
	key := c.importItems(item("people", "device-monthly", "3", license.Field{Name: "MachinesPerUser", Value: "2"}))
	vendorKey, _ := c.vendor.Public().MarshalText()
	const project = "2001-100001"
	start := func(user string, want protocol.Code) {
		t.Helper()
		app, err := spool.Start(key, string(vendorKey), "DBR", spool.WithUser(user), func(o *spool.StartOptions) {
			o.Dir, o.Label, o.Use.Version = t.TempDir(), "pc", 11
		})
		if client.CodeOf(err) != want || want == protocol.OK && err != nil {
			t.Fatalf("%s: %v, want %v", user, err, want)
		}
		if err == nil {
			app.Close()
		}
	}
	c.fails(program.ExitFailed, "needs the labels", "project", "edit", project, "--allow", "anna@*")
	c.fails(program.ExitFailed, "from 10 minutes", "project", "edit", project, "--idle", "1m")
	c.ok(words("project edit "+project+" --allow Anna@* --device-labels --idle 30m"), "anna@*", "30 minutes")
	start("anna", protocol.OK)
	start("bob", protocol.NotAllowed)
	refused := answer[admin.RefusedDevices](c, "device refused").Devices
	if len(refused) != 1 || refused[0].Label != "bob@pc" || refused[0].Times != 1 {
		t.Fatalf("the refused are %+v", refused)
	}
	c.ok(words("device allow "+refused[0].Device+" "+project), "anna@*", "bob@*")
	start("bob", protocol.OK)
	c.ok(words("device show "+refused[0].Device), "on 1 machine")

	if out := c.ok(words("seats --key "+secretFile(t, key)), "2 of 3 in use, 1 free").stdout; strings.Contains(out, "anna") {
		t.Errorf("names are shown without the setting:\n%s", out)
	}
	c.ok(words("project edit " + project + " --show-holders"))
	t.Setenv("MUSTER_LICENSE_KEY", key)
	c.ok(words("seats"), "anna@pc", "bob@pc")
	if list := answer[client.SeatList](c, "seats"); list.Items[0].Free != 1 || len(list.Items[0].Holders) != 2 {
		t.Errorf("the JSON has %+v", list)
	}
	c.ok([]string{"project", "edit", project, "--clear", "allow"})
	start("carl", protocol.OK)
	c.fails(program.ExitFailed, "has no allow list", "device", "allow", refused[0].Device, project)
	c.ok(words("project edit " + project + " --disable"))
	c.fails(program.ExitFailed, "error 162", "seats")
}
