package engine

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"maps"
	"slices"

	"muster/engine/catalog"
	"muster/protocol"
)

// Waiting for a seat [WAIT-1]. A check-in that names a time to wait, and finds all seats taken, joins the queue of each item
// that could serve it. Free seats are offered to the waiters in the order in which they came; others get only the rest.
//
// No request stays open: a waiter asks again every few seconds, which writes no effect. The queues are only in the
// leader's memory; the journal has their lengths. A waiter carries its place, which says when it joined. After a restart
// or a failover, an item gives out no seat until its waiters have brought their places back, or have lost them.

const (
	// placeSeconds is how long a waiter keeps its place without asking.
	placeSeconds = 15
	// A waiter asks again after askMinMillis, plus askStepMillis for each waiter ahead of it, up to askMaxMillis.
	askMinMillis, askStepMillis, askMaxMillis = 1000, 50, 5000
)

// waiter is a client that waits for a seat on one of some items.
type waiter struct {
	uuid      [16]byte
	project   uint32
	asks      protocol.CheckIn // only its instances and modules
	turn      uint64           // journal position at which it joined; it orders the queue without a clock
	since     int64            // unix seconds
	deadline  int64            // unix seconds
	lastAsked int64            // unix seconds
	queues    []*queue

	catalog    *catalog.Catalog // the catalog at its last check-in
	permitting []*catalog.Item  // items that permit its use, now or at another time
	use        uint64           // see useMark
	machine    uint64           // the machine that asks, if the client is a user

	mixedUses        bool // programs with different uses or machines share the place
	holdsSeat        bool // it had a seat on one of its items when it checked in
	fromFormerLeader bool // it brought a place in a queue of the former leader

	byShare   bool   // a cap or a reserve keeps it waiting
	countedIn *queue // the queue whose demand has its seats, or nil
	counted   uint64 // number of those seats

	offered *queue // the queue that keeps seats for it, or nil
	kept    uint64 // number of those seats
}

func (w *waiter) expired(now int64) bool { return now >= min(w.deadline, w.lastAsked+placeSeconds) }

// queue has the waiters of one item.
type queue struct {
	item    uint32
	waiters []*waiter // in the order in which they came
	byUUID  map[[16]byte]*waiter
	missing uint64 // waiters of the former leader that have not come back yet
	wanted  uint64 // seats, see Core.countWaiter

	kept    uint64            // free seats that are kept for the first waiters
	keptFor map[uint32]uint64 // the kept seats by project

	ending map[[16]byte]uint32 // number of idle seats that will not be renewed, by holder

	// served has the unix seconds at which waiters of a token pool got their modules lately. Their further modules keep
	// that turn. Otherwise the next waiter would keep the tokens from them, and jobs would refuse each other forever.
	served map[[16]byte]int64
}

// empty is true from the leaving of the last waiter until the next sweep.
func (q *queue) empty() bool { return len(q.waiters) == 0 && q.missing == 0 }

// position is where a waiter stands, or would stand, from 0.
func (q *queue) position(w *waiter) int {
	i, _ := slices.BinarySearchFunc(q.waiters, w.turn, func(w *waiter, turn uint64) int { return cmp.Compare(w.turn, turn) })
	return i
}

// queues is the part of the core that has all queues with waiters, and signs their places. It writes no effects.
type queues struct {
	*state
	key *[16]byte // of the places' MAC

	list    []*queue // sorted by item
	places  int      // total length of all queues
	sweptAt int64    // unix second of the last sweep

	leadingSince    int64 // unix second at which this node began to lead, 0: not yet
	formerLeaderEnd int64 // unix second of the former leader's last entry

	offers     []*waiter // waiters for which seats are kept
	offersMark offerMark // the state for which the offers were computed
}

// clear forgets all waiters.
func (s *queues) clear() { *s = queues{state: s.state, key: s.key} }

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
		s.list = slices.Insert(s.list, i, &queue{item: item, byUUID: map[[16]byte]*waiter{}, keptFor: map[uint32]uint64{},
			served: map[[16]byte]int64{}})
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

// formerPlace is the place of a client that was still waiting when the former leader ended.
func (s *queues) formerPlace(uuid [16]byte, carried []byte, full []*catalog.Item) (at queuePlace, ok bool) {
	missed := slices.ContainsFunc(full, func(item *catalog.Item) bool {
		q := s.of(item.Ordinal)
		return q != nil && q.missing > 0
	})
	if !missed {
		return at, false
	}
	at, ok = s.readPlace(uuid, carried)
	return at, ok && int64(at.asked)+2*placeSeconds >= s.formerLeaderEnd // the last answer may have been lost
}

