package sim

import (
	"cmp"
	"slices"
	"strings"

	"muster/license"
	"muster/protocol"
)

// naive is the licensing rules written down a second time, to be obviously right:
// plain maps, brute force, nothing shared with the engine. TestModel holds the
// engine against it.
type naive struct {
	now      int64
	hour     int64
	items    map[string]*naiveItem
	projects map[string]*naiveProject
	blocked  map[int]bool

	seats    map[naiveKey]*naiveSeat     // held or ended; Project "" in the key
	grants   map[naiveKey]*naiveGrant    // what a client was granted through a project
	uses     map[string]uint64           // by item
	usesIn   map[naiveKey]uint64         // by item and project
	by       map[naiveCount]uint64       // uses, authorizations, denials by day and scope
	days     map[naiveCount]map[int]bool // clients with a report, by day and scope
	slots    map[naiveSlot]map[int]uint64
	overuse  map[string]uint64
	peaks    map[naiveCount]uint64
	freed    map[string][]int64 // days on which a seat was free before its grant ended
	released map[naiveKey]bool  // by client and item: a seat was given back at some time
	undated  map[string]uint64
	replaced map[string]bool // items that a revision dropped
	labels   map[int]naiveLabel
	credits  map[naiveCredits]*naiveCredit
	lost     []*naiveCredit // of streams that no device has any more
	machines map[int]uint64 // by client
	revision uint32
	ask      naiveAsk // of the check-in being decided
	naiveQueues

	hourPeaks map[naiveSlot]uint64
	vacancies map[string][]*naiveVacancy // by item
}

type naiveItem struct {
	name, product       string
	way                 license.ChargeWay
	quota               uint64
	tolerance           uint64 // percent
	start, expiry, over int64  // over: after grace
	offline, lease      int64
	freed               int64 // FreeCap, -1: not named [DEV-6]
	budget              uint64
	credit              uint64
	unlimited           bool  // a revision named no credit
	bound               bool  // to a machine
	borrowDays, updates int64 // updates: the first day without them, 0: there is none
	monthly             bool
	revoked             bool
	versions            int    // pinned fields, for the default order
	highest             uint64 // limit of all revisions
}

type naiveProject struct {
	id       string
	items    []string
	custom   bool
	disabled bool
	reserve  map[string]uint64
	most     map[string]uint64 // cap

	name, password string
	passwords      int // how often it was changed
	labels         bool
	noBorrowing    bool
}

// naiveLabel is what a client calls itself, and the project through which it said so.
type naiveLabel struct{ text, project string }

type naiveKey struct {
	client        int
	item, project string
}

type naiveSeat struct {
	project string
	until   int64
	n       uint64 // instances, or one
	grants  naiveGrants
	grant   int64 // day on which the newest grant ends
	leaving bool  // given back, and held until then
	strange bool  // taken by an application that did not prove to be of the device

	surplus, dismissed bool   // not renewed: beyond a limit, or freed by hand
	borrowed, licensed int64  // until when it is held without contact
	machine            uint64 // that has the device license
	borrowers          []naiveBorrower
	releasedBy         uint32 // the stream that gave it back
}

type naiveGrant struct {
	until int64 // of metered items
	freed bool
}

// naiveCount is a number of the statistics: a measure on a day of UTC.
type naiveCount struct {
	what, project, item string
	day                 int64
}

type naiveSlot struct {
	item, project string
	slot          int64
}

func newNaive() *naive {
	return &naive{
		items: map[string]*naiveItem{}, projects: map[string]*naiveProject{}, blocked: map[int]bool{},
		seats: map[naiveKey]*naiveSeat{}, grants: map[naiveKey]*naiveGrant{}, uses: map[string]uint64{}, usesIn: map[naiveKey]uint64{},
		by: map[naiveCount]uint64{}, days: map[naiveCount]map[int]bool{}, slots: map[naiveSlot]map[int]uint64{},
		overuse: map[string]uint64{}, peaks: map[naiveCount]uint64{}, freed: map[string][]int64{},
		undated: map[string]uint64{}, replaced: map[string]bool{}, labels: map[int]naiveLabel{},
		credits: map[naiveCredits]*naiveCredit{}, machines: map[int]uint64{}, hourPeaks: map[naiveSlot]uint64{},
		vacancies: map[string][]*naiveVacancy{}, released: map[naiveKey]bool{},
	}
}

