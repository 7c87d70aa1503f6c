package session

import (
	"bytes"
	"net/netip"
	"testing"

	"muster/protocol"
)

// TestNothingStaysOfWhatIsNotDecided: a batch without decisions is not handed
// over, so records that leave none must not make it grow.
func TestNothingStaysOfWhatIsNotDecided(t *testing.T) {
	report := protocol.AppendRequest(nil, &protocol.Request{Kind: protocol.KindReport, Lines: make([]protocol.Line, 3)})
	checkIn := protocol.AppendRequest(nil, &protocol.Request{Kind: protocol.KindCheckIn, CheckIn: &protocol.CheckIn{
		Product: []byte("DLS"), Version: 11, Modules: [][]byte{[]byte("1D"), []byte("2D")},
	}})
	ping := protocol.AppendRequest(nil, &protocol.Request{Kind: protocol.KindPing})
	for name, row := range map[string]struct {
		serving bool
		room    int
		record  []byte
	}{
		"pings":                {true, 1, append(ping, ping...)},
		"not serving":          {false, 2, append(report[:len(report):len(report)], checkIn...)},
		"no room":              {true, 0, append(report[:len(report):len(report)], checkIn...)},
		"not a message":        {true, 1, []byte{0xc1}},
		"a report cut short":   {true, 1, report[:len(report)-1]},
		"a check-in cut short": {true, 1, checkIn[:len(checkIn)-1]},
	} {
		s := Service{now: func() int64 { return 0 }}
		s.ready.Store(row.serving)
		var ticket protocol.Ticket
		b := NewBatch(new(Backoff), 256)
		for range 2 { // after nothing, and after something
			start := b.End()
			b.Plain = append(b.Plain, row.record...)
			taken, _, _ := s.Gather(&b, start, &ticket, netip.Addr{}, row.room, nil)
			if end := b.End(); taken != 0 || end != start {
				t.Errorf("%s: %d taken, the batch ends at %+v instead of %+v", name, taken, end, start)
			}
			s.ready.Store(true)
			b.Plain = append(b.Plain, report...)
			if taken, _, err := s.Gather(&b, start, &ticket, netip.Addr{}, 1, nil); taken != 1 || err != nil {
				t.Fatal(name, taken, err)
			}
			s.ready.Store(row.serving)
		}
	}
}

func TestOneClockReadingForTheRecordsPings(t *testing.T) {
	var readings int64
	s := Service{now: func() int64 {
		readings++
		return readings * 1e6
	}}
	b := NewBatch(new(Backoff), 256)
	for record := uint64(1); record <= 2; record++ {
		start, want := b.End(), protocol.BeginReply(nil)
		for range 3 {
			b.Plain = protocol.AppendRequest(b.Plain, &protocol.Request{Kind: protocol.KindPing})
			want = protocol.AppendAnswer(want, &protocol.Answer{Kind: protocol.KindPong, Time: record})
		}
		_, got, err := s.Gather(&b, start, new(protocol.Ticket), netip.Addr{}, 0, nil)
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("record %d: answers %x, %v; want %x", record, got, err, want)
		}
	}
}
