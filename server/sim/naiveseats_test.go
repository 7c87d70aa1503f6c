package sim

import (
	"cmp"
	"math"
	"slices"

	"muster/engine"
)

// naiveContact is when a client was last seen, and the number of its first stream. The model knows no resent or
// unsequenced requests, so it takes both from the engine.
type naiveContact struct {
	seen   int64
	stream uint32
}

func contactsOf(c *engine.Core) map[[16]byte]naiveContact {
	all := map[[16]byte]naiveContact{}
	found, _ := c.FindDevices(&engine.DeviceFilter{}, 0, -1)
	for _, d := range found {
		contact := naiveContact{stream: d.Streams[0].Number}
		for _, s := range d.Streams {
			contact.seen = max(contact.seen, s.LastSeen)
		}
		all[d.UUID] = contact
	}
	return all
}

// beyondLimit says whether an item's license allows fewer seats than that.
func (m *naive) beyondLimit(i *naiveItem, n uint64) bool {
	return n > i.limit() && !i.bySlot() || n > i.quota && m.strict(i)
}

// overdrawn says whether a project has too many seats, if each project has as many as a function says.
func (m *naive) overdrawn(i *naiveItem, project string, seats func(project string) uint64) bool {
	var taken, reserved, unused uint64
	for id, p := range m.projects {
		taken, reserved = taken+seats(id), reserved+p.reserve[i.name]
		if id != project {
			unused += max(p.reserve[i.name], seats(id)) - seats(id)
		}
	}
	if reserved <= i.quota {
		taken += unused
	}
	most, capped := m.projects[project].most[i.name]
	return m.beyondLimit(i, taken) || capped && seats(project) > most
}

func (m *naive) holdsTooMany(i *naiveItem, project string) bool {
	return m.overdrawn(i, project, func(id string) uint64 { return m.held(i, id) })
}

// renews says whether a seat, which may be nil, is renewed without a look at the quota.
func (m *naive) renews(i *naiveItem, s *naiveSeat) bool {
	return s != nil && !s.dismissed && !(s.surplus && m.holdsTooMany(i, s.project))
}

// moves says whether a client's seat goes to another project, where it asks for n [SEAT-6].
func (m *naive) moves(i *naiveItem, client int, p *naiveProject, n uint64) bool {
	s := m.seatOf(client, i.name)
	if s == nil || s.project == p.id {
		return false
	}
	if m.lent(s) {
		n = max(n, s.n)
		if !m.lends(i, client, p, n, i.limit(), m.now) {
			return false
		}
	}
	most, capped := p.most[i.name]
	here, reserves := m.held(i, p.id)+n, uint64(0)
	fits := func() bool { return !m.beyondLimit(i, m.held(i, "")+m.reserved(i, p.id)+n) }
	for _, other := range m.projects {
		reserves += other.reserve[i.name]
	}
	switch {
	case capped && here > most:
		return false
	case s.dismissed:
		return fits()
	}
	return m.without(s, fits) || n <= s.n && here <= p.reserve[i.name] && reserves <= i.quota
}

// anySurplus says whether markSurplus has something to do.
func (m *naive) anySurplus() bool {
	for _, i := range m.items {
		for id := range m.projects {
			if i.seated() && m.holdsTooMany(i, id) {
				return true
			}
		}
	}
	for _, s := range m.seats {
		if s.surplus && s.until > m.now {
			return true
		}
	}
	return false
}

// markSurplus is the beginning of a batch [SEAT-1].
func (m *naive) markSurplus(contacts map[[16]byte]naiveContact) (changed bool) {
	for _, i := range m.items {
		stay := map[string]uint64{}
		for _, client := range m.holdersByClaim(i, contacts) {
			s := m.seatOf(client, i.name)
			stay[s.project] += s.n
			was := s.surplus
			s.surplus = m.overdrawn(i, s.project, func(id string) uint64 { return stay[id] })
			changed = changed || s.surplus != was
			if s.surplus {
				stay[s.project] -= s.n
				m.endWithGrant(client, i, s)
			}
		}
	}
	return changed
}

func (m *naive) holdersByClaim(i *naiveItem, contacts map[[16]byte]naiveContact) (clients []int) {
	for k, s := range m.seats {
		if k.item == i.name && s.until > m.now {
			clients = append(clients, k.client)
		}
	}
	slices.SortFunc(clients, func(a, b int) int {
		x, y := contacts[[16]byte{15: byte(a + 1)}], contacts[[16]byte{15: byte(b + 1)}]
		priority := m.priority(m.seatOf(b, i.name)) - m.priority(m.seatOf(a, i.name))
		return cmp.Or(priority, cmp.Compare(y.seen, x.seen), cmp.Compare(x.stream, y.stream))
	})
	return clients
}

func (m *naive) priority(s *naiveSeat) (n int) {
	if !s.leaving && !s.dismissed {
		n += 4
	}
	if m.lent(s) {
		n += 2
	}
	if !s.surplus {
		n++
	}
	return n
}