// at lets time go on, never back.
func (m *naive) at(second int64) {
	m.now = max(m.now, second)
	m.endCredits()
	m.dropWaiters()
	m.dropEndedInstances()
	if hour := m.now / 3600; hour != m.hour { // held seats stay held
		m.hour = hour
		for _, i := range m.items {
			m.peak(i, "")
			for id := range m.projects {
				m.peak(i, id)
			}
		}
	}
	m.countLent()
}

func (i *naiveItem) seated() bool {
	return i.period() > 0 || i.way == license.Server || i.bySlot()
}

func (i *naiveItem) bySlot() bool {
	return i.way == license.ConcurrentDevice || i.way == license.ConcurrentInstance
}

func (i *naiveItem) period() int64 {
	return map[license.ChargeWay]int64{
		license.DeviceYearly: 365 * 86400, license.DeviceQuarterly: 90 * 86400, license.DeviceMonthly: 30 * 86400, license.DeviceDaily: 86400,
	}[i.way]
}

func (i *naiveItem) limit() uint64 { return i.quota + (i.quota*i.tolerance+50)/100 }

// state is the code of the item's own state, 0 if it serves.
func (m *naive) state(i *naiveItem) protocol.Code {
	switch {
	case i.revoked || m.replaced[i.name]:
		return protocol.InvalidItem
	case m.now < i.start:
		return protocol.NotYetEffective
	case m.now >= i.over:
		return protocol.Expired
	}
	return protocol.OK
}

// held counts what is held of an item, through one project or through all.
func (m *naive) held(i *naiveItem, project string) (n uint64) {
	for k, s := range m.seats {
		if k.item == i.name && s.until > m.now && (project == "" || s.project == project) {
			n += s.n
		}
	}
	return n
}

// used is what counts against the quota.
func (m *naive) used(i *naiveItem, project string) uint64 {
	if i.seated() {
		return m.held(i, project)
	}
	return m.usesOf(i, project) + m.charged(i.name, project)
}

// reserved is what others have reserved and do not use, as far as the quota has it beside the project's own part.
func (m *naive) reserved(i *naiveItem, project string) (n uint64) {
	for id, p := range m.projects {
		if used := m.used(i, id); id != project && p.reserve[i.name] > used {
			n += p.reserve[i.name] - used
		}
	}
	own := m.projects[project].reserve[i.name]
	return min(n, i.quota-min(i.quota, own))
}

func (m *naive) strict(i *naiveItem) bool { return i.bySlot() && m.overuse[i.name] >= i.budget }

// end is when every grant given now ends at the latest.
func (m *naive) end(i *naiveItem) int64 {
	switch {
	case m.now < i.expiry-3600:
		return i.expiry
	case m.now < i.expiry:
		return min(i.expiry+3600, i.over)
	}
	return i.over
}

func (i *naiveItem) span() int64 {
	switch {
	case i.way == license.Server:
		return i.lease
	case i.bySlot():
		return 3600
	}
	return cmp.Or(i.period(), i.offline)
}

func (m *naive) until(i *naiveItem, client int) int64 {
	end, span := m.end(i), i.span()
	if m.strict(i) {
		shift := int64(uint64(client+1) << 56 % 180) // the last byte is all that its UUID has
		return min(((m.now-shift)/180+2)*180+shift, end)
	}
	return min(m.now+span, end)
}

// order is a project's usage order [PRJ-6].
func (m *naive) order(p *naiveProject) []*naiveItem {
	var items []*naiveItem
	for _, name := range p.items {
		items = append(items, m.items[name])
	}
	if p.custom {
		return items
	}
	rank := func(i *naiveItem) int {
		switch {
		case i.way == license.Domain:
			return 0
		case i.way == license.Server:
			return 1
		case i.period() > 0:
			return 2
		case i.bySlot():
			return 3
		}
		return 4
	}
	slices.SortFunc(items, func(a, b *naiveItem) int {
		return cmp.Or(cmp.Compare(a.expiry, b.expiry), cmp.Compare(b.versions, a.versions), cmp.Compare(rank(a), rank(b)),
			cmp.Compare(b.quota, a.quota), strings.Compare(a.name, b.name))
	})
	return items
}

