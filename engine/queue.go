package engine

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"slices"

	"muster/engine/catalog"
	"muster/internal/quota"
	"muster/protocol"
)

// Waiting for a seat [WAIT-1]. A check-in that names a time to wait, and finds all seats taken, joins the queue of each item
// that could serve it. Free seats are offered to the waiters in the order in which they came; others get only the rest.
//
// No request stays open: a waiter asks again every few seconds, and that has no effect. The queues are memory of the node
// that leads; only their lengths are in the journal. A waiter carries its place, which says when it came. After a restart
// or a failover, an item gives out no seat until its waiters have brought their places back, or have lost them.

const (
	// placeSeconds is how long a waiter keeps its place without asking.
	placeSeconds = 15
	// A waiter asks again after askMin milliseconds, and askStep more for each one before it, up to askMax.
	askMin, askStep, askMax = 1000, 50, 5000
)

// Values of a row of spanQueue, of an item.
const (
	queueLength  = iota
	queueJoined  // waiters since the beginning
	queueGaveUp  // of these, those that left without a seat
	queueSeconds // that all have waited who left
)

func queueKey(item uint32) counterKey { return counterKey{item: item, span: spanQueue} }

// waiter is a client that waits for a seat on one of some items.
type waiter struct {
	uuid     [16]byte
	project  uint32
	seats    uint64           // that it needs: its instances, or one
	turn     uint64           // where in the journal it joined: so no clock decides the order
	since    int64            // unix seconds
	deadline int64            // unix seconds
	asked    int64            // last, unix seconds
	catalog  *catalog.Catalog // by which its queues were chosen
	fits     []*catalog.Item  // that permit its use, now or at another time
	use      uint64           // see useMark
	machine  uint64           // of a user
	mixed    bool             // programs with different uses or machines share the place
	holds    bool             // it had a seat on one of its items when it checked in
	returned bool             // from a queue of the former leader
	queues   []*queue
	offered  *queue // whose seat is kept for it
	kept     uint64 // seats of that offer
}

func (w *waiter) gone(now int64) bool { return now >= min(w.deadline, w.asked+placeSeconds) }

// queue has the waiters of one item.
type queue struct {
	item    uint32
	waiters []*waiter // in the order in which they came
	byUUID  map[[16]byte]*waiter
	missing uint64 // waiters of the former leader that have not come back yet

	kept    uint64            // seats, for the first waiters
	keptFor map[uint32]uint64 // the same by project

	ending map[[16]byte]uint32 // idle seats that are not renewed, by their holders
}

// position is where a waiter stands, or would stand, from 0.
func (q *queue) position(w *waiter) int {
	i, _ := slices.BinarySearchFunc(q.waiters, w.turn, func(w *waiter, turn uint64) int { return cmp.Compare(w.turn, turn) })
	return i
}

// queues are all that have waiters.
type queues struct {
	list    []*queue // by item
	places  int      // in all of them
	swept   int64    // unix second
	led     int64    // unix second at which this node began to lead, 0: not yet
	former  int64    // unix second of the last entry before that
	offers  []*waiter
	offerOf offerMark // for which the offers hold
}

// offerMark changes with the seats, the catalog and the second.
type offerMark struct {
	moved   uint64
	catalog *catalog.Catalog
	now     int64
}

func (c *Core) offerMark() offerMark { return offerMark{c.shares.moved, c.catalog, c.now} }

func (s *queues) search(item uint32) (int, bool) {
	return slices.BinarySearchFunc(s.list, item, func(q *queue, item uint32) int { return cmp.Compare(q.item, item) })
}

// of is an item's queue, nil if it has no waiters.
func (s *queues) of(item uint32) *queue {
	if i, ok := s.search(item); ok {
		return s.list[i]
	}
	return nil
}

func (s *queues) open(item uint32) *queue {
	i, ok := s.search(item)
	if !ok {
		s.list = slices.Insert(s.list, i, &queue{item: item, byUUID: map[[16]byte]*waiter{}, keptFor: map[uint32]uint64{}})
	}
	return s.list[i]
}

