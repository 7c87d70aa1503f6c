package sim

import (
	"maps"

	"muster/engine"
	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

// What the model does with half of its seeds: devices wait and borrow, the operator issues device licenses, and a quota
// starts again. [WAIT-1] [BORROW-1] [OWN-1] [PER-1] [VAL-1] [ALONE-2] [ALONE-4]

// extendedTerms are the model's items and some more.
func extendedTerms() map[string]map[string]string {
	terms := modelTerms()
	like := func(id string, more map[string]string) map[string]string {
		fields := maps.Clone(terms[id])
		maps.Copy(fields, more)
		return fields
	}
	terms["lent"] = like("servers", map[string]string{"Product": "G", "Borrow": "2d"})
	terms["lentmore"] = like("instances", map[string]string{"Product": "G", "Borrow": "1d", "OveruseBudget": "200"})
	terms["monthly"] = like("few", map[string]string{"Product": "H", "Quota": "150", "Every": "month", "UpdatesUntil": "2027-06-30"})
	return terms
}

// lastRelease is the last day that the item "monthly" has updates for.
const lastRelease = 20999

// extend adds to a check-in what only extended models ask for.
func (m *model) extend(d *modelDevice, in *protocol.CheckIn) {
	in.Terms |= protocol.TermExtended | protocol.TermRemaining
	in.Released = []uint32{0, lastRelease, lastRelease, lastRelease + 1}[m.r.IntN(4)]
	switch n := m.r.IntN(10); {
	case m.rushing != "":
		in.Product, in.ChargeWay = []byte(m.rushing), 0
		if n > 0 {
			in.Wait, in.Place = 1+m.r.Uint32N(90), d.place
		}
	case n < 3:
		in.Product = []byte{"GH"[m.r.IntN(2)]}
	case n < 4:
		in.Product, in.BorrowUntil = []byte{"GGGE"[m.r.IntN(4)]}, uint64(max(m.wall, m.naive.now)+1+m.r.Int64N(4*86400))
	}
}

// rush is a minute in which many devices want the same seats.
func (m *model) rush() {
	m.rushing = string("BDEG"[m.r.IntN(4)])
	for range 150 {
		m.wall += m.r.Int64N(4) / 3
		d := m.devices[m.r.IntN(len(m.devices))]
		switch n := m.r.IntN(100); {
		case n < 1:
			m.restart()
		case n < 3:
			m.operator()
		case n < 25 && d.stream != 0:
			m.release(d)
		case d.place == nil || !m.stillWaits(d):
			m.checkIn(d)
		}
	}
	m.rushing = ""
	m.compare()
}

// stillWaits sends a Wait. It returns false if the device is to check in.
func (m *model) stillWaits(d *modelDevice) bool {
	ds := []engine.Decision{{Request: protocol.Request{Kind: protocol.KindWait, UUID: d.uuid, Position: d.place}}}
	m.batch(func() { m.core.Decide(ds) })
	a, want := ds[0].Answer(), uint32(0)
	if w := m.naive.waiterOf(d.client, d.told.item); w != nil {
		w.asked = m.naive.now
		if m.naive.stays(w) && m.catalogs[w] == m.core.Catalog() {
			want, d.place, d.told = m.naive.position(w), a.Place, w.naivePlace
		}
	}
	if a.QueuePosition != want {
		m.t.Errorf("client %d waits at position %d, want %d", d.client, a.QueuePosition, want)
	}
	return want != 0
}

// checkRemaining holds what an answer says of the remaining uses against the model.
func (m *model) checkRemaining(d *modelDevice, a *protocol.Answer, item string) {
	i, want := m.naive.items[item], uint64(0)
	if c := m.naive.credits[naiveCredits{d.stream, item}]; c != nil && i.credit > 0 {
		want = m.naive.carried(c)
	}
	if i.seated() {
		want = 0
	} else {
		want += m.naive.remaining(i, d.project)
	}
	if a.HasRemaining == i.seated() || a.Remaining != want {
		m.t.Errorf("%s has %d uses left (told: %v), want %d", item, a.Remaining, a.HasRemaining, want)
	}
}

func (m *model) allowBorrowing(project string) {
	allowed := m.r.IntN(4) != 0
	m.edit(func(c *engine.Core) error {
		_, err := c.EditProject(project, catalog.ProjectEdit{Borrowing: &allowed})
		return err
	})
	m.naive.projects[project].noBorrowing = !allowed
}

// licenseDevice has the operator issue a device license, mostly for a machine that is not in contact.
func (m *model) licenseDevice(project string) {
	items := m.naive.projects[project].items
	l := naiveLicense{
		client: 10 + m.r.IntN(5), machine: uint64(m.r.IntN(12)+4) / 5 % 3 * 0x0001_0001_0001_0001, project: project,
		item: items[m.r.IntN(len(items))], n: 1, until: max(m.wall, m.naive.now) + 1 + m.r.Int64N(2*86400),
	}
	if i := m.naive.items[l.item]; !i.seated() {
		l.uses = 1 + m.r.Uint64N(20)
	} else if i.way == license.ConcurrentInstance {
		l.n = 1 + m.r.Uint64N(3)
	}
	var err error
	m.batch(func() {
		s := m.scope(l.project, l.item)
		_, err = m.core.IssueDeviceLicense(engine.DeviceLicense{
			Code:    license.DeviceCode{Client: license.UUID{15: byte(l.client + 1)}, Machine: l.machine},
			Project: s.Project, Item: s.Item, Uses: l.uses, Instances: uint32(l.n), Until: l.until,
		})
	})
	if allowed := m.naive.license(l); allowed != (err == nil) {
		m.t.Errorf("device license %+v: %v, want allowed %v", l, err, allowed)
	}
}