// naiveVerdict is the answer to a check-in.
type naiveVerdict struct {
	code  protocol.Code
	item  string
	until int64

	borrowed bool
	position uint32        // in the queue
	former   *naiveVacancy // that gives way
}

func (m *naive) checkIn(client int, stream uint32, machine uint64, strange bool, project, product string, way license.ChargeWay, n uint64) naiveVerdict {
	p := m.projects[project]
	v, full := m.decide(client, stream, p, product, way, n)
	known := false
	if v.code != protocol.OK && m.ask.wait > 0 && len(full) > 0 {
		var w *naiveWaiter
		w, known = m.wait(client, project, full)
		m.noteUse(w, product, way, n)
		v = naiveVerdict{code: protocol.LimitExceeded, item: full[0], position: m.position(w)}
	}
	if v.code == protocol.OK && m.items[v.item].bound && m.isCopy(client, machine) {
		v.code = protocol.Clone
	}
	if v.code != protocol.OK {
		if !known {
			m.by[naiveCount{"denials", project, "", m.now / 86400}]++
		}
		return v
	}
	i := m.items[v.item]
	if v.former != nil {
		m.vacate(v.former.client, i, true)
		v.former = nil
	}
	until := m.until(i, client)
	if m.ask.borrow != 0 {
		until = min(m.ask.borrow, m.end(i))
	}
	m.served(client, i, m.weighs(i, client, n), append(full, i.name)...)
	v.until = min(m.take(client, machine, strange, project, i, n, until), m.end(i))
	if s := m.seatOf(client, i.name); s != nil {
		if m.ask.borrow != 0 && s.licensed <= m.now {
			until = min(s.until, m.end(i))
		}
		if m.ask.borrow != 0 {
			if s.borrowed <= m.now {
				s.borrowers = nil
			}
			s.borrowed = max(s.borrowed, until)
			m.countLent()
		}
		if s.licensed > m.now { // that is no reason for a longer grant
			v.until = min(v.until, max(m.until(i, client), s.borrowed))
		}
		v.borrowed = v.until <= s.borrowed
	}
	return v
}

// take gives a client an item until a second at least, and says when its grant ends.
func (m *naive) take(client int, machine uint64, strange bool, project string, i *naiveItem, n uint64, until int64) int64 {
	if i.bound && machine != 0 && !strange {
		m.machines[client] = machine
	}
	if n = i.seats(n); i.seated() {
		k := naiveKey{client, i.name, ""}
		s, asked := m.seats[k], n
		n = m.weighs(i, client, n)
		if s == nil || s.until <= m.now {
			m.comeBack(client, machine, i, s != nil && s.grants.largest(m.now) > n)
			s = &naiveSeat{project: project, strange: strange}
			m.seats[k] = s
		}
		moves, granted := m.moves(i, client, m.projects[project], n), s.grantEnd(i)
		if m.lent(s) {
			n = max(n, s.n)
		}
		if g := m.grants[naiveKey{client, i.name, s.project}]; g != nil {
			g.freed = false
		}
		if moves {
			s.project, s.surplus = project, false
			defer m.countLent()
		}
		s.dismissed, s.surplus = false, s.surplus && m.holdsTooMany(i, s.project)
		s.strange = s.strange && strange
		m.noteInstances(i, s, asked, max(min(s.until, m.end(i)), until, s.licensed))
		s.until = max(s.until, until, s.licensed)
		s.n, until, s.leaving = n, s.until, false
		if i.offline > 0 && i.period() > 0 {
			until = min(until, m.now+i.offline)
		}
		s.grant = (max(until, granted) - 1) / 86400
	}
	g := naiveKey{client, i.name, project}
	m.grants[g] = &naiveGrant{until: until}
	m.endWithSeat(client, i.name)
	m.by[naiveCount{"authorizations", project, i.name, m.now / 86400}]++
	m.peak(i, "")
	if i.seated() {
		m.peak(i, m.seats[naiveKey{client, i.name, ""}].project)
	}
	return until
}

