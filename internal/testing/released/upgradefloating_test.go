package released

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/client"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

// A cluster of 1.1.0 has all its floating seats taken, and is upgraded node by node. Under each leader the holders
// renew, and report enough days for packed rows of slots. [HA-7] [SEAT-4]
func TestUpgradeWithFloatingSeats(t *testing.T) {
	proof.Long(t)
	p, _ := programsOf(t, license.Release6)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	u := &upgrade{Cluster: clusterOf(ctx, t, p, license.Release6), t: t, ctx: ctx}
	defer u.Kill()
	devices := u.floatingDevices()
	u.renewUnder(0, devices)
	u.Upgrade(todays(t).path("muster"))
	for node := range u.Servers {
		if err := errors.Join(u.Servers[node].Stop(30*time.Second), u.Restart(node)); err != nil {
			t.Fatal(err)
		}
		u.renewUnder(node, devices)
		u.renewUnder(len(u.Servers)-1, devices)
	}
	u.until("a whole cluster", u.problems)
	u.renewUnder(0, devices)
	u.hasUseByDevice(uint64(u.steps))
	u.Upgrade(p.path("muster"))
	if err := u.Join(ctx); err == nil || !strings.Contains(err.Error(), "runs an older muster") {
		t.Errorf("a node of 1.1.0 that joins a cluster with packed rows gets %v, want a refusal", err)
	}
}

// hasUseByDevice wants the uses since the upgrade by device, and the earlier ones as others. [STAT-6]
func (u *upgrade) hasUseByDevice(billed uint64) {
	var use admin.UseByDevice
	answer, err := u.call(0, "GET", "/api/v1/device-use?period=term&item=400/floating", "")
	if err := errors.Join(err, json.Unmarshal(answer, &use)); err != nil {
		u.t.Fatal(err)
	}
	if use.Total.Uses != billed || len(use.Others) != 1 || use.Others[0].Uses >= billed || use.Incomplete == "" {
		u.t.Errorf("got %s, want %d uses, some of them as others", answer, billed)
	}
}

// floatingDevices imports 20 floating seats, and returns one device more.
func (u *upgrade) floatingDevices() (devices []*client.Client) {
	item := []license.Field{
		{Name: "ItemId", Value: "floating"}, {Name: "Product", Value: "CAD"}, {Name: "Quota", Value: "20"},
		{Name: "ChargeWay", Value: "concurrent-device"}, {Name: "OveruseBudget", Value: "0"},
		{Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: "9999-12-31"},
	}
	s := u.Servers[0]
	text, err := s.License("400", 1, [][]license.Field{item})
	key, keyErr := license.ParseLicenseKey(s.Key)
	if err := errors.Join(err, keyErr); err != nil {
		u.t.Fatal(err)
	}
	if _, err := u.call(0, "POST", "/api/v1/license-files?project="+key.ProjectID, string(text)); err != nil {
		u.t.Fatal(err)
	}
	for range 21 {
		d, err := client.New(client.Options{LicenseKey: s.Key, Vendor: s.Ring(), Timeout: 30 * time.Second})
		if err != nil {
			u.t.Fatal(err)
		}
		u.t.Cleanup(func() { d.Close() })
		devices = append(devices, d)
	}
	return devices
}

func (u *upgrade) renewUnder(leader int, devices []*client.Client) {
	u.t.Helper()
	u.lead(leader)
	_, err := u.call(leader, "GET", "/api/v1/projects/200001-100001/key", "") // the leader asks for the nodes' releases
	if err != nil {
		u.t.Fatal(err)
	}
	use, holders := client.Use{Product: "CAD", Version: 1}, devices[1:]
	for i, d := range holders {
		before := d.Grant()
		g, err := d.CheckIn(u.ctx, use)
		if err != nil || before != nil && g.ActiveUntil < before.ActiveUntil || g.ActiveUntil-g.Issued <= protocol.SlotSeconds {
			u.t.Fatalf("under node %d, holder %d renews %+v as %+v: %v", leader, i, before, g, err)
		}
	}
	for range 3 {
		u.steps++
		if err := holders[0].Report(u.ctx, client.Count{At: time.Now().AddDate(0, 0, u.steps-25), Count: 1}); err != nil {
			u.t.Fatal(err)
		}
	}
	if _, err := devices[0].CheckIn(u.ctx, use); client.CodeOf(err) != protocol.LimitExceeded {
		u.t.Errorf("under node %d, a further device gets %v, want 120", leader, err)
	}
}
