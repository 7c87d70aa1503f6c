package usage

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin/admintest"
	"muster/engine"
	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

// Terms of items, in the form that [fields] reads. Without terms, an item is a pack of 1,000 scans.
const (
	seats      = "ChargeWay: device-yearly; Tolerance: 0; Quota: 2"
	floating   = "ChargeWay: concurrent-device; OveruseBudget: 0; Quota: 2"
	concurrent = "ChargeWay: concurrent-device; OveruseBudget: 100; Quota: 2"
	domain     = "ChargeWay: domain; Domains: example.com"
	monthly    = "Every: month"
	nextYear   = "Start: 2027-01-01; Expiry: 2027-12-31"
	perpetual  = "Expiry: 9999-12-31T23:59:59Z"
	endsSoon   = "Expiry: 2026-12-31"
)

// site is a license server with its devices. Its clock starts at noon on 23 November 2026.
type site struct {
	*admintest.Server
	t       *testing.T
	devices map[string]*device
	tags    uint32 // of the requests so far
}

func newSite(t *testing.T, options ...func(*engine.Config)) *site {
	t.Helper()
	return &site{Server: admintest.New(t, options...), t: t, devices: map[string]*device{}}
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) do(edit func(*engine.Core) error) {
	s.t.Helper()
	s.must(s.Do(s.t.Context(), edit))
}

func (s *site) pass(d time.Duration) { s.Time = s.Time.Add(d) }

func (s *site) passDays(n int) { s.Time = s.Time.AddDate(0, 0, n) }

// fields reads a text such as "Quota: 5; Modules: QR, 1D". Of two fields with one name, the later one counts.
func fields(text string) (list []license.Field) {
	for field := range strings.SplitSeq(text, "; ") {
		if name, value, ok := strings.Cut(field, ": "); ok {
			list = slices.DeleteFunc(list, func(f license.Field) bool { return f.Name == name })
			list = append(list, license.Field{Name: name, Value: value})
		}
	}
	return list
}

// buy imports the license of the item ID/a into the project lab. For a known id, it imports the next revision.
func (s *site) buy(id string, terms ...string) {
	s.t.Helper()
	s.buyFor("lab", id, terms...)
}

func (s *site) buyFor(project, id string, terms ...string) {
	s.t.Helper()
	const usual = "ItemId: a; Product: P; ChargeWay: scan; Quota: 1000; Start: 2026-01-01; Expiry: 2027-12-31; "
	header := fields("LicenseId: " + id + "; OrganizationID: acme; Bindings: key")
	draft, err := license.Draft(header, [][]license.Field{fields(usual + strings.Join(terms, "; "))}, s.Time.Unix())
	s.must(err)
	file, err := license.Activate(draft, []license.UUID{s.Identity.UUID()}, s.Time.Unix())
	s.must(err)
	if before, known := s.Catalog().License(id); known {
		file.Revision = before.File.Revision + 1
	}
	text, err := file.Sign(s.Vendor)
	s.must(err)
	parsed, err := s.Catalog().ParseLicense(text)
	s.must(err)
	target := catalog.ImportTarget{Project: s.project(project).ID}
	s.do(func(c *engine.Core) error {
		_, err := c.Edit.ImportLicense(parsed, target)
		return err
	})
}

func (s *site) archive(id string) {
	s.t.Helper()
	s.do(func(c *engine.Core) error {
		_, err := c.Edit.ArchiveLicense(id, true)
		return err
	})
}

// project returns the project acme-NAME, which is created at its first use.
func (s *site) project(name string) *catalog.Project {
	s.t.Helper()
	p, known := s.Catalog().Project("acme-" + name)
	if !known {
		s.do(func(c *engine.Core) (err error) {
			p, err = c.Edit.CreateProject("acme", name, name)
			return err
		})
	}
	return p
}

func (s *site) edit(project string, change catalog.ProjectEdit) {
	s.t.Helper()
	id := s.project(project).ID
	s.do(func(c *engine.Core) error {
		_, err := c.EditProject(id, change)
		return err
	})
}