func (m *naive) peak(i *naiveItem, project string) {
	if i.seated() && !m.overusing(i) {
		m.raise(i, project, m.now, m.held(i, project))
	}
}

// raise raises the peaks of a second's day and hour, and returns that of the hour.
func (m *naive) raise(i *naiveItem, project string, second int64, n uint64) uint64 {
	day, hour := naiveCount{"peak", project, i.name, second / 86400}, naiveSlot{i.name, project, second / 3600}
	m.peaks[day], m.hourPeaks[hour] = max(m.peaks[day], n), max(m.hourPeaks[hour], n)
	return m.hourPeaks[hour]
}

// overusing says that an item has a budget left, or grants from that time beyond its quota.
func (m *naive) overusing(i *naiveItem) bool {
	return i.bySlot() && (!m.strict(i) || i.budget > 0 && m.held(i, "") > i.quota)
}

func (m *naive) decide(client int, stream uint32, p *naiveProject, product string, way license.ChargeWay, n uint64) (v naiveVerdict, full []string) {
	switch {
	case p.disabled:
		return naiveVerdict{code: protocol.ProjectDisabled}, nil
	case m.blocked[client]:
		return naiveVerdict{code: protocol.ClientBlocked}, nil
	}
	furthest, best := -1, naiveVerdict{code: protocol.NothingFits}
	found := map[string]string{} // by how well they fit
	has := int64(0)              // the longest loan of a borrower
	longest := int64(0)          // loan; only items with it are found
	for _, i := range m.order(p) {
		stage, code := m.check(i, product, way)
		if code == protocol.OK {
			stage, code = 9, m.checkTerms(i, p)
			if s := m.seatOf(client, i.name); s != nil && m.ask.borrow != 0 {
				has = max(has, s.borrowed)
			}
		}
		if code == protocol.OK {
			var room string
			room, code = m.roomBesideOthers(i, client, p, m.weighs(i, client, n))
			if code == protocol.LimitExceeded && i.seated() {
				full = append(full, i.name)
			}
			if c := m.credits[naiveCredits{stream, i.name}]; m.carried(c) > 0 && i.credit > 0 {
				if code = protocol.OK; room != "free" && 4*c.uses < i.credit { // hardly any: it is better off where there is more
					room = "tolerated"
				} else {
					room = "free"
				}
			}
			if until := m.borrowedUntil(i, client); room == "" || until < longest {
				room = ""
			} else if until > longest {
				longest, found = until, map[string]string{}
			}
			if m.now >= i.expiry {
				room += " in grace"
			}
			if found[room] == "" {
				found[room] = i.name
			}
			stage = 10
		}
		if code != protocol.OK && stage > furthest {
			furthest, best = stage, naiveVerdict{code: code, item: i.name}
		}
	}
	for _, room := range []string{"own", "free", "tolerated", "own in grace", "free in grace", "tolerated in grace"} {
		if found[room] != "" && longest >= has {
			return naiveVerdict{item: found[room]}, full
		}
	}
	for _, name := range full {
		if former := m.predecessorAtCheckIn(client, p, m.items[name], n, has); former != nil {
			return naiveVerdict{item: name, former: former}, full
		}
	}
	return best, full
}

func (m *naive) check(i *naiveItem, product string, way license.ChargeWay) (stage int, code protocol.Code) {
	switch {
	case i.product != product:
		return 0, protocol.ProductMismatch
	case way != 0 && i.way != way:
		return 4, protocol.ChargeWayMismatch
	case i.updates != 0 && m.ask.released >= i.updates:
		return 7, protocol.UpdatesEnded
	}
	return 8, m.state(i)
}

// room says whether one more fits: "own", "free", "tolerated" or "".
func (m *naive) room(i *naiveItem, client int, p *naiveProject, n uint64) (string, protocol.Code) {
	own := m.seatOf(client, i.name)
	room, code := m.roomWith(i, own, p, n)
	if room != "" && own != nil || code == protocol.LimitExceeded && m.moves(i, client, p, i.seats(n)) {
		return "own", protocol.OK
	}
	return room, code
}

