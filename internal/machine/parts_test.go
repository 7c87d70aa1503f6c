package machine

import (
	"slices"
	"testing"
)

// made returns the parts of a machine, and the reading that has the first of each.
func made(id, cpu string, disks, cards []string) (p Parts, f Facts) {
	for i, values := range [][]string{{id}, {cpu}, disks, cards} {
		p.Add(i, values...)
		f.Set(i, first(values))
	}
	return p, f
}

func TestLike(t *testing.T) {
	_, before := made("id", "cpu", []string{"disk A", "disk B"}, []string{"card"})
	docked, reading := made("id", "cpu", []string{"disk B", "disk A"}, []string{"a dock", "card"})
	if !before.Other(reading) || docked.Like(before, reading) != before {
		t.Error("a dock and another order of the disks make another machine")
	}
	other, reading := made("id", "cpu", []string{"disk C", "disk D"}, []string{"a dock", "another card"})
	if !before.Other(other.Like(before, reading)) {
		t.Error("a machine with other disks and cards is the same")
	}
	if docked.Like(before, reading) == before {
		t.Error("the reading of another machine got this one's parts")
	}
}

func hardBoundOf(t *testing.T, f Facts, arch string) [16]byte {
	t.Helper()
	uuid, err := f.HardBound(arch)
	if err != nil {
		t.Fatal(err)
	}
	return uuid
}

func TestHardBoundWithDock(t *testing.T) { // [CLI-4]
	_, before := made("id", "cpu", nil, []string{"card"})
	docked, reading := made("id", "cpu", nil, []string{"a dock", "card"})
	want := [][16]byte{hardBoundOf(t, reading, "arm64"), hardBoundOf(t, before, "arm64")}
	if got := docked.HardBound("arm64"); !slices.Equal(got, want) {
		t.Errorf("on ARM: %x, want %x", got, want)
	}
	if got := docked.HardBound("amd64"); len(got) != 1 || got[0] != hardBoundOf(t, before, "amd64") {
		t.Errorf("on x86: %x, want the UUID without the dock", got)
	}
}

const listing = `+-o J314sAP  <class IOPlatformExpertDevice, id 0x100000220, registered, matched, active, busy 0 (0 ms)>
    {
      "IOPlatformSerialNumber" = "C02XK0AAJG5H"
      "IOPlatformUUID" = "7A1B2C3D-4E5F-5061-8273-94A5B6C7D8E9"
    }
`

func TestMac(t *testing.T) { // [CLI-4]
	id := platformUUID(listing)
	if id != "7A1B2C3D-4E5F-5061-8273-94A5B6C7D8E9" || platformUUID("") != "" {
		t.Fatalf("the platform UUID is %q", id)
	}
	_, alone := made("", "", []string{id}, []string{"card"})
	docked, reading := made("", "", []string{id}, []string{"a dock", "card"})
	uuid := hardBoundOf(t, alone, "arm64")
	if hardBoundOf(t, reading, "arm64") != uuid || hardBoundOf(t, reading, "amd64") != uuid {
		t.Error("a dock or the architecture changes the UUID")
	}
	_, released := made("laptop.local", "", nil, []string{"card"})
	docked.HostNames = []Fact{released[MachineID]}
	if all := docked.HardBound("arm64"); all[0] != uuid || !slices.Contains(all, hardBoundOf(t, released, "arm64")) {
		t.Errorf("%x lacks the UUID of a released version", all)
	}
}