// join adds a waiter to an item's queue, unless it is there or the queue is full. It reports whether the waiter
// has to be counted: a waiter of the former leader was counted before.
func (s *queues) join(w *waiter, item uint32) (isNew bool) {
	q := s.open(item)
	if q.byUUID[w.uuid] != nil || len(q.waiters) >= QueueMax || s.places >= QueuesMax {
		return false
	}
	q.waiters = slices.Insert(q.waiters, q.position(w), w)
	q.byUUID[w.uuid], w.queues = w, append(w.queues, q)
	s.places++
	if q.missing > 0 && w.fromFormerLeader {
		q.missing--
		return false
	}
	return true
}

func (s *queues) leave(w *waiter, q *queue) {
	w.uncount()
	at := slices.Index(q.waiters, w)
	q.waiters = slices.Delete(q.waiters, at, at+1)
	w.queues = slices.DeleteFunc(w.queues, func(other *queue) bool { return other == q })
	delete(q.byUUID, w.uuid)
	s.places--
}

// expectFormerWaiters opens the queues that had waiters when this node began to lead.
func (s *queues) expectFormerWaiters(items []*catalog.Item, length func(item uint32) uint64) {
	s.leadingSince, s.formerLeaderEnd = s.now, min(s.now, (*metaRow)(s.metaTable.At(0)).time/1e9)
	for item := range catalog.All(items) {
		if n := length(item.Ordinal); n > 0 {
			s.open(item.Ordinal).missing = n
		}
	}
}

// sweep drops the waiters that have stopped asking, once a second. gaveUp gets those of each item that had some, and
// the number of the former leader's waiters that have not come back.
func (s *queues) sweep(gaveUp func(q *queue, dropped []*waiter, missing uint64)) {
	if len(s.list) == 0 || s.sweptAt == s.now {
		return
	}
	s.sweptAt = s.now
	for _, q := range s.list {
		maps.DeleteFunc(q.served, func(_ [16]byte, at int64) bool { return s.now >= at+placeSeconds })
		if dropped, missing := s.dropExpired(q); len(dropped) > 0 || missing > 0 {
			gaveUp(q, dropped, missing)
		}
	}
	s.list = slices.DeleteFunc(s.list, (*queue).empty)
}

func (s *queues) dropExpired(q *queue) (dropped []*waiter, missing uint64) {
	q.waiters = slices.DeleteFunc(q.waiters, func(w *waiter) bool {
		if w.expired(s.now) {
			dropped = append(dropped, w)
			w.uncount()
			delete(q.byUUID, w.uuid)
		}
		return w.expired(s.now)
	})
	s.places -= len(dropped)
	if s.now >= s.leadingSince+placeSeconds { // missing waiters of the former leader lose their places
		missing, q.missing = q.missing, 0
	}
	return dropped, missing
}

func (w *waiter) waited(until int64) uint64 { return uint64(max(0, until-w.since)) }

// tellPlace puts a waiter's position and place into an answer.
func (s *queues) tellPlace(a *protocol.Answer, w *waiter) {
	before := QueueMax
	for _, q := range w.queues {
		before = min(before, q.position(w))
	}
	a.QueuePosition, a.RetryAfter = uint32(before+1), uint32(min(askMinMillis+before*askStepMillis, askMaxMillis))
	a.Place = s.appendPlace(make([]byte, 0, placeBytes), w.uuid, queuePlace{w.queues[0].item, s.second, uint32(w.since), w.turn})
}

// queuePlace is what a waiter carries, with a MAC over it and its client UUID.
type queuePlace struct {
	item  uint32 // item of the waiter's first queue
	asked uint32 // unix seconds
	since uint32 // unix seconds
	turn  uint64
}

const placeBytes = 4 + 4 + 4 + 8 + 8

func (s *queues) appendPlace(b []byte, uuid [16]byte, at queuePlace) []byte {
	b = le.AppendUint64(le.AppendUint32(le.AppendUint32(le.AppendUint32(b, at.item), at.asked), at.since), at.turn)
	mac := hmac.New(sha256.New, s.key[:])
	mac.Write(slices.Concat([]byte("muster place v1\x00"), uuid[:], b))
	return append(b, mac.Sum(nil)[:8]...)
}

func (s *queues) readPlace(uuid [16]byte, b []byte) (at queuePlace, ok bool) {
	if len(b) != placeBytes {
		return at, false
	}
	at = queuePlace{le.Uint32(b), le.Uint32(b[4:]), le.Uint32(b[8:]), le.Uint64(b[12:])}
	return at, hmac.Equal(b, s.appendPlace(nil, uuid, at))
}