// waiter finds a client in the queue of one of some items.
func (s *queues) waiter(uuid [16]byte, items ...*catalog.Item) *waiter {
	for _, item := range items {
		if q := s.of(item.Ordinal); q != nil && q.byUUID[uuid] != nil {
			return q.byUUID[uuid]
		}
	}
	return nil
}

// mayPass says whether a check-in can have the seats that an item has room for, or has to leave them to waiters. own is
// its held seat on the item, nil if it has none.
func (c *Core) mayPass(p *catalog.Project, item *catalog.Item, d *Decision, own *seat) bool {
	q := c.queues.of(item.Ordinal)
	if q == nil {
		return true
	}
	needed := seatsAsked(item, d.Request.CheckIn.Instances)
	if own != nil {
		needed = quota.Above(needed, uint64(own.weight()))
	}
	if needed == 0 {
		return true
	}
	c.offerSeats()
	if w := q.byUUID[d.Request.UUID]; w != nil && w.offered == q && w.project == p.Ordinal {
		needed = quota.Above(needed, w.kept)
	}
	return needed <= c.seatsLeft(q, item, p)
}

// seatsLeft is how many seats a project can have of an item, beside those that are kept for waiters.
func (c *Core) seatsLeft(q *queue, item *catalog.Item, p *catalog.Project) uint64 {
	if q.missing > 0 {
		return 0
	}
	s := c.stock(item, p, nil)
	s.Taken, s.Own = s.Taken+q.kept, s.Own+q.keptFor[p.Ordinal]
	return s.Left()
}

// queues says whether a device can wait for the end of a shortage.
func (why shortage) queues(item *catalog.Item) bool {
	return why.code == protocol.LimitExceeded && item.TakesSeats()
}

// needs is how many seats of an item a waiter lacks.
func (c *Core) needs(w *waiter, item *catalog.Item) uint64 {
	asked := seatsAsked(item, uint32(w.seats))
	if !w.holds {
		return asked
	}
	seats := c.clientSeats(&w.uuid)
	if _, own := seats.held(item.Ordinal); own != nil {
		return quota.Above(asked, uint64(own.weight()))
	}
	return asked
}

// offerSeats divides the free seats among the waiters. One that needs more instances than are free keeps those, so that
// smaller ones do not pass it for ever.
func (c *Core) offerSeats() {
	s := &c.queues
	mark := c.offerMark()
	if s.offerOf == mark {
		return
	}
	for _, w := range s.offers {
		w.offered = nil
	}
	s.offerOf, s.offers = mark, s.offers[:0]
	for _, q := range s.list {
		c.offerSeatsOf(q)
	}
}

func (c *Core) offerSeatsOf(q *queue) {
	q.kept = 0
	clear(q.keptFor)
	item := c.catalog.ItemAt(q.item)
	free := quota.Above(c.limit(item), c.used(item))
	for _, w := range q.waiters {
		if q.kept >= free || q.missing > 0 {
			return
		}
		p := c.catalog.ProjectAt(w.project)
		if w.offered != nil || p == nil {
			continue
		}
		needs := c.needs(w, item)
		if n := min(needs, c.seatsLeft(q, item, p)); n > 0 {
			q.kept += n
			q.keptFor[w.project] += n
			if n == needs {
				w.offered, w.kept = q, n
				c.queues.offers = append(c.queues.offers, w)
			}
		}
	}
}