// setItems gives a project the items of some licenses, and no others.
func (s *site) setItems(project string, ids ...string) {
	s.t.Helper()
	ordinals := []uint32{}
	for _, id := range ids {
		ordinals = append(ordinals, s.item(id).Ordinal)
	}
	s.edit(project, catalog.ProjectEdit{Items: ordinals})
}

// capAt limits the part of a license's item that the project lab gets.
func (s *site) capAt(id string, most uint64) {
	s.t.Helper()
	s.edit("lab", catalog.ProjectEdit{Shares: []catalog.Share{{Item: s.item(id).Ordinal, Cap: &most}}})
}

// item returns the item of a license.
func (s *site) item(id string) *catalog.Item {
	s.t.Helper()
	item, err := s.Catalog().FindItem(id + "/a")
	s.must(err)
	return item
}

// device is an application on one machine.
type device struct {
	site    *site
	project string
	asks    protocol.CheckIn
	last    protocol.Request
}

// device returns a numbered device of the project lab.
func (s *site) device(n int) *device { return s.deviceIn("lab", n) }

func (s *site) deviceIn(project string, n int) *device {
	key := fmt.Sprint(project, n)
	if s.devices[key] == nil {
		s.devices[key] = &device{
			site: s, project: project, asks: protocol.CheckIn{Product: []byte("P"), Version: 3},
			last: protocol.Request{UUID: [16]byte{byte(n), project[0]}},
		}
	}
	return s.devices[key]
}

func (d *device) uuid() [16]byte { return d.last.UUID }

func (d *device) id() string { return license.UUID(d.uuid()).String() }

// send makes the next request of the device's stream.
func (d *device) send(kind uint8, in *protocol.CheckIn, lines ...protocol.Line) protocol.Answer {
	r := &d.last
	d.site.tags++
	r.Kind, r.Tag, r.CheckIn, r.Lines = kind, d.site.tags, in, lines
	if r.Stream != 0 {
		r.Seq++
	}
	answer := d.site.decide(d.project, *r)
	if answer.Challenge != 0 {
		in.Challenge = answer.Challenge
		answer = d.site.decide(d.project, *r)
	}
	if answer.Stream != 0 {
		r.Stream, r.Token, r.Seq = answer.Stream, answer.Token, answer.Seq
	}
	return answer
}

func (s *site) decide(project string, r protocol.Request) protocol.Answer {
	p := s.project(project)
	decisions := []engine.Decision{{Request: r, Project: p.Ordinal, Generation: p.Generation}}
	s.do(func(c *engine.Core) error {
		c.Decide(decisions)
		return nil
	})
	return decisions[0].Answer()
}

func (d *device) checkIn() (granted bool) {
	in := d.asks
	answer := d.send(protocol.KindCheckIn, &in)
	d.asks.Place = answer.Place
	switch answer.Kind {
	case protocol.KindGranted:
		d.last.Item, d.asks.Position = answer.Item, slices.Clone(answer.Position)
	case protocol.KindRefused:
	default:
		d.site.t.Fatalf("a check-in got the answer %d (%v), want a grant or a refusal", answer.Kind, answer.Code)
	}
	return answer.Kind == protocol.KindGranted
}

func (d *device) release() { d.send(protocol.KindRelease, nil) }

// use checks in, and reports so many uses if it is served.
func (d *device) use(n uint32) { d.useModule(0, n) }

func (d *device) useModule(ordinal uint16, n uint32) {
	if !d.checkIn() {
		return
	}
	line := protocol.Line{Slot: engine.Slot.At(d.site.Time.Unix()), Module: ordinal, Count: n}
	if answer := d.send(protocol.KindReport, nil, line); answer.Kind != protocol.KindAccepted {
		d.site.t.Fatalf("a report got the answer %d (%v), want it accepted", answer.Kind, answer.Code)
	}
}

// rejectAll rejects all uses that the device has reported.
func (d *device) rejectAll() {
	d.site.do(func(c *engine.Core) error {
		_, err := c.Withdraw(engine.Withdrawal{UUID: d.uuid(), To: c.Unix() + 1})
		return err
	})
}

