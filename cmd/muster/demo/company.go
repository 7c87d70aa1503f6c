package demo

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"muster/bench"
	"muster/client"
	"muster/internal/machine"
	"muster/license"
	"muster/protocol"
)

const (
	vendorName   = "Acme Software"
	companyName  = "Riverside Logistics"
	organization = "200001"

	day = 24 * time.Hour
	// historyDays cover the last whole month and the one before, which the report compares.
	historyDays = 98
	// quotaDays is for how many busy days the scans were bought: they run out some weeks from now.
	quotaDays = 120
	// namedScannersMax bounds the time that the history takes.
	namedScannersMax = 2000
)

// The company's projects.
const (
	warehouse = "Warehouse"
	office    = "Office"
)

// The items of the scanners. The license of a cluster has these two alone.
const (
	seatsItem = "100001/seats"
	scansItem = "100001/scans"
)

// company is the invented customer.
type company struct {
	began, now time.Time // the history lies between them
	purchases  []purchase
	scanners   []*device // the load tool takes them over after the history
	desks      []*device // they go on as they are
}

func (c *company) devices() []*device { return slices.Concat(c.scanners, c.desks) }

// purchase is a license, and the vendor's article for it.
type purchase struct {
	license, project string
	article, title   string
	model            string    // "": its items have several
	lastDay          time.Time // zero: perpetual
	items            []terms
}

// terms are those of an item, but for its start and expiry.
type terms map[string]string

// newCompany invents a company with so many scanners. Their quota has room for a day of liveRate scans a second.
func newCompany(scanners int, liveRate float64, deployment string, now time.Time) *company {
	c := &company{began: now.UTC().Truncate(day).AddDate(0, 0, -historyDays), now: now}
	named, handhelds := min(scanners, namedScannersMax), (scanners+1)/2
	seats := rounded(float64(handhelds + max(10, handhelds*3/10)))
	scans := rounded(float64(named/2)*scansOfDock*quotaDays + liveRate*day.Seconds())
	c.purchases = purchases(seats, scans, now)
	c.addScanners(named, deployment)
	c.addDesks()
	return c
}

// rounded is a quota as people order it: with two digits and then zeros.
func rounded(n float64) string {
	n = min(n, 1e15)
	unit := math.Pow10(max(0, int(math.Log10(n))-1))
	return strconv.FormatFloat(math.Ceil(n/unit)*unit, 'f', 0, 64)
}

func purchases(seats, scans string, now time.Time) []purchase {
	inDays := func(days int) time.Time { return now.UTC().AddDate(0, 0, days) }
	return []purchase{
		{"100001", warehouse, "barcode-suite", "Barcode Suite", "", inDays(365 - historyDays), []terms{
			{"ItemId": "seats", "Description": "Handheld scanners", "Product": bench.Product, "Modules": "1D, QR",
				"ChargeWay": "device-monthly", "Quota": seats},
			{"ItemId": "scans", "Description": "Parcel scans", "Product": bench.Product, "Modules": "1D, QR",
				"ChargeWay": "scan", "Quota": scans},
		}},
		{"100002", office, "route-planner", "Route Planner", "floating", inDays(45), []terms{
			{"ItemId": "planner", "Description": "Route Planner", "Product": "RoutePlanner", "Modules": "routes",
				"ChargeWay": "concurrent-device", "Quota": "8", "OveruseBudget": "0", "Borrow": "14d"},
		}},
		{"100003", office, "label-designer", "Label Designer", "node-locked", inDays(365 - historyDays), []terms{
			{"ItemId": "designer", "Description": "Label Designer", "Product": "LabelDesigner", "Modules": "QR",
				"ChargeWay": "device-yearly", "Quota": "5", "Machine": "bound", "Tolerance": "0"},
		}},
		{"100004", office, "dispatch-board", "Dispatch Board", "perpetual", time.Time{}, []terms{
			{"ItemId": "board", "Description": "Dispatch Board", "Product": "DispatchBoard", "Modules": "routes",
				"ChargeWay": "device-yearly", "Quota": "20"},
		}},
		{"100005", office, "document-reader", "Document Reader", "pay-per-use", inDays(365 - historyDays), []terms{
			{"ItemId": "pages", "Description": "Delivery notes", "Product": "DocumentReader", "Modules": "ocr",
				"ChargeWay": "page", "Quota": "5000000", "Every": "month"},
		}},
		{"100006", office, "load-studio", "Load Studio", "floating", inDays(365 - historyDays), []terms{
			{"ItemId": "tokens", "Description": "Load Studio", "Product": "LoadStudio", "Borrow": "14d",
				"ChargeWay": "concurrent-instance", "Quota": "40", "Tokens": "none=1, Packing=8, Forecast=5"},
		}},
	}
}

// itemTitle is the name that the portal shows for an item, such as "Parcel scans" for 100001/scans.
// An item that the demo has not bought keeps its id.
func itemTitle(id string) string {
	for _, p := range purchases("", "", time.Time{}) {
		for _, item := range p.items {
			if p.license+"/"+item["ItemId"] == id {
				return item["Description"]
			}
		}
	}
	return id
}

