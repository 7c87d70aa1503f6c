package front

import (
	"container/list"
	"context"

	"muster/protocol"
)

// The limit of connections is no limit of devices [FLEET-2]. When all are taken, a new connection
// takes the place of another one. A device whose idle connection was closed opens a new one for its
// next report.

// closingOrder is the order in which the connections of a loop are closed to make room.
type closingOrder struct {
	unauthenticated list.List // of *conn, the oldest first
	authenticated   list.List // of *conn, the one with the oldest last record first
}

const (
	// firstRecordSeconds is how long a new connection may take for its first record before it counts as silent.
	firstRecordSeconds = 2
	// closingLooks bounds the search for a connection that waits for no answer.
	closingLooks = 64
)

func (o *closingOrder) add(c *conn) { c.place = o.unauthenticated.PushBack(c) }

func (o *closingOrder) remove(c *conn) {
	if c.known {
		o.authenticated.Remove(c.place)
	} else {
		o.unauthenticated.Remove(c.place)
	}
}

// authenticate notes that a record has opened on a connection, or that a handshake has succeeded.
func (o *closingOrder) authenticate(c *conn) {
	if c.known {
		o.authenticated.MoveToBack(c.place)
		return
	}
	o.unauthenticated.Remove(c.place)
	c.place, c.known = o.authenticated.PushBack(c), true
}

// next is the connection to close for a new one, nil if all wait for an answer. Unauthenticated
// connections go first when they are silent or the majority. Otherwise they are devices that have
// just connected, and the connection that has been idle longest goes.
func (o *closingOrder) next(arrived *conn, now int64) *conn {
	oldest := firstIdle(&o.unauthenticated, arrived)
	majority := o.unauthenticated.Len() > o.authenticated.Len()
	if oldest != nil && (majority || now-oldest.opened >= firstRecordSeconds) {
		return oldest
	}
	if idle := firstIdle(&o.authenticated, arrived); idle != nil {
		return idle
	}
	return oldest
}

// firstIdle is the first connection of a list that waits for no answer.
func firstIdle(conns *list.List, except *conn) *conn {
	e := conns.Front()
	for range min(closingLooks, conns.Len()) {
		c := e.Value.(*conn)
		if c != except && !c.hello && c.unanswered == 0 {
			return c
		}
		e = e.Next()
	}
	return nil
}

// admitOrRefuse closes a new connection as busy if there is no room for it.
func (c *conn) admitOrRefuse() {
	if !c.admit() {
		c.reject(protocol.RejectBusy)
		c.close()
	}
}

// admit decides about a new connection: the limit of its source, and that of all.
func (c *conn) admit() bool {
	p := c.loop.port
	if !c.proxied && !p.service.AllowConnection(c.addr) {
		return false
	}
	if p.excess() <= 0 || c.loop.evictElsewhere() || c.loop.evict(c) {
		return true
	}
	p.Stats.Refused.Add(1)
	return false
}

// excess is how many connections are open beyond the limit.
func (p *Port) excess() int { return int(p.Stats.Connections.Load()) - p.config.ConnectionsMax }

// evict closes a connection of the loop for one that has arrived; false if all wait for an answer.
func (l *loop) evict(arrived *conn) bool {
	other := l.connections.order.next(arrived, l.port.service.Uptime())
	if other == nil {
		return false
	}
	if other.known {
		l.port.Stats.Replaced.Add(1)
	} else {
		l.port.Stats.Refused.Add(1)
	}
	other.close()
	return true
}

// evictElsewhere asks the fullest loop to make room, if this one had less than its share. Loops fill unevenly, and one
// with few connections has only those of devices that have just come. Meanwhile the port has a bounded excess.
func (l *loop) evictElsewhere() bool {
	p := l.port
	if (len(l.connections.list)-1)*p.config.Loops >= p.config.ConnectionsMax {
		return false
	}
	if p.excess() > excessMax(p.config.ConnectionsMax)+p.config.Loops {
		return false
	}
	fullest := p.assignEviction(l)
	return fullest != nil && fullest.events.Execute((*eviction)(fullest)) == nil
}

// assignEviction gives one eviction to the loop that keeps the most connections after its pending ones.
// It returns nil if no other loop keeps any.
func (p *Port) assignEviction(except *loop) (fullest *loop) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var most int32
	for _, l := range p.loops {
		if kept := l.connections.count.Load() - l.connections.evictions.Load(); l != except && kept > most {
			fullest, most = l, kept
		}
	}
	if fullest != nil {
		fullest.connections.evictions.Add(1)
	}
	return fullest
}

// evictPending carries out the loop's evictions that are still needed. If all its connections wait for an answer,
// the rest is left to the next sweep.
func (l *loop) evictPending() {
	for pending := &l.connections.evictions; pending.Load() > 0; pending.Add(-1) {
		if l.port.excess() > 0 && len(l.connections.list) > 0 && !l.evict(nil) {
			return
		}
	}
}

type eviction loop

// Run implements task.
func (e *eviction) Run(context.Context) error {
	(*loop)(e).evictPending()
	return nil
}

// LoopFiles are the open files for each one of [Config.Loops]. An event loop has six: its poller, its wake-up, its
// listener with a duplicate, and two connections in excess, since gnet closes one at the end of the next poll.
func LoopFiles() int { return 6 * loopCopies() }

// excessMax bounds the connections beyond a limit that wait for another loop to make room. A small port has few files
// to spare.
func excessMax(limit int) int { return min(limit/32+1, 64) }

// ConnectionsWithin is the highest Config.ConnectionsMax for so many open files.
func ConnectionsWithin(files int) int { return files - excessMax(files) }
