package engine

import (
	"testing"
	"time"

	"muster/protocol"
)

// Two copies of a server go on apart, one of them in a later epoch. The other one stops serving when the
// first device comes that was served there. [HA-10]
func TestLaterEpochEndsServing(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "5000"})
	moved, stays := b.device(p), b.device(p)
	moved.mustCheckIn()
	stays.mustCheckIn()
	on := b.fork()
	on.core.InEpoch(Epoch{3: 2, 4: 'b'})
	told := on.device(p).renew(nil)
	if len(told) == 0 {
		t.Fatal("the device was not told of the epoch")
	}
	for name, x := range map[string]struct {
		own   *Epoch
		told  func([]byte)
		stops bool
	}{
		"an earlier epoch":          {&Epoch{}, nil, true},
		"the same epoch":            {&Epoch{3: 2, 4: 'b'}, nil, false},
		"a later epoch":             {&Epoch{3: 3}, nil, false},
		"the same number elsewhere": {&Epoch{3: 2, 4: 'a'}, nil, true},
		"a made-up epoch":           {&Epoch{}, func(b []byte) { b[positionBytes]++ }, false},
		"a single server":           {nil, nil, false},
	} {
		shows := append([]byte(nil), told...)
		if x.told != nil {
			x.told(shows)
		}
		for _, kind := range []string{"check-in", "report"} {
			c := b.fork()
			c.now = b.now.Add(time.Minute)
			if x.own != nil {
				c.core.InEpoch(*x.own)
			}
			tells := *moved
			tells.b = c
			r := tells.reportRequest(1)
			if r.Position = shows; kind == "check-in" {
				r.Kind, r.Position, r.Lines, r.CheckIn = protocol.KindCheckIn, nil, nil, want("DBR")
				r.CheckIn.Position = shows
			}
			stopped := func(a protocol.Answer) bool { return a.Kind == protocol.KindRefused && a.Code == protocol.NotServing }
			if got := stopped(tells.send(r)); got != x.stops {
				t.Errorf("%s: the %s that tells of it is refused: %v", name, kind, got)
			}
			if got := stopped(c.device(p).checkIn(want("DBR"))); got != x.stops {
				t.Errorf("%s, told by a %s: the next device is refused: %v", name, kind, got)
			}
			if _, met := c.core.NewerEpoch(); met != x.stops {
				t.Errorf("%s, told by a %s: the core knows of a later epoch: %v", name, kind, met)
			}
		}
	}
}
