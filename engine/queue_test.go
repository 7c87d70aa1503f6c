package engine

import (
	"testing"

	"muster/protocol"
)

func TestQueueIsBounded(t *testing.T) { // [WAIT-1]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "server", "Quota", "1"})
	b.device(p).mustCheckIn()
	in := want("DBR")
	in.Wait = 60
	for position := uint32(1); position <= QueueMax; position++ {
		if a := b.device(p).checkIn(in); a.QueuePosition != position {
			t.Fatalf("waiter %d has position %d, code %v", position, a.QueuePosition, a.Code)
		}
	}
	if a := b.device(p).checkIn(in); a.Code != protocol.LimitExceeded || a.QueuePosition != 0 || b.core.QueueLength(1) != QueueMax {
		t.Errorf("one more is answered %v, position %d, of %d", a.Code, a.QueuePosition, b.core.QueueLength(1))
	}
}
