package width

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

const (
	product     = "Reader"
	devicesEach = 2 // of a customer
	day         = 24 * time.Hour
)

var modules = []string{"1D", "QR", "PDF417", "Aztec"}

// offer is what a customer has bought.
type offer struct {
	way   license.ChargeWay
	quota string
	term  license.Field // a further one, if it has a name
}

var (
	scans    = offer{way: license.Scan, quota: "1000000000000"}
	seats    = offer{way: license.DeviceYearly, quota: "1000000"}
	floating = offer{license.ConcurrentDevice, "1000000", license.Field{Name: "OveruseBudget", Value: "0"}}

	// offers go to the customers in turn.
	offers = []offer{
		{way: license.Scan, quota: "100000"}, {way: license.DeviceYearly, quota: "10"},
		{license.Scan, "10000", license.Field{Name: "Every", Value: "month"}}, {way: license.ConcurrentDevice, quota: "10"},
	}
)

func offerOf(customer int) offer { return offers[customer%len(offers)] }

// vendor issues the licenses of one server.
type vendor struct {
	key    license.PrivateKey
	ring   license.KeyRing
	server license.UUID
	start  time.Time // of all licenses
}

func newVendor(start time.Time) (v *vendor, err error) {
	v = &vendor{start: start}
	if v.key, err = license.GenerateKey("Demo Vendor", rand.Reader); err != nil {
		return nil, err
	}
	return v, v.ring.Add(v.key.Public())
}

// issue makes a customer's license file. Its item has the name "L<customer>/main".
func (v *vendor) issue(customer int, o offer) ([]byte, error) {
	header := []license.Field{
		{Name: "LicenseId", Value: fmt.Sprint("L", customer)}, {Name: "Bindings", Value: "key"},
		{Name: "OrganizationID", Value: fmt.Sprint("C", customer)},
	}
	item := []license.Field{
		{Name: "ItemId", Value: "main"}, {Name: "Product", Value: product}, {Name: "Quota", Value: o.quota},
		{Name: "Modules", Value: strings.Join(modules, ", ")}, {Name: "ChargeWay", Value: o.way.String()},
		{Name: "Start", Value: v.start.UTC().Format(time.DateOnly)},
		{Name: "Expiry", Value: time.Now().AddDate(0, 0, 2+customer%365).Format(time.DateOnly)},
	}
	if o.term.Name != "" {
		item = append(item, o.term)
	}
	file, err := license.Draft(header, [][]license.Field{item}, v.start.Unix())
	if err != nil {
		return nil, err
	}
	if file, err = license.Activate(file, []license.UUID{v.server}, v.start.Unix()); err != nil {
		return nil, err
	}
	return file.Sign(v.key)
}

// inBatch runs a function as a batch of a core.
type inBatch func(func(*engine.Core) error) error

// sell imports a customer's license without the API, and returns its project.
func (v *vendor) sell(core *engine.Core, do inBatch, customer int, o offer) (p *catalog.Project, err error) {
	text, err := v.issue(customer, o)
	if err != nil {
		return nil, err
	}
	file, err := core.Catalog().ParseLicense(text)
	if err != nil {
		return nil, err
	}
	err = do(func(c *engine.Core) error {
		imported, err := c.Edit.ImportLicense(file, catalog.ImportTarget{})
		if err == nil {
			p = imported.Project
		}
		return err
	})
	return p, err
}

// device hands its requests to a core. It verifies no grant, so months of use take seconds.
type device struct {
	project *catalog.Project
	last    protocol.Request
}

func newDevices(p *catalog.Project, n int) []device {
	list := make([]device, n)
	for i := range list {
		list[i].project = p
		rand.Read(list[i].last.UUID[:])
	}
	return list
}

var checkIn = protocol.CheckIn{Product: []byte(product), Version: 1}

// next is a report of some lines, or a check-in if there are none.
func (d *device) next(lines []protocol.Line) engine.Decision {
	r := d.last
	r.Kind, r.Lines, r.Tag = protocol.KindReport, lines, r.Seq+1
	if r.Stream != 0 {
		r.Seq++
	}
	if lines == nil {
		r.Kind, r.CheckIn, r.Item = protocol.KindCheckIn, &checkIn, 0
	}
	return engine.Decision{Request: r, Project: d.project.Ordinal, Generation: d.project.Generation, Greeted: true}
}

func (d *device) take(decided *engine.Decision) error {
	a := decided.Answer()
	if a.Kind == protocol.KindGranted {
		d.last.Stream, d.last.Token, d.last.Item = a.Stream, a.Token, a.Item
	} else if a.Kind != protocol.KindAccepted {
		return fmt.Errorf("a device of project %s got an answer of kind %d: %v", d.project.ID, a.Kind, a.Code)
	}
	d.last.Seq = a.Seq
	return nil
}

// linesAt report some uses of the first modules.
func linesAt(now time.Time, modules int) (lines []protocol.Line) {
	slot := uint32(now.Unix() / protocol.SlotSeconds)
	for m := range modules {
		lines = append(lines, protocol.Line{Slot: slot, Module: uint16(1 + m), Count: uint32(10 + now.Day()%7)})
	}
	return lines
}

// send decides the next request of each device.
func send(do inBatch, devices []device, lines []protocol.Line) error {
	requests := make([]engine.Decision, min(len(devices), 64))
	for some := range slices.Chunk(devices, len(requests)) {
		for i := range some {
			requests[i] = some[i].next(lines)
		}
		err := do(func(c *engine.Core) error {
			c.Decide(requests[:len(some)])
			return nil
		})
		for i := 0; i < len(some) && err == nil; i++ {
			err = some[i].take(&requests[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// work lets each device check in, and then report.
func work(do inBatch, devices []device, lines []protocol.Line) error {
	if err := send(do, devices, nil); err != nil {
		return err
	}
	return send(do, devices, lines)
}