// enqueue keeps or gives a place to a check-in for which some items have no seat. It returns nil if the queue is full. known
// says that the client was waiting before, so that this is no new denial.
func (c *Core) enqueue(d *Decision, p *catalog.Project, full []*catalog.Item) (w *waiter, known bool) {
	in := d.Request.CheckIn
	if w = c.queues.waiter(d.Request.UUID, full...); w == nil {
		w = &waiter{uuid: d.Request.UUID, turn: c.index<<24 | uint64(len(c.body)), since: c.now} // an entry is below 16 MiB
		if at, ok := c.formerPlace(d, full); ok {
			w.turn, w.since, w.returned = at.turn, int64(at.since), true
		}
	}
	known = w.returned || len(w.queues) > 0
	c.noteUseOf(w, d, p)
	w.deadline = max(w.deadline, c.now+int64(in.Wait)+1)
	for _, q := range slices.Clone(w.queues) {
		if !slices.ContainsFunc(full, func(item *catalog.Item) bool { return item.Ordinal == q.item }) {
			c.leave(w, q)
		}
	}
	for _, item := range full {
		c.join(w, item.Ordinal)
	}
	if c.queues.offerOf = (offerMark{}); len(w.queues) == 0 {
		return nil, false
	}
	return w, known
}

// noteUseOf keeps what the queue has to know of a waiter's check-in.
func (c *Core) noteUseOf(w *waiter, d *Decision, p *catalog.Project) {
	use, seats := useMark(d), c.clientSeats(&w.uuid)
	w.mixed = w.mixed || w.use != 0 && (w.use != use || w.machine != d.Request.UserMachine)
	w.machine = d.Request.UserMachine
	w.project, w.use, w.catalog, w.asked = d.Project, use, c.catalog, c.now
	w.fits, w.seats, w.holds = w.fits[:0], 1, false
	for _, item := range p.Items {
		if at, _ := p.Permits(item, d.Request.CheckIn, d.Client, c.now); at >= catalog.StageValidity {
			_, own := seats.held(item.Ordinal)
			w.fits, w.holds = append(w.fits, item), w.holds || own != nil
			w.seats = max(w.seats, seatsAsked(item, d.Request.CheckIn.Instances))
		}
	}
}

// formerPlace is the place of a client that was still waiting when the former leader ended.
func (c *Core) formerPlace(d *Decision, full []*catalog.Item) (at queuePlace, ok bool) {
	missed := slices.ContainsFunc(full, func(item *catalog.Item) bool {
		q := c.queues.of(item.Ordinal)
		return q != nil && q.missing > 0
	})
	if !missed {
		return at, false
	}
	at, ok = c.readPlace(d.Request.UUID, d.Request.CheckIn.Place)
	return at, ok && int64(at.asked)+2*placeSeconds >= c.queues.former // the last answer may have been lost
}

func (c *Core) join(w *waiter, item uint32) {
	s := &c.queues
	q := s.open(item)
	if q.byUUID[w.uuid] != nil || len(q.waiters) >= QueueMax || s.places >= QueuesMax {
		return
	}
	q.waiters = slices.Insert(q.waiters, q.position(w), w)
	q.byUUID[w.uuid], w.queues = w, append(w.queues, q)
	s.places++
	if q.missing > 0 && w.returned {
		q.missing--
		return
	}
	c.count(queueKey(item), queueLength, 1)
	c.count(queueKey(item), queueJoined, 1)
	c.countCell(c.counters.series(0, item, 0, Waits, Day, c.day()), 1)
	peak := c.counters.series(0, item, 0, QueuePeak, Day, c.day())
	if length := c.QueueLength(item); c.below(peak, length) {
		c.countCell(peak, length-c.counter(peak.row).values[peak.at])
	}
}

// leave takes a waiter out of one queue.
func (c *Core) leave(w *waiter, q *queue) {
	at := slices.Index(q.waiters, w)
	q.waiters = slices.Delete(q.waiters, at, at+1)
	w.queues = slices.DeleteFunc(w.queues, func(other *queue) bool { return other == q })
	delete(q.byUUID, w.uuid)
	c.queues.places--
	c.countLeft(q.item, 1, w.waited(c.now))
}

func (w *waiter) waited(until int64) uint64 { return uint64(max(0, until-w.since)) }

