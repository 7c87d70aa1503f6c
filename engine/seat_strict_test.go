package engine

import (
	"testing"
	"time"

	"muster/protocol"
)

func TestStrictGrantsEndInEverySecond(t *testing.T) { // [CDEV-3] [GRANT-1]
	seconds := map[int64]bool{}
	for n := range byte(protocol.SlotSeconds) {
		uuid := &[16]byte{n, 15: 7}
		second := strictEnd(start.Unix(), uuid) % protocol.SlotSeconds
		seconds[second] = true
		for now := start.Unix(); now < start.Unix()+400; now++ {
			if end := strictEnd(now, uuid); end-now <= 180 || end-now > 360 || end%protocol.SlotSeconds != second {
				t.Fatalf("a grant at %d ends at %d, want second %d of a slot after 3 to 6 minutes", now, end, second)
			}
		}
	}
	if len(seconds) != protocol.SlotSeconds {
		t.Errorf("the grants end in %d seconds of a slot, want all", len(seconds))
	}
}

// Grants end in the middle of a slot, so that both the old and the new holders report it.
func TestChangingHandsIsNoOveruse(t *testing.T) { // [SOLD-3]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "3", "OveruseBudget", "3"})
	crowd := func(first byte, n int) (list []*unit) {
		for i := range byte(n) {
			list = append(list, &unit{b: b, p: p, uuid: [16]byte{first + i}})
			list[i].mustCheckIn()
		}
		return list
	}
	for _, d := range crowd(1, 6) { // they spend the budget, and leave this hour a peak of 6
		d.report(1)
		d.release()
	}
	holders := crowd(70, 3) // at 12:01, until about 12:04:10
	b.tick(4 * time.Minute)
	for _, d := range append(holders, crowd(80, 3)...) {
		d.report(1)
	}
	if overuse, used := b.item(1).Usage.Overuse.Load(), b.core.counters.inSlot(0, 1, b.core.slot()); overuse != 3 || used != 3 {
		t.Errorf("the overuse is %d, and the slot shows %d; want 3 and 3", overuse, used)
	}
}
