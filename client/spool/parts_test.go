package spool_test

import (
	"errors"
	"strings"
	"testing"

	"muster/client/spool"
	"muster/internal/machine"
	"muster/license"
)

// play makes this machine one with these values of each fact. Its reading has the first of each.
func play(t *testing.T, hostName string, values ...[]string) (reading machine.Facts) {
	var parts machine.Parts
	for i, all := range values {
		parts.Add(i, all...)
		if len(all) > 0 {
			reading.Set(i, all[0])
		}
	}
	if hostName != "" {
		var named machine.Facts
		named.Set(machine.MachineID, hostName)
		parts.HostNames = []machine.Fact{named[machine.MachineID]}
	}
	present := machine.Present
	machine.Present = func() machine.Parts { return parts }
	t.Cleanup(func() { machine.Present = present })
	spool.SetMachine(t, reading)
	return reading
}

func playPC(t *testing.T, disks, cards string) machine.Facts {
	return play(t, "", []string{"id"}, []string{"cpu"}, strings.Fields(disks), strings.Fields(cards))
}

// [ALONE-3] [CLI-13]
func TestDockAndRenumberedDisks(t *testing.T) {
	s, dir := sell(t, "device-yearly", "5", "Machine", "bound"), t.TempDir()
	playPC(t, "A B", "card")
	code := must(spool.DeviceCode("Reader", in(dir)))
	text := s.issue(code, 0)
	online := s.open(t, dir)
	must(online.CheckIn(t.Context()))
	check(errors.Join(online.Release(t.Context()), online.Close()))

	playPC(t, "B A", "a-dock card")
	asks := func(o *spool.StartOptions) { o.Copied = spool.CopyAsks }
	if again := must(spool.DeviceCode("Reader", in(dir), asks)); again != code {
		t.Errorf("the device code is %v, and was %v", again, code)
	}
	must(s.open(t, dir, asks).CheckIn(t.Context()))
	own := func(o *spool.StartOptions) { o.UUID = code.Client } // so the directory knows no facts
	check(startReader(t, s.Server, text, alone(t, text), in(t.TempDir()), own).Close())

	for parts, want := range map[[2]string]string{
		{"C D", "a-dock other"}: "is for another device (the network address and the board or disk differ",
		{"", ""}:                "board or disk and network card, which can't be read",
	} {
		playPC(t, parts[0], parts[1])
		_, err := spool.Start(text, s.VendorKey, "Reader", spool.WithVersion(3), in(dir))
		if !errors.Is(err, spool.ErrElsewhere) || !strings.Contains(err.Error(), want) {
			t.Errorf("with the parts %q: %v, want %q", parts, err, want)
		}
	}
}

// hardBoundIn opens a directory with the hard-bound UUID of a reading, and returns the UUID that it goes by.
func hardBoundIn(t *testing.T, s *seller, dir string, reading machine.Facts) license.UUID {
	sp := s.open(t, dir, func(o *spool.StartOptions) { o.UUID = must(reading.HardBound("arm64")) })
	must(sp.CheckIn(t.Context()))
	check(sp.Close())
	return sp.UUID()
}

// [CLI-4]
func TestHardBoundOnARM(t *testing.T) {
	s, dir := sell(t, "device-yearly", "5"), t.TempDir()
	spool.SetArchitecture(t, "arm64")
	first := hardBoundIn(t, s, dir, playPC(t, "A", "card"))
	if hardBoundIn(t, s, dir, playPC(t, "A", "a-dock card")) != first {
		t.Error("at a dock it is another device")
	}
	if hardBoundIn(t, s, dir, playPC(t, "B", "a-dock other")) == first {
		t.Error("a copy on another machine is the same device")
	}
}

// A Mac keeps the UUID that a released version made of its host name. [CLI-4]
func TestHardBoundOnMac(t *testing.T) {
	s, dir := sell(t, "device-yearly", "5"), t.TempDir()
	spool.SetArchitecture(t, "arm64")
	mac := func(name, platform, cards string) machine.Facts {
		return play(t, name, nil, nil, []string{platform}, strings.Fields(cards))
	}
	released := hardBoundIn(t, s, dir, play(t, "", []string{"laptop.local"}, nil, nil, []string{"card"}))
	for _, name := range []string{"laptop.local", "dhcp-17.example", "cafe"} {
		if hardBoundIn(t, s, dir, mac(name, "P", "a-dock card")) != released {
			t.Errorf("as %s it is another device", name)
		}
	}
	if hardBoundIn(t, s, dir, mac("laptop.local", "Q", "other")) == released {
		t.Error("a copy on another Mac is the same device")
	}
}
