package engine

import (
	"testing"
	"time"

	"muster/engine/table"
)

// A steady fleet reuses the pages of expired periods.
func TestUseByDeviceStaysWithinItsMemory(t *testing.T) { // [STAT-6]
	const devices, bytesPerDevice = 10_000, 4500
	b := newBed(t)
	for step := range 14 + 40 {
		b.now = b.now.AddDate(0, 0, 1)
		if step < 14 {
			b.now = b.now.AddDate(0, 0, 30)
		}
		b.batch(func() {
			for n := range devices {
				b.core.countUse(useKey{[16]byte{1, byte(n >> 8), byte(n)}, 1, 1}, b.core.day(), useReported, 1)
			}
		})
		b.journal = nil
	}
	bytes := b.core.useTable.Pages() * table.PageBytes
	for _, p := range b.core.uses.periods {
		bytes += 4 * (cap(p.cells) + cap(p.pages))
	}
	t.Logf("%d devices take %.1f MB in %d periods", devices, float64(bytes)/1e6, len(b.core.uses.periods))
	if periods := UseDays + 1 + UseMonths + 1; len(b.core.uses.periods) != periods || bytes > devices*bytesPerDevice {
		t.Errorf("want %d periods, and at most %d bytes per device", periods, bytesPerDevice)
	}
}

// A stream's cached rows are those of its last report, which may have had another item or day.
func TestUseOfAStreamWithTwoItems(t *testing.T) { // [STAT-6]
	b := newBed(t)
	scans := []string{"ChargeWay", "scan", "Quota", "1000"}
	p := b.imported("1", scans, append(scans, "Product", "OCR"))
	d := b.device(p)
	d.checkIn(want("DBR"))
	d.checkIn(want("OCR"))
	for _, items := range [][]uint32{{1, 1, 2}, {2, 1, 1}} {
		b.tick(24 * time.Hour)
		for _, d.item = range items {
			d.report(5)
		}
		for item, uses := range map[uint32]uint64{1: 10, 2: 5} {
			if got := b.core.useOn(useKeyOf(&d.uuid, p.Ordinal, item), b.core.day()).reported; got != uses {
				t.Errorf("reports on items %v: item %d has %d uses, want %d", items, item, got, uses)
			}
		}
	}
}

// A restart keeps the refused devices, and knows which seats are those of one device.
func TestDemandAfterARestart(t *testing.T) { // [STAT-7]
	b := newBed(t)
	seats := []string{"ChargeWay", "device-yearly", "Quota", "2", "Tolerance", "0"}
	p := b.imported("1", append(seats, "Expiry", "2026-11-22"), append(seats, "Start", "2026-11-24"))
	moved := b.device(p)
	moved.mustCheckIn()
	b.tick(24 * time.Hour)
	moved.mustCheckIn()
	for range 3 { // the last one is refused
		b.device(p).checkIn(want("DBR"))
	}
	b.recover()
	b.device(p).checkIn(want("DBR"))
	if got := b.core.notedPart(1, Day) + b.core.notedPart(2, Day); got != 5 {
		t.Errorf("the demand is %d, want the 5 devices", got)
	}
}

// useToday is a device's use of an item.
func (d *unit) useToday(item uint32) DeviceUse {
	list, _ := d.b.core.DeviceUses(DayPeriod(d.b.core.day()), &d.uuid, 0)
	list = append(list, d.b.core.CurrentWaits(DayPeriod(d.b.core.day()), &d.uuid)...)
	sum := DeviceUse{}
	for _, u := range list {
		if u.Item == item {
			sum.Uses, sum.Disputed = sum.Uses+u.Uses, sum.Disputed+u.Disputed
			sum.HeldSeconds, sum.WaitedSeconds = sum.HeldSeconds+u.HeldSeconds, sum.WaitedSeconds+u.WaitedSeconds
		}
	}
	return sum
}

func TestAcceptedDisputeIsChargedToItsDevice(t *testing.T) { // [STAT-6] [SCAN-3]
	b := newBed(t)
	d := b.device(b.imported("1", withCeiling, []string{"Product", "DCV", "SlotCeiling", "10"}))
	d.granted(want("DCV"))
	d.report(15)
	d.mustCheckIn()
	d.report(130)
	b.settle(true)
	b.recover()
	equal(t, "the decided item", d.useToday(1), DeviceUse{Uses: 130})
	equal(t, "the other item", d.useToday(2), DeviceUse{Uses: 10, Disputed: 5})
}

