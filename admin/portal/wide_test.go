package portal

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"muster/admin"
	"muster/admin/access"
	"muster/engine"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

// newWideBed has so many full items, each in a project that has refused a device. All projects share the item all/all.
func newWideBed(t *testing.T, customers int) *bed {
	b := newBed(t, func(c *engine.Config) { c.DevicesMax = 10_000 })
	b.call("POST", "license-files", b.signed("all", 1, [][]license.Field{itemOf("all", "scan", "100")}), nil)
	for n := range customers {
		var r admin.ImportResult
		id := fmt.Sprint("L", n)
		b.call("POST", "license-files?project=new&name="+id, b.licenseText(id, 1, "1", "device-yearly"), &r)
		items := []string{id + "/device-yearly", "all/all"}
		b.call("PATCH", "projects/"+r.Project, admin.ProjectChange{Items: &items}, nil)
		for device := range byte(3) {
			in := protocol.Request{Kind: protocol.KindCheckIn, UUID: [16]byte{device + 1}, CheckIn: &protocol.CheckIn{
				Product: []byte("DBR"), Version: 11, ChargeWay: uint8(license.DeviceYearly),
			}}
			binary.LittleEndian.PutUint32(in.UUID[1:], uint32(n))
			b.device(r.Project, in)
		}
	}
	return b
}

// No page takes a turn of the decider for each customer, or lists all of them.
func TestPagesOfManyCustomers(t *testing.T) {
	proof.Slow(t)
	synctest.Test(t, func(t *testing.T) { // the clock stands still, so no turn ends by its time
		const customers = choicesMax + 20
		b := newWideBed(t, customers)
		v := b.as(access.RoleAdmin)
		before := b.Runs
		v.done("/alerts/check")
		if turns := b.Runs - before; turns > 20 {
			t.Errorf("the alert check takes %d turns, want at most 20", turns)
		}
		for path, want := range map[string]string{
			"/":                      "1 to 20 of",
			"/alerts":                "1 to 100 of 520",
			"/devices":               "and 21 more",
			"/devices?state=refused": "the newest 500",
			"/items?search=all/all":  "and 516 more",
			"/items/all/all":         "And 501 more",
			"/projects?item=all/all": "1 to 100 of 521",
			"/report?period=term":    "after=200",
			"/statistics":            "In this period",

			"/devices?item=L519/device-yearly": `value="L519/device-yearly" selected`,
			"/projects?item=L7/device-yearly":  "1 project found",
			"/report?period=term&after=400":    "L519/device-yearly",
			"/statistics?measure=concurrency":  "Peak in this period",
		} {
			before := b.Runs
			if !strings.Contains(v.page(path).body, want) {
				t.Errorf("%s lacks %q", path, want)
			}
			if turns := b.Runs - before; turns > 20 {
				t.Errorf("%s takes %d turns, want at most 20", path, turns)
			}
		}
		v.upload(b.licenseText("next", 1, "1", "scan")).has(`list="project-choices"`, "the other 21")
	})
}
