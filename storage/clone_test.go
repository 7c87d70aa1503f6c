package storage

import (
	"os"
	"path/filepath"
	"testing"

	"muster/internal/machine"
	"muster/license"
)

// vmware is what a virtual machine of VMware shows: its board has the serial number "None", and
// a clone gets another UUID and another network card.
func vmware(serial, mac string) (f machine.Facts) {
	f.Set(machine.MachineID, "on the disk, so a clone has it too")
	f.Set(machine.CPU, "of every host")
	f.Set(machine.BoardSerial, serial)
	f.Set(machine.MAC, mac)
	return f
}

// A server that an older release bound to a placeholder keeps its UUID, also when its network
// card changes later. Its clone is another server. [SRV-2]
func TestCloneOfVirtualMachine(t *testing.T) {
	path := filepath.Join(t.TempDir(), "data")
	load := func(path string, here machine.Facts) *Identity {
		t.Helper()
		d, err := OpenDir(path)
		if err != nil {
			t.Fatal(err)
		}
		defer d.Close()
		id, err := d.LoadIdentity(license.BindHardware, here)
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	first := load(path, vmware("None", "00:50:56:00:00:01")).Public.UUID()
	copied := filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(copied, os.DirFS(path)); err != nil {
		t.Fatal(err)
	}
	if id := load(copied, vmware("uuid of the clone", "00:50:56:00:00:02")); id.Public.UUID() == first || !id.Moved {
		t.Error("a clone is the same server")
	}
	for name, here := range map[string]machine.Facts{
		"after the upgrade": vmware("uuid", "00:50:56:00:00:01"), "with a new network card": vmware("uuid", "00:50:56:00:00:03"),
	} {
		load(path, vmware("uuid", "00:50:56:00:00:01"))
		if id := load(path, here); id.Public.UUID() != first || id.Moved {
			t.Errorf("%s, the server has another UUID", name)
		}
	}
	if id := load(path, vmware("uuid of the clone", "00:50:56:00:00:02")); id.Public.UUID() == first {
		t.Error("a clone of the upgraded server is the same one")
	}
}

// A further network card with a lower address does not use up the one change that is allowed. [SRV-2]
func TestFurtherNetworkCard(t *testing.T) {
	d := must(OpenDir(filepath.Join(t.TempDir(), "data")))
	defer d.Close()
	first := must(d.LoadIdentity(license.BindHardware, vmware("board", "card"))).Public.UUID()
	present := machine.Present
	defer func() { machine.Present = present }()
	machine.Present = func() (parts machine.Parts) {
		parts.Add(machine.MAC, "a lower card", "card")
		return parts
	}
	if must(d.LoadIdentity(license.BindHardware, vmware("new board", "a lower card"))).Public.UUID() != first {
		t.Error("with a further card and a new board, the server has another UUID")
	}
}
