package sim_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"muster/client"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/testing/testclock"
	"muster/license"
	"muster/protocol"
	"muster/server/sim"
)

// site is a server that has a part of a vendor's quota, as each of several clusters has.
type site struct {
	*sim.Server
	t      *testing.T
	vendor sim.Vendor
	id     int
	key    license.LicenseKey
	kept   map[int]client.State // by device
}

// quota imports a license for so many devices, or its next revision.
func (s *site) quota(revision uint32, seats int) {
	s.t.Helper()
	began := time.Now().Add(-time.Hour).Unix()
	text, err := s.vendor.Issue(sim.Terms{
		Header: []license.Field{{Name: "LicenseId", Value: fmt.Sprint(1000 + s.id)}, {Name: "OrganizationID", Value: "2001"}, {Name: "Bindings", Value: "key"}},
		Items: [][]license.Field{{
			{Name: "ItemId", Value: "seats"}, {Name: "Product", Value: "Desk"}, {Name: "ChargeWay", Value: "device-yearly"}, {Name: "Quota", Value: fmt.Sprint(seats)},
			{Name: "Tolerance", Value: "0"}, {Name: "Versions", Value: "3"}, {Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: testclock.FarDay},
		}},
		Servers: []license.UUID{s.Identity.UUID()}, Revision: revision, Activated: began, Issued: began + int64(revision),
	})
	if err == nil {
		err = s.Do(func(c *engine.Core) error {
			r, err := sim.Import(c, text, catalog.ImportTarget{})
			if err == nil && revision == 1 {
				s.key = license.LicenseKey{ProjectID: r.Project.ID, OrganizationID: "2001", Addresses: []license.Address{s.Address(s.Main)}}
			}
			return err
		})
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) held() (seats int) {
	for _, item := range s.Core.Catalog().Items {
		if item != nil {
			seats += int(item.Usage.Held.Load())
		}
	}
	return seats
}

// Projects are spread over servers that know nothing of each other: a device belongs where
// its license key says, no part of the quota is used twice, a server that is down does not
// affect the others, and quota moves by two revisions. [HA-8]
func TestProjectsOverClusters(t *testing.T) {
	const sites, quota, devices = 4, 5, 7 // for each site
	vendor, err := sim.NewVendor("Acme Inc")
	if err != nil {
		t.Fatal(err)
	}
	ring, err := vendor.Ring()
	if err != nil {
		t.Fatal(err)
	}
	var all []*site
	for i := range sites {
		server, err := sim.Start(sim.Options{Dir: t.TempDir(), Trusted: ring})
		if err != nil {
			t.Fatal(err)
		}
		s := &site{Server: server, t: t, vendor: vendor, id: i, kept: map[int]client.State{}}
		all = append(all, s)
		s.quota(1, quota)
	}
	timeout := time.Duration(0) // the client's own
	checkIn := func(s *site, device int) error {
		c, err := client.New(client.Options{LicenseKey: s.key.String(), Vendor: ring, State: s.kept[device], Timeout: timeout})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_, err = c.CheckIn(context.Background(), client.Use{Product: "Desk", Version: 3})
		s.kept[device] = c.State()
		return err
	}
	rush := func(s *site, granted int) {
		t.Helper()
		n := 0
		for device := range devices {
			if err := checkIn(s, device); err == nil {
				n++
			} else if client.CodeOf(err) != protocol.LimitExceeded {
				t.Fatalf("site %d, device %d: %v", s.id, device, err)
			}
		}
		if n != granted || s.held() != granted {
			t.Errorf("site %d: %d devices were granted seats and %d are held, want %d", s.id, n, s.held(), granted)
		}
	}
	for _, s := range all {
		rush(s, quota)
	}
	if err := all[0].Close(); err != nil {
		t.Fatal(err)
	}
	timeout = time.Second
	if err := checkIn(all[0], 0); err == nil || client.CodeOf(err) != protocol.OK {
		t.Errorf("a device of a server that is down is answered: %v", err)
	}
	timeout = 0
	all[1].quota(2, quota-2)
	all[2].quota(2, quota+2)
	rush(all[2], quota+2)
	rush(all[3], quota)
	for _, s := range all[1:] {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}
