package engine

import (
	"math/rand/v2"
	"testing"
	"time"

	"muster/protocol"
)

func (d *unit) reportSlots(slots ...uint32) {
	r := d.reportRequest(1)
	r.Lines = nil
	for _, slot := range slots {
		r.Lines = append(r.Lines, protocol.Line{Slot: slot, Count: 1})
	}
	if a := d.send(r); a.Kind != protocol.KindAccepted {
		d.b.t.Fatalf("the report is answered %+v", a)
	}
	d.seq++
}

// Three devices report runs, single slots, late ones and repeated ones.
func TestSeatCountsOnceInEverySlot(t *testing.T) { // [SLOT-1] [CDEV-1]
	for seed, density := range []float64{0.01, 0.2, 0.5, 0.97, 1} {
		b, random := newBed(t), rand.New(rand.NewPCG(uint64(seed), 0))
		p := b.imported("1", []string{"ChargeWay", "concurrent-device"})
		devices := []*unit{b.worker(p), b.worker(p), b.worker(p)}
		used := []map[uint32]bool{{}, {}, {}}
		for step := 1; step <= 1200; step++ {
			b.tick(90 * time.Minute)
			n, last := random.IntN(3), b.core.slot()
			if random.IntN(4) == 0 {
				last -= random.Uint32N(30*slotsPerDay - 60)
			}
			var slots []uint32
			for slot := last - 59; slot <= last; slot++ {
				if random.Float64() < density {
					slots, used[n][slot] = append(slots, slot), true
				}
			}
			devices[n].reportSlots(slots...)
			if step%300 == 0 {
				b.recover()
				b.wantSlots(used)
			}
		}
	}
}

func (b *bed) wantSlots(used []map[uint32]bool) {
	b.t.Helper()
	for slot := b.core.slot() - 30*slotsPerDay; slot <= b.core.slot(); slot++ {
		sum := uint64(0)
		for n := range used {
			sum += uint64(byteOf(used[n][slot]))
			if got := b.core.usedInSlot(place(n), 1, slot); got != used[n][slot] {
				b.t.Fatalf("device %d is remembered in slot %d: %v, want %v", n, slot, got, !got)
			}
		}
		if got := b.core.counters.inSlot(0, 1, slot); got != sum {
			b.t.Fatalf("slot %d counts %d devices, want %d", slot, got, sum)
		}
	}
}

func TestDailyUseTakesFewRows(t *testing.T) {
	b := newBed(t)
	d := b.worker(b.imported("1", floatingSeats))
	for range 100 {
		b.tick(aDay)
		d.reportSlots(b.core.slot()-1, b.core.slot())
	}
	if rows := b.core.slotTable.Rows(); rows > 5 {
		t.Errorf("the device has %d rows, want at most 5", rows)
	}
}