// dequeue ends the wait of a client that has got a seat. One that renews fewer instances than it waits for stays.
func (c *Core) dequeue(d *Decision, m match) {
	if len(c.queues.list) == 0 {
		return
	}
	w := c.queues.waiter(d.Request.UUID, append(m.full, m.item)...)
	if w != nil && !(m.holds && seatsAsked(m.item, d.Request.CheckIn.Instances) < seatsAsked(m.item, uint32(w.seats))) {
		c.takeOffer(w, d.Project, m.item)
		for len(w.queues) > 0 {
			c.leave(w, w.queues[0])
		}
	}
}

// takeOffer keeps the other offers valid if a waiter is about to take just the seats that were kept for it. So a long
// queue drains without a new division after each grant.
func (c *Core) takeOffer(w *waiter, project uint32, item *catalog.Item) {
	s, q := &c.queues, w.offered
	if s.offerOf != c.offerMark() || q == nil || q.item != item.Ordinal || len(w.queues) > 1 || w.project != project ||
		len(c.catalog.Reserves(item)) > 0 || w.holds {
		s.offerOf = offerMark{}
		return
	}
	q.kept -= w.kept
	q.keptFor[project] -= w.kept
	s.offerOf.moved += w.kept
}

// countLeft counts waiters that have left a queue, after so many seconds together.
func (c *Core) countLeft(item uint32, n, seconds uint64) {
	c.count(queueKey(item), queueLength, -n)
	c.count(queueKey(item), queueSeconds, seconds)
	c.countCell(c.counters.series(0, item, 0, WaitSeconds, Day, c.day()), seconds)
}

// sweepQueues drops the waiters that have stopped asking, once a second.
func (c *Core) sweepQueues() {
	s := &c.queues
	if s.led == 0 {
		c.expectWaiters()
	}
	if len(s.list) == 0 || s.swept == c.now {
		return
	}
	s.swept = c.now
	for _, q := range s.list {
		c.sweep(q)
	}
	s.list = slices.DeleteFunc(s.list, func(q *queue) bool { return len(q.waiters) == 0 && q.missing == 0 })
}

func (c *Core) sweep(q *queue) {
	var n, seconds uint64
	q.waiters = slices.DeleteFunc(q.waiters, func(w *waiter) bool {
		if w.gone(c.now) {
			n, seconds = n+1, seconds+w.waited(min(w.deadline, w.asked+askMax/1000, c.now))
			delete(q.byUUID, w.uuid)
		}
		return w.gone(c.now)
	})
	if c.queues.places -= int(n); c.now >= c.queues.led+placeSeconds {
		n, q.missing = n+q.missing, 0
	}
	if n > 0 {
		c.countLeft(q.item, n, seconds)
		c.count(queueKey(q.item), queueGaveUp, n)
		c.countCell(c.counters.series(0, q.item, 0, WaitsGivenUp, Day, c.day()), n)
	}
}

// expectWaiters opens the queues that had waiters when this node began to lead.
func (c *Core) expectWaiters() {
	s := &c.queues
	s.led, s.former = c.now, min(c.now, (*metaRow)(c.metaTable.At(0)).time/1e9)
	for item := range catalog.All(c.catalog.Items) {
		if n := c.QueueLength(item.Ordinal); n > 0 {
			s.open(item.Ordinal).missing = n
		}
	}
}

// wait answers a Wait. Position 0 sends the client to a check-in: that may end otherwise than its last one, or this
// node does not know it.
func (c *Core) wait(d *Decision) {
	a := d.detail(protocol.KindWaiting)
	at, ok := c.readPlace(d.Request.UUID, d.Request.Position)
	q := c.queues.of(at.item)
	if !ok || q == nil || q.byUUID[d.Request.UUID] == nil {
		return
	}
	w := q.byUUID[d.Request.UUID]
	w.asked = c.now
	if w.catalog == c.catalog && !w.mixed && c.staysQueued(w) {
		c.tellPlace(a, w)
	}
}