// sign makes the license file of a purchase, as a vendor without an activation server does.
func (p *purchase) sign(key license.PrivateKey, server license.UUID, firstDay time.Time) ([]byte, error) {
	expiry := "9999-12-31"
	if !p.lastDay.IsZero() {
		expiry = p.lastDay.Format(time.DateOnly)
	}
	var items [][]license.Field
	for _, item := range p.items {
		fields := []license.Field{{Name: "Start", Value: firstDay.Format(time.DateOnly)}, {Name: "Expiry", Value: expiry}}
		for name, value := range item {
			fields = append(fields, license.Field{Name: name, Value: value})
		}
		items = append(items, fields)
	}
	header := []license.Field{
		{Name: "LicenseId", Value: p.license}, {Name: "Alias", Value: p.title + " for " + companyName},
		{Name: "OrganizationID", Value: organization}, {Name: "Bindings", Value: "key"},
	}
	file, err := license.Draft(header, items, firstDay.Unix())
	if err != nil {
		return nil, err
	}
	if file, err = license.Activate(file, []license.UUID{server}, firstDay.Unix()); err != nil {
		return nil, err
	}
	return file.Sign(key)
}

// Uses on a working day, of one device.
const (
	scansOfHandheld = 300
	scansOfDock     = 1000
	pagesOfStation  = 30_000
)

// addScanners adds handhelds, which take seats, and dock scanners, which pay per scan, in turn. Six in ten are there
// from the first day, and the others come evenly.
func (c *company) addScanners(n int, deployment string) {
	sites := []string{"hamburg", "lyon", "milan", "porto", "gdansk"}
	uses := bench.SeatAndScanUses(deployment)
	for i := range n {
		kind, item, daily := "handheld", seatsItem, scansOfHandheld
		if i%2 == 1 {
			kind, item, daily = "dock", scansItem, scansOfDock
		}
		label := fmt.Sprintf("%s-%s-%03d", sites[i/2%len(sites)], kind, i/2/len(sites)+1)
		first := max(0, i*10-n*6) * (historyDays - 1) / (n * 4)
		c.scanners = append(c.scanners, &device{
			label: label, project: warehouse, item: item, use: uses[i%2], modules: []string{"QR", "QR", "1D"},
			habit: &worker{from: c.at(first, i/10), every: 14 * day, daily: daily},
		})
	}
}

// addDesks adds the computers of the office.
func (c *company) addDesks() {
	add := func(label, item, product string, h habit, modules ...string) *device {
		d := &device{label: label, project: office, item: item, use: client.Use{Product: product, Version: 1}, modules: modules, habit: h}
		c.desks = append(c.desks, d)
		return d
	}
	// Eight seats for ten people. The first one travels, and the last two have to wait. They came in the last month:
	// the server remembers for 35 days which device it has refused.
	for i, name := range []string{"jonas", "anna", "boris", "carla", "deniz", "elif", "femi", "greta", "hugo", "ines"} {
		first := 0
		if i >= 8 {
			first = historyDays - 32
		}
		d := add(name+"-laptop", "100002/planner", "RoutePlanner", &planner{from: c.at(first, i), until: c.now, borrows: i == 0}, "routes")
		d.offline, d.waits = i == 0, first > 0
	}
	// A token pool with room for all its workstations.
	for i, module := range []string{"Packing", "Packing", "Forecast", "Forecast", "none", "none", "none"} {
		d := add(fmt.Sprintf("studio-workstation-%d", i+1), "100006/tokens", "LoadStudio",
			&planner{from: c.at(0, i), until: c.now}, module)
		d.use.Modules = d.modules
	}
	// The sixth PC came two days ago, and finds no seat.
	for i, first := range []int{0, 0, 0, 20, 55, historyDays - 2} {
		add(fmt.Sprintf("print-room-pc-%d", i+1), "100003/designer", "LabelDesigner",
			&worker{from: c.at(first, i), every: 2 * day, checksIn: true, daily: 40}, "QR")
	}
	// Three screens are unused, and keep their seats.
	for i := range 12 {
		w := &worker{from: c.at(0, i), every: 7 * day, checksIn: true, daily: 20}
		d := add(fmt.Sprintf("dispatch-screen-%02d", i+1), "100004/board", "DispatchBoard", w, "routes")
		if i >= 9 {
			w.daily, d.modules = 0, nil
		}
	}
	for i := range 4 {
		add(fmt.Sprintf("mailroom-station-%d", i+1), "100005/pages", "DocumentReader",
			&worker{from: c.at(0, i), every: day, checksIn: true, daily: pagesOfStation}, "ocr")
	}
}

// at is an hour of the day that is so many days into the history; n spreads devices over the working hours.
func (c *company) at(days, n int) time.Time {
	return c.began.AddDate(0, 0, days).Add(time.Duration(7+n%10) * time.Hour)
}

// device is an application on one of the company's machines, with the Go SDK.
type device struct {
	label, project, item string
	use                  client.Use
	modules              []string // that it reports; none: it only holds a seat
	habit                habit
	offline              bool // after the history, it has no contact
	waits                bool // after the history, it comes when the seats are taken

	client *client.Client
	told   bench.ToldItem // check-ins and uses that the server has confirmed
}

// connect gives the device a client, which goes on where the former one stopped.
func (d *device) connect(o client.Options) (err error) {
	o.Label = d.label
	for _, fact := range []int{machine.MachineID, machine.CPU, machine.BoardSerial, machine.MAC} {
		o.Machine.Set(fact, d.label)
	}
	if d.client != nil {
		o.State = d.client.State()
	}
	o.State.LabelMark = protocol.LabelMark(nil) // so that the first check-in has the label, also a refused one
	d.client, err = client.New(o)
	return err
}
