package admin

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"muster/engine"
	"muster/license"
	"muster/protocol"
)

// application is a program on a device that speaks the protocol.
type application struct {
	b       *bed
	project string
	uuid    [16]byte
	asks    protocol.CheckIn
	last    protocol.Request // has its stream, sequence and item
	place   []byte           // in a queue
}

func (b *bed) application(project string, device int, product string) *application {
	uuid := [16]byte{7, byte(device >> 8), byte(device)}
	return &application{b: b, project: project, uuid: uuid, asks: protocol.CheckIn{Product: []byte(product), Version: 3}}
}

func (a *application) send(kind uint8, in *protocol.CheckIn, lines ...protocol.Line) protocol.Answer {
	r := &a.last
	a.b.tags++
	r.Kind, r.UUID, r.Tag, r.CheckIn, r.Lines = kind, a.uuid, a.b.tags, in, lines
	if r.Stream != 0 {
		r.Seq++
	}
	answer := a.b.device(a.project, *r)
	if answer.Stream != 0 {
		r.Stream, r.Token, r.Seq = answer.Stream, answer.Token, answer.Seq
	}
	return answer
}

func (a *application) checkIn(waitSeconds int) (granted bool) {
	in := a.asks
	in.Wait, in.Place = uint32(waitSeconds), a.place
	answer := a.send(protocol.KindCheckIn, &in)
	a.place = answer.Place
	if answer.Kind == protocol.KindGranted {
		a.last.Item = answer.Item
	}
	return answer.Kind == protocol.KindGranted
}

func (a *application) staysQueued() bool {
	return a.b.device(a.project, protocol.Request{Kind: protocol.KindWait, UUID: a.uuid, Position: a.place}).QueuePosition > 0
}

func (a *application) report(lines ...protocol.Line) {
	if answer := a.send(protocol.KindReport, nil, lines...); answer.Kind != protocol.KindAccepted {
		a.b.t.Fatalf("report answered %d %v", answer.Kind, answer.Code)
	}
}

func (a *application) use(n uint32) { a.report(lineAt(a.b.Time, n)) }

func lineAt(at time.Time, n uint32) protocol.Line {
	return protocol.Line{Slot: uint32(at.Unix() / protocol.SlotSeconds), Count: n}
}

// itemTerms are the fields of an item that differ from a large pack of scans.
type itemTerms map[string]string

func floatingSeats(quota uint64) itemTerms {
	return itemTerms{"Product": "CAD", "ChargeWay": "concurrent-device", "OveruseBudget": "0", "Quota": fmt.Sprint(quota)}
}

// purchase imports a license with the item id/a into a project, or into a new one.
func (b *bed) purchase(id, project string, terms itemTerms) string {
	b.t.Helper()
	all := itemTerms{"Product": "DBR", "ChargeWay": "scan", "Quota": "10000000", "Start": "2026-01-01", "Expiry": "2029-12-31"}
	maps.Copy(all, terms)
	fields := []license.Field{{Name: "ItemId", Value: "a"}}
	for name, value := range all {
		fields = append(fields, license.Field{Name: name, Value: value})
	}
	header := []license.Field{{Name: "LicenseId", Value: id}, {Name: "OrganizationID", Value: "2001"}, {Name: "Bindings", Value: "key"}}
	draft, err := license.Draft(header, [][]license.Field{fields}, b.Time.Unix())
	if err != nil {
		b.t.Fatal(err)
	}
	var imported ImportResult
	file := b.licenseText(id, "2001", func(f *license.File) { f.Items = draft.Items })
	b.call(localToken, "POST", "/api/v1/license-files?project="+cmp.Or(project, "new&name="+id), text(file), created, &imported)
	return imported.Project
}

// A site works for an hour around the end of November, in steps of ten seconds.
const siteMachines, siteSeconds, siteStep = 150, 3600, 10

var siteStart = time.Date(2026, 11, 30, 23, 30, 0, 0, time.UTC)

