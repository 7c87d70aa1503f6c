package bench

import (
	"container/heap"
	"container/list"
	"math/rand/v2"
	"time"

	"muster/internal/sdkspec/timing"
	"muster/protocol"
)

// The times of the SDKs, see docs/internals/PROTOCOL.md section 11.
const (
	resendTime   = time.Second      // until a datagram is sent again, plus up to a quarter
	fallbackTime = 2 * time.Second  // from the first datagram to the connection
	callTime     = 10 * time.Second // of a round: datagrams and connection together
	backoffFirst = time.Second      // between two rounds, plus up to a half; it doubles
	backoffMax   = 5 * time.Minute
)

// exchange is the request of a separate device, until it has an answer. It goes through rounds. The functions
// in this file need the lock of its link.
//
//	state       when its timer ends
//	sentOnce    the datagram is sent again
//	sentTwice   it falls back to a connection: queued or connecting
//	queued      the round has failed: pausing
//	connecting  it has no timer; if the connection fails: pausing
//	pausing     the next round begins
//
// A request that does not go by datagram begins each round with the connection.
type exchange struct {
	device     int
	request    protocol.Request
	byDatagram bool
	until      uint32 // the end of the device's grant, if it follows that; else 0
	state      exchangeState
	began      time.Time     // the present round
	backoff    time.Duration // before the present round
	place      *list.Element // in state queued

	timerEnd   time.Time
	timerIndex int // in the link's timers, or noTimer

	fellBack, heldBack bool // it is counted in [Told]
}

type exchangeState int

const (
	sentOnce exchangeState = iota
	sentTwice
	queued
	connecting
	pausing
)

// pool bounds the connections that wait for their first answer. Each takes a file, a port and a goroutine.
type pool struct {
	free  int
	queue list.List // of *exchange
}

func (s *separate) poolOf(e *exchange) *pool {
	if e.byDatagram {
		return &s.fallbacks
	}
	return &s.connects
}

// beginRound sends the request.
func (s *separate) beginRound(e *exchange, now time.Time) {
	e.began = now
	if !e.byDatagram {
		s.connect(e)
		return
	}
	s.appendDatagram(e.device, e.request, now)
	s.timers.set(e, sentOnce, now.Add(resendTime+rand.N(resendTime/4)))
}

// expire takes the next step of each exchange whose timer has ended.
func (s *separate) expire(now time.Time) {
	for len(s.timers) > 0 && !s.timers[0].timerEnd.After(now) {
		switch e := heap.Pop(&s.timers).(*exchange); e.state {
		case sentOnce:
			s.appendDatagram(e.device, e.request, now)
			s.timers.set(e, sentTwice, e.began.Add(fallbackTime))
		case sentTwice:
			s.fallBack(e)
		case queued:
			s.poolOf(e).queue.Remove(e.place)
			s.pause(e, now)
		case pausing:
			s.beginRound(e, now)
		}
	}
}

// fallBack gives datagrams up for this round. As in the SDKs, a datagram that answers later is ignored.
func (s *separate) fallBack(e *exchange) {
	if !e.fellBack {
		e.fellBack = true
		s.told.FellBack.Add(1)
		s.told.Overdue.Add(1)
	}
	s.connect(e)
}

// connect asks on a new connection, or waits in the queue for one.
func (s *separate) connect(e *exchange) {
	p := s.poolOf(e)
	if p.free > 0 {
		p.free--
		s.dial(e)
		return
	}
	if !e.heldBack {
		e.heldBack = true
		s.told.HeldBack.Add(1)
	}
	e.place = p.queue.PushBack(e)
	s.timers.set(e, queued, e.began.Add(callTime))
}

// dial starts the connection. The time in the queue does not shorten its time-out: the server did not cause it.
func (s *separate) dial(e *exchange) {
	s.timers.stop(e)
	e.state = connecting
	c := &call{
		link: s, device: e.device, ticket: s.tickets[e.device],
		from: s.addressOf(e.device), server: s.server, timeout: callTime,
	}
	if e.byDatagram {
		c.timeout -= fallbackTime
	}
	go c.run(e, protocol.AppendRequest(nil, &e.request))
}

// release gives the place of a connection to the next exchange in the queue.
func (s *separate) release(p *pool) {
	if p.queue.Len() == 0 || s.ctx.Err() != nil {
		p.free++
		return
	}
	s.dial(p.queue.Remove(p.queue.Front()).(*exchange))
}

// pause ends a round that has failed.
func (s *separate) pause(e *exchange, now time.Time) {
	if !e.byDatagram {
		s.timers.set(e, pausing, e.began.Add(LossTime))
		return
	}
	e.backoff = min(max(2*e.backoff, backoffFirst), backoffMax)
	wait := e.backoff + rand.N(e.backoff/2)
	if e.until != 0 {
		wait = min(wait, timing.RetryLimit(time.Unix(int64(e.until), 0).Sub(now)))
	}
	s.timers.set(e, pausing, now.Add(wait))
}

// answerTo returns the kind of the message in an opened reply, and whether that answers the exchange.
func (e *exchange) answerTo(plain []byte) (kind uint8, ok bool) {
	var a protocol.Answer
	_, err := protocol.DecodeAnswer(plain, &a)
	return a.Kind, err == nil && a.ID == e.request.ID
}

// finish ends an exchange that has its answer.
func (s *separate) finish(e *exchange) {
	s.timers.stop(e)
	delete(s.exchanges, e.device)
	if e.fellBack {
		s.told.Overdue.Add(-1)
	}
}

// timers is a heap of exchanges: the timer of the first one ends soonest.
type timers []*exchange

const noTimer = -1

// set puts an exchange into a state until a time.
func (t *timers) set(e *exchange, state exchangeState, end time.Time) {
	t.stop(e)
	e.state, e.timerEnd = state, end
	heap.Push(t, e)
}

func (t *timers) stop(e *exchange) {
	if e.timerIndex != noTimer {
		heap.Remove(t, e.timerIndex)
	}
}

func (t timers) Len() int           { return len(t) }
func (t timers) Less(i, j int) bool { return t[i].timerEnd.Before(t[j].timerEnd) }

func (t timers) Swap(i, j int) {
	t[i], t[j] = t[j], t[i]
	t[i].timerIndex, t[j].timerIndex = i, j
}

func (t *timers) Push(x any) {
	e := x.(*exchange)
	e.timerIndex = len(*t)
	*t = append(*t, e)
}

func (t *timers) Pop() any {
	last := len(*t) - 1
	e := (*t)[last]
	(*t)[last] = nil
	*t, e.timerIndex = (*t)[:last], noTimer
	return e
}
