package spool_test

import (
	"slices"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/engine"
	"muster/license"
	"muster/protocol"
	"muster/sdk/testserver"
)

// TestInstancesBefore: an application that starts again with fewer instances reports for all that it had. [INST-2]
func TestInstancesBefore(t *testing.T) {
	s := must(testserver.Start())
	defer s.Close()
	key, ring, dir := s.Key(), &license.KeyRing{}, t.TempDir()
	key.ProjectID = must(s.Import("1002", testserver.Item("rooms", "Rooms", "concurrent-instance", "10")))
	check(ring.Add(must(license.ParsePublicKey([]byte(s.VendorKey)))))
	began := time.Now()
	for _, instances := range []uint32{10, 1} {
		use := client.Use{Product: "Rooms", Version: 3, Deployment: "server", Instances: instances}
		sp := must(spool.Open(spool.Options{Dir: dir, LicenseKey: key.String(), Vendor: ring, Use: use}))
		must(sp.CheckIn(t.Context()))
		if instances == 10 {
			check(sp.Add("", 1))
		}
		check(sp.Close())
	}
	used := uint64(0)
	check(s.Edit(func(c *engine.Core) error {
		item := c.Edit.Current().Items[len(c.Edit.Current().Items)-1]
		slot := uint32(began.Unix() / protocol.SlotSeconds)
		for _, line := range c.Series(engine.Scope{Item: item.Ordinal}, engine.Concurrency, engine.Slot, slot-1, slot+1) {
			used = max(used, slices.Max(line.Values))
		}
		return nil
	}))
	if used != 10 {
		t.Errorf("%d instances were counted, want 10", used)
	}
}
