package sim

import (
	"slices"
	"time"

	"muster/license"
	"muster/protocol"
)

// naiveAsk is what a check-in says beyond the use that it asks for.
type naiveAsk struct {
	released, borrow, wait int64
	place                  naivePlace
	unproven               bool // it knows only the client UUID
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

// lends says whether a limit has n more seats to hold without contact, beside the loans that last beyond a second.
func (m *naive) lends(i *naiveItem, client int, p *naiveProject, n, limit uint64, after int64) bool {
	all, by, reserved := n, map[string]uint64{p.id: n}, uint64(0)
	for k, s := range m.seats {
		if k.item == i.name && k.client != client && m.lent(s) && max(s.borrowed, s.licensed) > after {
			all += s.n
			by[s.project] += s.n
		}
	}
	for id, other := range m.projects {
		if id != p.id && other.reserve[i.name] > by[id] {
			reserved += other.reserve[i.name] - by[id]
		}
	}
	most, capped := p.most[i.name]
	return (!capped || by[p.id] <= most) && all+min(reserved, i.quota-min(i.quota, p.reserve[i.name])) <= limit
}

// reach is how many seats a project can have when all are free.
func (m *naive) reach(i *naiveItem, p *naiveProject) uint64 {
	left := i.quota
	for id, other := range m.projects {
		if id != p.id {
			left -= min(left, other.reserve[i.name])
		}
	}
	return max(left, p.reserve[i.name])
}

// roomBesideOthers is room with waiters and loans.
func (m *naive) roomBesideOthers(i *naiveItem, client int, p *naiveProject, n uint64) (string, protocol.Code) {
	own := m.seatOf(client, i.name)
	room, code := m.room(i, client, p, n)
	lends := m.ask.borrow != 0 || m.lent(own) && (i.seats(n) > own.n || own.dismissed)
	switch {
	case m.lent(own) && i.way == license.ConcurrentInstance && own.n > i.quota:
		return "", protocol.MoreThanQuota
	case own != nil && !own.dismissed && own.borrowed > m.now && i.seats(n) <= own.n && m.ask.borrow <= own.borrowed:
		return "own", protocol.OK
	case room != "" && (!m.passes(i, client, p.id, n) || lends && !m.lends(i, client, p, i.seats(n), i.limit(), m.now)):
		return "", protocol.LimitExceeded
	}
	return room, code
}

// borrowedUntil is the end of the loan that a client would have on an item, 0 for none.
func (m *naive) borrowedUntil(i *naiveItem, client int) int64 {
	until := min(m.ask.borrow, m.end(i))
	if s := m.seatOf(client, i.name); s != nil && s.borrowed > m.now {
		return max(until, s.borrowed)
	}
	return until
}

// naiveBorrower is a stream that got a borrowed grant for a use [SOLD-6].
type naiveBorrower struct {
	stream uint32
	use    string
}

// othersBorrow ends the loan for the last use of a stream, and says whether other uses have it.
func (m *naive) othersBorrow(s *naiveSeat, stream uint32) bool {
	use := ""
	for _, b := range s.borrowers {
		if b.stream == stream {
			use = b.use
		}
	}
	rest := slices.DeleteFunc(slices.Clone(s.borrowers), func(b naiveBorrower) bool { return b.use == use })
	if len(rest) == 0 || s.borrowed <= m.now {
		return false
	}
	s.borrowers = rest
	return true
}

// licenses says whether the quota has the seats of a device license.
func (m *naive) licenses(l naiveLicense, own *naiveSeat) bool {
	i, p := m.items[l.item], m.projects[l.project]
	switch most, capped := p.most[i.name]; {
	case own != nil && own.licensed > m.now && l.n <= own.n:
		return l.until <= own.licensed || m.lends(i, l.client, p, l.n, i.quota, own.licensed)
	case i.bySlot():
		return m.lends(i, l.client, p, l.n, i.quota, m.now)
	case own == nil:
		return true
	case capped && (m.held(i, p.id) > most || m.held(i, p.id) == most && own.project != p.id):
		return false
	}
	return m.held(i, "")+m.reserved(i, p.id) <= i.quota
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
	after := day*86400 >= i.over && time.Unix(day*86400, 0).UTC().Format("2006-01") != month(i.expiry)
	return !i.monthly || month(day*86400) == month(m.now) && !after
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
	case m.dayOfUses(l) != m.now/86400:
		return l.uses <= m.remainingAhead(l)
	case !i.seated():
		return l.uses <= m.remaining(i, l.project)
	case i.period() > 0:
		return i.offline == 0 || l.until <= m.now+i.offline
	}
	return !p.noBorrowing && i.borrowDays > 0 && (l.until-1)/86400 <= m.now/86400+i.borrowDays
}

// dayOfUses is today, or the first of the next month if a device license ends in that period [PER-1].
func (m *naive) dayOfUses(l naiveLicense) int64 {
	last := (l.until - 1) / 86400
	if m.inPeriod(m.items[l.item], last) {
		return m.now / 86400
	}
	return last + 1 - int64(time.Unix(l.until-1, 0).UTC().Day())
}

// remainingAhead is what the next month has left for a device license.
func (m *naive) remainingAhead(l naiveLicense) uint64 {
	i, own := m.items[l.item], m.projects[l.project]
	used := func(project string) int64 { return int64(m.by[naiveCount{"uses", project, i.name, m.dayOfUses(l)}]) }
	left, reserved := int64(i.quota), int64(0)
	for id, p := range m.projects {
		left -= used(id)
		if p != own {
			reserved += max(0, int64(p.reserve[i.name])-used(id))
		}
	}
	left -= min(reserved, max(0, int64(i.quota)-int64(own.reserve[i.name])))
	if most, capped := own.most[i.name]; capped {
		left = min(left, int64(most)-used(l.project))
	}
	return uint64(max(0, left))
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
	asked := l.n
	l.n = m.weighs(i, l.client, l.n)
	if room, _ := m.room(i, l.client, m.projects[l.project], l.n); i.seated() &&
		(room != "own" && room != "free" || !m.passes(i, l.client, l.project, l.n) || !m.licenses(l, own)) {
		former := m.predecessor(l.client, m.projects[l.project], i, l.n, i.quota)
		if former == nil {
			return false
		}
		m.vacate(former.client, i, true)
	}
	if i.seated() {
		m.served(l.client, i, l.n, l.item)
		m.take(l.client, l.machine, false, l.project, i, asked, l.until)
		s := m.seatOf(l.client, l.item)
		s.licensed, s.machine = max(s.licensed, l.until), l.machine
		m.countLent()
		return true
	}
	m.take(l.client, l.machine, false, l.project, i, l.n, m.until(i, l.client))
	m.uses[i.name] += l.uses
	m.usesIn[naiveKey{item: i.name, project: l.project}] += l.uses
	m.by[naiveCount{"uses", l.project, i.name, m.dayOfUses(l)}] += l.uses
	return true
}
