package bench

import (
	"net/netip"
	"testing"
	"time"

	"muster/internal/datagram"
	"muster/protocol"
)

// testLink has one device, which has sent a report at the returned time. It has no socket, and no connection is free.
func testLink() (*separate, *exchange, time.Time) {
	e := &exchange{request: protocol.Request{Kind: protocol.KindReport, ID: 7}, byDatagram: true, timerIndex: noTimer}
	s := &separate{
		gateway: &gateway{fleet: &Fleet{}}, told: &Told{}, server: netip.MustParseAddrPort("127.0.0.1:1"),
		tickets: make([]Ticket, 1), exchanges: map[int]*exchange{0: e},
	}
	began := time.Unix(1e9, 0)
	s.beginRound(e, began)
	return s, e, began
}

func TestRoundsWithoutAnswer(t *testing.T) {
	s, e, began := testLink()
	for _, want := range []struct {
		millis    time.Duration
		state     exchangeState
		datagrams int
	}{
		{999, sentOnce, 1}, {1250, sentTwice, 2}, {1999, sentTwice, 2}, {2000, queued, 2}, {9999, queued, 2},
		{10_000, pausing, 2}, {10_999, pausing, 2}, {11_500, sentOnce, 3}, {13_500, queued, 4},
		{21_500, pausing, 4}, {23_499, pausing, 4}, {24_500, sentOnce, 5},
	} {
		s.expire(began.Add(want.millis * time.Millisecond))
		if e.state != want.state || len(s.packets) != want.datagrams {
			t.Fatalf("after %d ms: state %d and %d datagrams, want %d and %d",
				want.millis, e.state, len(s.packets), want.state, want.datagrams)
		}
	}
	fell, held, waiting := s.told.FellBack.Load(), s.told.HeldBack.Load(), s.fallbacks.queue.Len()
	if fell != 1 || held != 1 || waiting != 0 {
		t.Errorf("%d fell back, %d were held back, %d are in the queue; want 1, 1, 0", fell, held, waiting)
	}
}

func TestRoundsBeforeGrantEnds(t *testing.T) {
	s, e, began := testLink()
	e.backoff, e.until = backoffMax, uint32(began.Add(callTime+20*time.Second).Unix())
	s.expire(began.Add(callTime))
	s.expire(began.Add(callTime + 5*time.Second))
	if e.state != sentOnce {
		t.Errorf("after a quarter of the grant's rest: state %d, want a new round by datagram", e.state)
	}
}

func TestWhichDatagramAnswers(t *testing.T) {
	for name, row := range map[string]struct {
		after    time.Duration
		kind     uint8
		id       uint32
		answered bool
		fellBack uint64
	}{
		"at once":            {0, protocol.KindAccepted, 7, true, 0},
		"after the resend":   {1500 * time.Millisecond, protocol.KindAccepted, 7, true, 0},
		"after the fallback": {fallbackTime, protocol.KindAccepted, 7, false, 1},
		"of another request": {0, protocol.KindAccepted, 6, false, 0},
		"too large":          {0, protocol.KindTooLarge, 7, false, 1},
	} {
		s, _, began := testLink()
		s.expire(began.Add(row.after))
		reply := protocol.AppendAnswer(protocol.BeginReply(nil), &protocol.Answer{Kind: row.kind, ID: row.id})
		reply = protocol.NewServerSession(protocol.Ticket{}, protocol.Keys{}).FinishReply(reply, 0, randomNonce())
		answered := len(s.takeDatagram(nil, &datagram.Packet{Data: reply})) > 0
		if answered != row.answered || answered != (len(s.timers) == 0) || s.told.FellBack.Load() != row.fellBack {
			t.Errorf("%s: answered %v, %d timers, %d fell back; want %+v",
				name, answered, len(s.timers), s.told.FellBack.Load(), row)
		}
	}
}