func (m *naive) roomWith(i *naiveItem, own *naiveSeat, p *naiveProject, n uint64) (string, protocol.Code) {
	most, capped := p.most[i.name]
	switch {
	case i.bySlot():
		return m.roomBySlot(i, p, own, n)
	case m.renews(i, own):
		return "own", protocol.OK
	case own != nil && !own.dismissed:
		return "", protocol.LimitExceeded
	case own != nil:
		return m.roomWith(i, nil, m.projects[own.project], n)
	}
	if capped && m.used(i, p.id) >= most {
		return "", protocol.LimitExceeded
	}
	switch used := m.used(i, "") + m.reserved(i, p.id); {
	case used < i.quota:
		return "free", protocol.OK
	case used < i.limit():
		return "tolerated", protocol.OK
	}
	return "", protocol.LimitExceeded
}

func (m *naive) roomBySlot(i *naiveItem, p *naiveProject, own *naiveSeat, n uint64) (string, protocol.Code) {
	most, capped := p.most[i.name]
	if i.way == license.ConcurrentInstance {
		if n > i.quota || capped && n > most || n > 1 && m.strict(i) && n > m.reach(i, p) {
			return "", protocol.MoreThanQuota
		}
	} else {
		n = 1
	}
	if own != nil {
		if n <= own.n && m.renews(i, own) {
			return "own", protocol.OK
		}
		p = m.projects[own.project]
		most, capped = p.most[i.name]
	}
	all, here := m.held(i, ""), m.held(i, p.id)
	if own != nil && !own.dismissed {
		all -= own.n
		if own.project == p.id {
			here -= own.n
		}
	}
	switch {
	case capped && here+n > most:
		return "", protocol.LimitExceeded
	case m.strict(i) && all+n+m.reserved(i, p.id) > i.quota:
		return "", protocol.LimitExceeded
	case own != nil:
		return "own", protocol.OK
	}
	return "free", protocol.OK
}

// report counts and says which code it is answered with.
func (m *naive) report(client int, stream uint32, project, item string, lines []protocol.Line) protocol.Code {
	i, g, session := m.items[item], m.grants[naiveKey{client, item, project}], project
	if g == nil { // of a license key before the present one
		for other := range m.projects {
			if g = m.grants[naiveKey{client, item, other}]; g != nil {
				project = other
				break
			}
		}
	}
	if g == nil {
		m.by[naiveCount{"denials", session, "", m.now / 86400}]++
		return protocol.InvalidItem
	}
	s := m.seats[naiveKey{client, item, ""}]
	if s != nil && s.until > m.now && !s.leaving && !s.surplus && !s.dismissed && i.period() > 0 && m.state(i) == protocol.OK && !m.blocked[client] && !m.projects[s.project].disabled {
		s.until = max(s.until, m.until(i, client))
	}
	for _, l := range m.dated(i, stream, project, lines) {
		m.line(i, client, project, s, l)
	}
	if g.freed {
		m.by[naiveCount{"denials", session, "", m.now / 86400}]++
		return protocol.SeatFreed
	}
	if m.blocked[client] && i.credit == 0 { // [DEV-5]
		return protocol.SeatFreed
	}
	if s != nil && s.releasedBy != 0 && s.releasedBy != stream && g.until > m.now { // [SOLD-6]
		return protocol.SeatFreed
	}
	return protocol.OK
}

// agrees compares an answer with a code. A counted report may also be told that its item was revoked [SOLD-4], or that
// its client has given the seat back.
func (m *naive) agrees(a *protocol.Answer, client int, item string, code protocol.Code) bool {
	if a.Reason.Cause == protocol.CauseRevoked {
		return (code == protocol.OK || code == protocol.SeatFreed) && m.state(m.items[item]) != protocol.OK
	}
	if a.Code == protocol.SeatFreed && code == protocol.OK {
		return m.released[naiveKey{client, item, ""}] && m.seatOf(client, item) == nil
	}
	return a.Code == code
}

// slotOf is the slot in which a line counts [SLOT-1].
func (m *naive) slotOf(i *naiveItem, l protocol.Line) int64 {
	slot := int64(l.Slot)
	if slot*180 < m.now-m.now%180-30*86400 || slot*180 > m.now+300 {
		m.undated[i.name]++
		return m.now / 180
	}
	return slot
}