// work lets the devices from 1 to n use the product once.
func (s *site) work(n int) {
	for number := range n {
		s.device(number + 1).use(1)
	}
}

// takeCredit checks in a device for which the server sets uses aside [SCAN-4].
func (s *site) takeCredit() {
	s.device(1).asks.Terms = protocol.TermCredit
	s.device(1).checkIn()
}

// scanDaily reports so many scans on each of some days. It ends on the day after the last.
func (s *site) scanDaily(days int, scans uint32) {
	for range days {
		s.device(1).use(scans)
		s.passDays(1)
	}
}

// grow adds one device on each of some days. It ends on the day after the last.
func (s *site) grow(days int) {
	for n := range days {
		s.device(n + 1).checkIn()
		s.passDays(1)
	}
}

// Steps for the rows of tables.

func scan(n uint32) func(*site) { return func(s *site) { s.device(1).use(n) } }

func scanDaily(days int, n uint32) func(*site) { return func(s *site) { s.scanDaily(days, n) } }

func work(devices int) func(*site) { return func(s *site) { s.work(devices) } }

func idle(*site) {}

func grow(days int) func(*site) { return func(s *site) { s.grow(days) } }

// upgradedSite has a state from before demand and refused devices were counted: see [admintest.Upgraded].
func upgradedSite(t *testing.T, recording string) *site {
	t.Helper()
	const recordedTags = 10_000
	return &site{Server: admintest.Upgraded(t, recording), t: t, devices: map[string]*device{}, tags: recordedTags}
}

// fewCounters lets a server run out of room for its history: see [site.loseHistory].
func fewCounters(c *engine.Config) { c.CountersMax = 16 }

// loseHistory lets three years pass, and fills the table of counters until the days before them are given up.
func (s *site) loseHistory() {
	s.passDays(3 * 365)
	for range 20 {
		s.passDays(6)
		s.denyHandshakes(1)
	}
}

// denyHandshakes counts wrong passwords for the project lab.
func (s *site) denyHandshakes(n int) {
	project := s.project("lab").Ordinal
	s.do(func(c *engine.Core) error {
		for range n {
			c.Deny(project, protocol.WrongPassword, netip.Addr{}, [16]byte{})
		}
		return nil
	})
}

func (s *site) read(f func(*Reader)) {
	s.t.Helper()
	s.must(Read(s.t.Context(), s, s.Catalog(), s.Time.Unix(), f))
}

// report reads the report of all items, with their projects.
func (s *site) report(period string) *Report {
	s.t.Helper()
	return s.reportOf(period, true, s.Catalog().Items...)
}

func (s *site) reportOf(period string, byProject bool, items ...*catalog.Item) (report *Report) {
	s.t.Helper()
	p, err := ParsePeriod(period, s.Time.Unix())
	s.must(err)
	s.read(func(r *Reader) { report = r.Report(p, items, byProject) })
	return report
}

// row reads the report of one license's item.
func (s *site) row(period, id string) *ItemReport {
	s.t.Helper()
	return &s.reportOf(period, false, s.item(id)).Items[0]
}

func (s *site) query(text string) url.Values {
	s.t.Helper()
	values, err := url.ParseQuery(text)
	s.must(err)
	return values
}

// table joins the rows of a table, without its head.
func table(rows func(row func(...string))) string {
	var lines []string
	rows(func(cells ...string) { lines = append(lines, strings.Join(cells, "|")) })
	return strings.Join(lines[1:], "\n")
}

func wantEqual[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s:\n got %+v\nwant %+v", what, got, want)
	}
}

// wantPrinted compares a value in the form of [fmt.Sprint].
func wantPrinted(t *testing.T, what string, got any, want string) {
	t.Helper()
	wantEqual(t, what, fmt.Sprint(got), want)
}

// wantPart checks that a value in the form of [fmt.Sprint] contains a text.
func wantPart(t *testing.T, what string, got any, part string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), part) {
		t.Errorf("%s:\n got %v\nwant a text with %q", what, got, part)
	}
}