// grantEnd is when the newest grant of a seat is over for sure.
func (s *naiveSeat) grantEnd(i *naiveItem) int64 {
	if i.period() > 0 {
		return min(s.until, (s.grant+1)*86400)
	}
	return s.until
}

func (m *naive) endWithGrant(client int, i *naiveItem, s *naiveSeat) {
	s.until = max(s.grantEnd(i), s.licensed)
	m.endWithSeat(client, i.name)
}

// naiveVacancy is a seat that was freed by hand [SEAT-2].
type naiveVacancy struct {
	client           int
	since            int64
	machine          uint64
	counted, retaken bool
}

func (m *naive) vacancyOf(client int, i *naiveItem) int {
	return slices.IndexFunc(m.vacancies[i.name], func(v *naiveVacancy) bool {
		return v.client == client && m.now/86400-v.since/86400 < 30
	})
}

func (m *naive) forgetVacancy(client int, i *naiveItem) {
	m.vacancies[i.name] = slices.DeleteFunc(m.vacancies[i.name], func(v *naiveVacancy) bool { return v.client == client })
}

// free frees a seat by hand; it says whether that is allowed [DEV-4], [SEAT-3].
func (m *naive) free(client int, item string) bool {
	i, s := m.items[item], m.seatOf(client, item)
	switch spent := m.freedEarly(item) >= i.freeCap(); {
	case s == nil || !i.seated() || s.licensed > m.now || m.replaced[item]:
		return false
	case s.grantEnd(i) <= m.now || m.beyondLimit(i, m.held(i, "")):
		m.vacate(client, i, false)
	case !s.dismissed && m.holdsTooMany(i, s.project), spent && i.period() == 0:
		s.dismissed = true
		m.endWithGrant(client, i, s)
		m.flagFreed(client, i)
	case spent:
		return false
	default:
		m.vacate(client, i, true)
	}
	return true
}

func (m *naive) vacate(client int, i *naiveItem, counted bool) {
	s := m.seatOf(client, i.name)
	if counted {
		m.freed[i.name] = append(m.freed[i.name], m.now/86400)
	}
	m.forgetVacancy(client, i)
	v := &naiveVacancy{client: client, since: m.now, machine: m.machines[client], counted: counted && !m.lent(s)}
	m.vacancies[i.name] = append(m.vacancies[i.name], v)
	s.until = m.now
	m.flagFreed(client, i)
}

func (m *naive) flagFreed(client int, i *naiveItem) {
	for k, g := range m.grants {
		if k.client == client && k.item == i.name {
			g.freed = true
		}
	}
}

// comeBack is called before a client gets a new seat. The freeing stays counted if a larger grant goes on.
func (m *naive) comeBack(client int, machine uint64, i *naiveItem, hadMore bool) {
	at := m.vacancyOf(client, i)
	if at < 0 {
		return
	}
	v := m.vacancies[i.name][at]
	if v.retaken || i.bound && v.machine != 0 && v.machine != machine {
		m.forgetVacancy(client, i)
		return
	}
	if day := slices.Index(m.freed[i.name], v.since/86400); v.counted && !hadMore {
		m.freed[i.name] = slices.Delete(m.freed[i.name], day, day+1)
	}
	v.counted, v.retaken = false, true
}

// predecessor is a freed client that came back, and gives way to another one; nil if there is none. most is a further
// limit of the item's seats.
func (m *naive) predecessor(client int, p *naiveProject, i *naiveItem, n, most uint64) *naiveVacancy {
	if m.queueLength(i.name) > 0 || m.seatOf(client, i.name) != nil || m.freedEarly(i.name) >= i.freeCap() {
		return nil
	}
	fits := func() bool {
		room, _ := m.room(i, client, p, n)
		return room != "" && m.held(i, "")+m.reserved(i, p.id)+i.seats(n) <= most
	}
	for _, v := range m.vacancies[i.name][m.vacancyOf(client, i)+1:] {
		s := m.seatOf(v.client, i.name)
		recent := m.vacancyOf(v.client, i) >= 0 && m.now < v.since+i.span()
		if v.retaken && recent && s != nil && !m.lent(s) && m.without(s, fits) {
			return v
		}
	}
	return nil
}

// predecessorAtCheckIn finds none for a borrower that has a loan.
func (m *naive) predecessorAtCheckIn(client int, p *naiveProject, i *naiveItem, n uint64, loan int64) *naiveVacancy {
	switch {
	case m.ask.borrow == 0:
		return m.predecessor(client, p, i, n, math.MaxUint64)
	case loan > m.now:
		return nil
	}
	return m.predecessor(client, p, i, n, i.limit())
}

func (m *naive) without(s *naiveSeat, ask func() bool) bool {
	defer func(until int64) { s.until = until }(s.until)
	s.until = m.now
	return ask()
}