func TestSeatTimeAndWaitingTimeAreCountedByDevice(t *testing.T) { // [STAT-6]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "server", "Quota", "1"}, []string{"Product", "DCV"})
	holder, waiter := b.device(p), b.device(p)
	holder.granted(want("DCV"))
	holder.mustCheckIn()
	waiter.queue(want("DBR"))
	b.tick(3 * time.Second)
	equal(t, "the seat", holder.useToday(1), DeviceUse{HeldSeconds: 3})
	equal(t, "the holder's scans", holder.useToday(2), DeviceUse{})
	equal(t, "the waiter", waiter.useToday(1), DeviceUse{WaitedSeconds: 3})
}

// Release 1.2 stopped counting when it had seen too many devices.
func TestUseByDeviceResumesAfterAPause(t *testing.T) { // [STAT-6]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"ChargeWay", "scan", "Quota", "1000"}))
	d.mustCheckIn()
	before := MonthPeriod(b.core.day())
	b.tick(100 * 24 * time.Hour)
	paused := MonthPeriod(b.core.day())
	b.core.Begin(b.now.UnixNano(), nil) // and no Close, which would resume at once
	b.core.counters.setMark(countingKey, usePausedAt, b.core.second)
	b.journal = append(b.journal, entry{b.core.Index(), b.core.UnixNano(), b.core.body})
	b.recover()
	b.tick(100 * 24 * time.Hour)
	d.mustCheckIn()
	d.report(7)
	b.recover()
	equal(t, "the use after the upgrade", d.useToday(1), DeviceUse{Uses: 7})
	equal(t, "a month before the pause", b.core.UseGapIn(before), NoUseGap)
	equal(t, "a month of the pause", b.core.UseGapIn(paused+1), UsePaused)
	b.tick(40 * 24 * time.Hour)
	d.mustCheckIn()
	equal(t, "a month after it", b.core.UseGapIn(MonthPeriod(b.core.day())), NoUseGap)
}

func TestSeatTimeWithoutInstancesSurvivesTheUpgrade(t *testing.T) { // [STAT-5]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"ChargeWay", "concurrent-instance", "Deployment", "server", "Quota", "9"}))
	in := want("DBR")
	in.Deployment, in.Instances = []byte("server"), 8
	d.granted(in)
	b.tick(50 * time.Second)
	equal(t, "a new server", b.core.InstancesFrom(), 1)
	b.batch(func() { // as release 1.2 has left it
		for n := range b.core.useTable.Rows() {
			if r := b.core.useRow(n); r.held > 0 {
				b.core.write(&heldEffect{n, r.held / 8, r.heldUntil})
			}
		}
		b.core.counters.setMark(useUpgradeKey, instancesFrom, 0)
	})
	equal(t, "before the first batch", d.useToday(1).HeldSeconds, 50)
	b.batch(func() {})
	equal(t, "an upgraded server", b.core.InstancesFrom(), b.core.Unix())
	b.tick(10 * time.Second)
	d.release()
	b.recover()
	equal(t, "after the upgrade", d.useToday(1).HeldSeconds, 50+8*10)
}

func TestSeatBorrowedOnAFullDayCountsOnLaterDays(t *testing.T) { // [STAT-6]
	b := newBed(t)
	b.core.uses.limits[servedGroup] = 2
	p := b.imported("1", []string{"ChargeWay", "server", "Quota", "10", "Borrow", "14d"})
	d := b.device(p)
	d.granted(want("DBR"))
	b.device(p).granted(want("DBR"))
	b.tick(time.Minute)
	d.granted(b.borrowing(want("DBR"), 14*aDay))
	b.tick(13 * aDay)
	list, _ := b.core.DeviceUses(DayPeriod(b.core.day()-1), &d.uuid, 0)
	if len(list) != 1 || list[0].HeldSeconds != uint64(aDay.Seconds()) {
		t.Errorf("the day before has %+v, want the seat held all day", list)
	}
}