// site has machines that need a floating seat for a time, and that scan. It keeps its own account of them.
type site struct {
	*bed
	machines []*siteMachine
	most     uint64                         // machines that needed a seat at one time
	truth    map[string]map[string]*UseSums // by month and device
}

type siteMachine struct {
	seat, scanner *application
	from, to      int  // seconds in which it needs a seat
	retries       bool // once per slot, instead of waiting
	offline       bool // its scans arrive after the month's end
	holds         bool
	unsent        []protocol.Line
}

// playSite plays the demand of a seed. The seats of the second purchase, if any, arrive after 20 minutes.
func playSite(t *testing.T, seed, seats, secondPurchase uint64) *site {
	b := newBed(t, func(c *engine.Config) { c.DevicesMax = 1000 })
	s := &site{bed: b, truth: map[string]map[string]*UseSums{"2026-11": {}, "2026-12": {}}}
	project := s.purchase("L", "", floatingSeats(seats))
	s.purchase("S", project, nil)
	s.addMachines(project, rand.New(rand.NewPCG(seed, 1)))
	for second := 0; second <= siteSeconds; second += siteStep {
		s.Time = siteStart.Add(time.Duration(second) * time.Second)
		if second == 1200 && secondPurchase > 0 {
			s.purchase("M", project, floatingSeats(secondPurchase))
		}
		s.step(second)
	}
	s.Time = s.Time.AddDate(0, 0, 2)
	for _, m := range s.machines {
		m.scanner.report(m.unsent...)
	}
	return s
}

func (s *site) addMachines(project string, random *rand.Rand) {
	const steps = siteSeconds / siteStep
	for n := range siteMachines {
		m := &siteMachine{
			seat: s.application(project, n, "CAD"), scanner: s.application(project, n, "DBR"),
			from: siteStep * random.IntN(steps), retries: random.IntN(20) == 0, offline: random.IntN(5) == 0,
		}
		m.to = min(siteSeconds, m.from+siteStep*(1+random.IntN(steps/4)))
		if m.retries { // no server can know when a machine gives up between two attempts
			m.to = siteSeconds
		}
		m.scanner.checkIn(0)
		s.machines = append(s.machines, m)
	}
}

func (s *site) step(second int) {
	for n, m := range s.machines {
		if second == m.to && m.holds {
			m.seat.send(protocol.KindRelease, nil)
		}
		if second%protocol.SlotSeconds == 0 {
			s.scan(m, uint32(1+n))
		}
	}
	needed := uint64(0)
	for _, m := range s.machines {
		if m.from <= second && second < m.to {
			needed++
			s.work(m, second)
		}
	}
	s.most = max(s.most, needed)
}

func (s *site) account(m *siteMachine) *UseSums {
	month, device := s.truth[s.Time.Format("2006-01")], uuidText(m.seat.uuid)
	month[device] = cmp.Or(month[device], &UseSums{})
	return month[device]
}

func (s *site) scan(m *siteMachine, n uint32) {
	s.account(m).Uses += uint64(n)
	if m.offline {
		m.unsent = append(m.unsent, lineAt(s.Time, n))
	} else {
		m.scanner.use(n)
	}
}

// work asks for a seat or renews it. No machine reports use of its seat.
func (s *site) work(m *siteMachine, second int) {
	sums, due := s.account(m), (second-m.from)%protocol.SlotSeconds == 0
	switch {
	case m.holds || m.retries:
		if due {
			m.holds = m.seat.checkIn(0)
		}
	case !m.seat.staysQueued():
		m.holds = m.seat.checkIn(m.to - second - 1)
	}
	if !m.holds && (second == m.from || m.retries && due) {
		sums.Refusals++
	}
	switch {
	case m.holds:
		sums.HeldSeconds += siteStep
	case !m.retries && second+siteStep == m.to:
		sums.WaitedSeconds += 5 // an SDK would have asked again by then
	case !m.retries:
		sums.WaitedSeconds += siteStep
	}
}

// refusals counts the refusals of both months.
func (s *site) refusals() (n uint64) {
	for _, month := range s.truth {
		for _, sums := range month {
			n += sums.Refusals
		}
	}
	return n
}
