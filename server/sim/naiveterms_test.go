package sim

import (
	"time"

	"muster/protocol"
)

// naiveAsk is what a check-in says beyond the use that it asks for.
type naiveAsk struct {
	released, borrow, wait int64
	place                  naivePlace
}

// checkTerms holds that against an item that is in force [BORROW-1].
func (m *naive) checkTerms(i *naiveItem, p *naiveProject) protocol.Code {
	switch {
	case m.ask.borrow == 0:
		return protocol.OK
	case i.borrowDays == 0:
		return protocol.BorrowNotLicensed
	case p.noBorrowing:
		return protocol.BorrowForbidden
	case (m.ask.borrow-1)/86400 > m.now/86400+i.borrowDays:
		return protocol.BorrowTooLong
	}
	return protocol.OK
}

// seatOf is a client's seat on an item, nil unless it is held.
func (m *naive) seatOf(client int, item string) *naiveSeat {
	if s := m.seats[naiveKey{client, item, ""}]; s != nil && s.until > m.now {
		return s
	}
	return nil
}

// lent says that a seat is held without contact.
func (m *naive) lent(s *naiveSeat) bool {
	return s != nil && s.until > m.now && max(s.borrowed, s.licensed) > m.now
}

// lends says whether the quota has n more seats to hold without contact.
func (m *naive) lends(i *naiveItem, client int, n uint64) bool {
	for k, s := range m.seats {
		if k.item == i.name && k.client != client && m.lent(s) {
			n += s.n
		}
	}
	return !i.bySlot() || n <= i.quota
}

func (m *naive) borrows(i *naiveItem, client int, n uint64) bool {
	own := m.seatOf(client, i.name)
	return m.ask.borrow == 0 && !(m.lent(own) && i.seats(n) > own.n) || m.lends(i, client, i.seats(n))
}

// countLent counts the seats that are held without contact as used in this slot.
func (m *naive) countLent() {
	for k, s := range m.seats {
		if i := m.items[k.item]; i.bySlot() && m.lent(s) {
			m.countSlot(i, k.client, s.project, s, m.now/180)
		}
	}
}

// inPeriod says whether a day counts against the item's quota now [PER-1].
func (m *naive) inPeriod(i *naiveItem, day int64) bool {
	month := func(unix int64) string { return time.Unix(min(unix, i.expiry-1), 0).UTC().Format("2006-01") }
	return !i.monthly || month(day*86400) == month(m.now)
}

// usesOf are the uses that count against the quota, through one project or through all.
func (m *naive) usesOf(i *naiveItem, project string) (n uint64) {
	switch {
	case !i.monthly && project == "":
		return m.uses[i.name]
	case !i.monthly:
		return m.usesIn[naiveKey{item: i.name, project: project}]
	}
	for day := min(m.now, i.expiry-1)/86400 - 31; day <= m.now/86400+1; day++ {
		for id := range m.projects {
			if (project == "" || project == id) && m.inPeriod(i, day) {
				n += m.by[naiveCount{"uses", id, i.name, day}]
			}
		}
	}
	return n
}

// remaining is what a project has left of an item's quota [VAL-1].
func (m *naive) remaining(i *naiveItem, project string) uint64 {
	left := int64(i.quota) - int64(m.used(i, "")+m.reserved(i, project))
	if most, capped := m.projects[project].most[i.name]; capped {
		left = min(left, int64(most)-int64(m.used(i, project)))
	}
	return uint64(max(0, left))
}

// naiveLicense is a device license that the operator asks for [ALONE-2].
type naiveLicense struct {
	client        int
	machine       uint64
	project, item string
	uses, n       uint64
	until         int64
}

// allows says whether the terms allow a device license.
func (m *naive) allows(l naiveLicense) bool {
	i, p := m.items[l.item], m.projects[l.project]
	switch {
	case m.state(i) != protocol.OK || m.blocked[l.client] || l.until > i.over || i.bound && l.machine == 0:
		return false
	case !i.seated():
		return m.inPeriod(i, (l.until-1)/86400) && l.uses <= m.remaining(i, l.project)
	case i.period() > 0:
		return i.offline == 0 || l.until <= m.now+i.offline
	}
	return !p.noBorrowing && i.borrowDays > 0 && (l.until-1)/86400 <= m.now/86400+i.borrowDays
}

// license issues a device license; it says whether that is allowed [ALONE-4].
func (m *naive) license(l naiveLicense) bool {
	i, own := m.items[l.item], m.seatOf(l.client, l.item)
	if !m.allows(l) {
		return false
	}
	if known := m.machines[l.client]; own != nil && (own.licensed > m.now && own.machine != l.machine || i.bound && known != 0 && known != l.machine) {
		return false
	}
	if own != nil && own.licensed > m.now {
		l.n = max(l.n, own.n)
	}
	if room, _ := m.room(i, l.client, m.projects[l.project], l.n); i.seated() &&
		(room != "own" && room != "free" || !m.passes(i, l.client, l.project, l.n) || !m.lends(i, l.client, i.seats(l.n))) {
		return false
	}
	if i.seated() {
		m.served(l.client, l.item)
		m.take(l.client, l.machine, false, l.project, i, l.n, l.until)
		s := m.seatOf(l.client, l.item)
		s.licensed, s.machine = max(s.licensed, l.until), l.machine
		m.countLent()
		return true
	}
	m.take(l.client, l.machine, false, l.project, i, l.n, m.until(i))
	m.uses[i.name] += l.uses
	m.usesIn[naiveKey{item: i.name, project: l.project}] += l.uses
	m.by[naiveCount{"uses", l.project, i.name, m.now / 86400}] += l.uses
	return true
}