func (m *naive) line(i *naiveItem, client int, project string, s *naiveSeat, l protocol.Line) {
	slot := int64(l.Slot)
	day := slot / 480
	m.uses[i.name] += uint64(l.Count)
	m.usesIn[naiveKey{item: i.name, project: project}] += uint64(l.Count)
	m.by[naiveCount{"uses", project, i.name, day}] += uint64(l.Count)
	for _, k := range []naiveCount{{"devices", project, i.name, day}, {"devices", "", i.name, day}, {"devices", project, "", day}} {
		if m.days[k] == nil {
			m.days[k] = map[int]bool{}
		}
		if day+30 >= m.now/86400 {
			m.days[k][client] = true
		}
	}
	if i.bySlot() {
		m.countSlot(i, client, project, s, slot)
	}
}

func (m *naive) countSlot(i *naiveItem, client int, project string, s *naiveSeat, slot int64) {
	overused := sum(m.slots[naiveSlot{i.name, "", slot}]) > i.quota && i.budget > 0
	for _, scope := range []string{project, ""} {
		k := naiveSlot{i.name, scope, slot}
		if m.slots[k] == nil {
			m.slots[k] = map[int]uint64{}
		}
		if _, counted := m.slots[k][client]; counted {
			continue
		}
		before := sum(m.slots[k])
		if !overused && !m.overusing(i) {
			m.peak(i, "")
			m.peak(i, project)
			most := m.raise(i, scope, slot*180, s.n)
			if i.budget > 0 {
				most = max(before, min(most, i.quota))
			}
			m.slots[k][client] = min(s.n, most-before)
			continue
		}
		m.slots[k][client] = s.n
		if after := before + s.n; scope == "" {
			m.overuse[i.name] += max(after, i.quota) - max(before, i.quota)
		}
		m.raise(i, scope, slot*180, sum(m.slots[k]))
	}
}

func sum(m map[int]uint64) (n uint64) {
	for _, v := range m {
		n += v
	}
	return n
}

func (m *naive) release(client int, stream uint32, strange bool, item string) {
	i, s := m.items[item], m.seats[naiveKey{client, item, ""}]
	if s == nil || s.until <= m.now || s.leaving || strange && !s.strange || m.othersBorrow(s, stream) || s.licensed > m.now {
		return
	}
	runs := min(s.until, (s.grant+1)*86400)
	switch {
	case !i.protected() || runs <= m.now || m.beyondLimit(i, m.held(i, "")):
	case m.freedEarly(item) >= i.freeCap():
		s.until, s.leaving = runs, true
		m.endWithSeat(client, item)
		return
	default:
		m.freed[item] = append(m.freed[item], m.now/86400)
	}
	s.until, s.releasedBy = m.now, stream
	m.released[naiveKey{client, item, ""}] = true
}

// endWithSeat shortens what is known of the grant through the project that holds the
// seat: its place is given away so long after the seat has ended.
func (m *naive) endWithSeat(client int, item string) {
	if s := m.seats[naiveKey{client, item, ""}]; s != nil {
		if g := m.grants[naiveKey{client, item, s.project}]; g != nil {
			g.until = min(g.until, s.until)
		}
	}
}

// label is a check-in that was granted and has a label.
func (m *naive) label(client int, strange bool, project, label string) {
	if m.projects[project].labels && !strange && m.labels[client].text != label {
		m.labels[client] = naiveLabel{label, project}
	}
}

func (m *naive) wantLabels(project string, wanted bool) {
	m.projects[project].labels = wanted
	for client, label := range m.labels {
		if label.project == project && !wanted {
			delete(m.labels, client)
		}
	}
}

func (i *naiveItem) protected() bool { return i.period() > 0 && i.freed >= 0 }

func (i *naiveItem) freeCap() uint64 {
	if i.freed >= 0 {
		return uint64(i.freed)
	}
	return max(1, i.quota/10)
}

// freedEarly counts the seats that were free before their grants ended, in 30 days.
func (m *naive) freedEarly(item string) (n uint64) {
	for _, day := range m.freed[item] {
		if m.now/86400-day < 30 {
			n++
		}
	}
	return n
}