// staysQueued says whether a waiter's check-in would find no room, and the same queues. Time alone can change that: an
// item or a period begins, or a budget is spent.
func (c *Core) staysQueued(w *waiter) bool {
	p, seats, full := c.catalog.ProjectAt(w.project), c.clientSeats(&w.uuid), 0
	d := Decision{Request: protocol.Request{UUID: w.uuid, CheckIn: &protocol.CheckIn{Instances: uint32(w.seats)}}}
	d.Request.UserMachine = w.machine
	for _, item := range w.fits {
		if item.Validity(c.now) != protocol.OK || !p.HasRequirement(item, c.now) {
			continue
		}
		_, own := seats.held(item.Ordinal)
		room, why := c.roomFor(&d, p, item, own, 0)
		queued := c.queues.waiter(w.uuid, item) == w
		if room != roomNone || queued != why.queues(item) {
			return false
		}
		if queued {
			full++
		}
	}
	return full == len(w.queues)
}

func (c *Core) tellPlace(a *protocol.Answer, w *waiter) {
	before := QueueMax
	for _, q := range w.queues {
		before = min(before, q.position(w))
	}
	a.QueuePosition, a.RetryAfter = uint32(before+1), uint32(min(askMin+before*askStep, askMax))
	a.Place = c.appendPlace(make([]byte, 0, placeBytes), w.uuid, queuePlace{w.queues[0].item, c.second, uint32(w.since), w.turn})
}

// queuePlace is what a waiter carries, with a MAC over it and its client UUID.
type queuePlace struct {
	item  uint32 // of one of its queues
	asked uint32 // unix seconds
	since uint32 // unix seconds
	turn  uint64
}

const placeBytes = 4 + 4 + 4 + 8 + 8

func (c *Core) appendPlace(b []byte, uuid [16]byte, at queuePlace) []byte {
	b = le.AppendUint64(le.AppendUint32(le.AppendUint32(le.AppendUint32(b, at.item), at.asked), at.since), at.turn)
	mac := hmac.New(sha256.New, c.config.TokenKey[:])
	mac.Write(slices.Concat([]byte("muster place v1\x00"), uuid[:], b))
	return append(b, mac.Sum(nil)[:8]...)
}

func (c *Core) readPlace(uuid [16]byte, b []byte) (at queuePlace, ok bool) {
	if len(b) != placeBytes {
		return at, false
	}
	at = queuePlace{le.Uint32(b), le.Uint32(b[4:]), le.Uint32(b[8:]), le.Uint64(b[12:])}
	return at, hmac.Equal(b, c.appendPlace(nil, uuid, at))
}

func (c *Core) publishQueue(st *itemState) {
	v := c.counters.valuesOf(queueKey(st.ordinal))
	st.usage.Waiting.Store(v[queueLength])
	st.usage.Waits.Store(v[queueJoined])
	st.usage.WaitsGivenUp.Store(v[queueGaveUp])
	st.usage.WaitSeconds.Store(v[queueSeconds])
}

// QueueLength is how many devices wait for an item.
func (c *Core) QueueLength(item uint32) uint64 { return c.counters.value(queueKey(item), queueLength) }

// Waiter is a device in an item's queue.
type Waiter struct {
	UUID         [16]byte
	Project      uint32 // ordinal
	Seats        uint64
	Since, Until int64 // unix seconds: when it came, and when it will give up
}

// Waiters are the first devices in an item's queue. Only the node that leads knows them.
func (c *Core) Waiters(item uint32, limit int) (list []Waiter) {
	c.MustLead()
	q := c.queues.of(item)
	if q == nil {
		return nil
	}
	for _, w := range q.waiters[:min(limit, len(q.waiters))] {
		list = append(list, Waiter{w.uuid, w.project, w.seats, w.since, w.deadline})
	}
	return list
}

// QueuePosition is where a device waits for an item, from 1; 0 if it does not, or if another node leads.
func (c *Core) QueuePosition(uuid [16]byte, item uint32) int {
	if q := c.queues.of(item); q != nil && q.byUUID[uuid] != nil {
		return q.position(q.byUUID[uuid]) + 1
	}
	return 0
}
