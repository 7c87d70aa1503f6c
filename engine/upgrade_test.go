package engine

import (
	"slices"
	"testing"
	"time"

	"muster/engine/catalog"
)

// An older release with a full table counted only the totals. [SOLD-5]
func TestUpgradeOfFullCounters(t *testing.T) {
	for fullFor, charged := range map[time.Duration]uint64{3 * aDay: 150, 30 * aDay: 0} {
		b := newBed(t)
		p := b.imported("1", []string{"Every", "month"})
		b.worker(p).report(10)
		b.now = b.now.Add(fullFor)
		b.batch(func() {
			b.core.count(counterKey{item: 1}, valueUses, 140)
			b.core.count(counterKey{project: p.Ordinal, item: 1}, valueUses, 140)
		})
		lost := []Gap{{Day.At(start.Unix()), Day.At(b.now.Unix())}}
		for range 2 {
			b.recover()
			b.core.counters.oldLimit = b.core.counterTable.Rows()
			b.tick(0)
			b.tick(aDay)
			gaps := b.core.History().Gaps(Uses, Day, 0, anyDay)
			if b.uses(1) != charged || !slices.Equal(gaps, lost) {
				t.Errorf("full for %v: %d uses and gaps %v, want %d and %v", fullFor, b.uses(1), gaps, charged, lost)
			}
		}
	}
}

// reportWithOldDispute reports uses, and replays a dispute of further ones in its first form.
func (d *unit) reportWithOldDispute(counted uint32, disputed uint64) {
	b := d.b
	d.report(counted)
	var record uint32
	last := b.journal[len(b.journal)-1]
	if err := eachEffect(last.body, func(e *reportEffect) { record = e.record }, func(effect) {}); err != nil {
		b.t.Fatal(err)
	}
	body := le.AppendUint32(le.AppendUint32([]byte{effDisputedOld}, d.p.Ordinal), 1)
	body = le.AppendUint32(le.AppendUint64(body, disputed), record)
	b.batch(func() { // the rows of its counters come first
		b.core.counters.rowOf(disputedKey(0, 1))
		b.core.counters.rowOf(disputedKey(d.p.Ordinal, 1))
		b.core.body = append(b.core.body, body...)
	})
	b.recover()
}

// An old record includes the disputed uses. No more is rejected of it than was counted. [SCAN-3]
func TestWithdrawsWhatWasCounted(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "100000", "SlotCeiling", "1000"})
	d, other := b.device(p), b.device(p)
	d.mustCheckIn()
	d.reportWithOldDispute(1000, 500)
	equal(t, "the disputed uses", b.core.Disputes(Scope{Item: 1}).Open, 500)
	b.core.InEpoch(Epoch{})
	b.core.Agree(catalog.OwnLevel, b.now.Unix()+1)
	other.mustCheckIn()
	other.report(900)
	b.tick(time.Second)
	b.edit(func(c *Core) error {
		list, err := c.Withdraw(Withdrawal{UUID: d.uuid, From: b.now.Unix() - 100, To: b.now.Unix() + 100})
		if err == nil && list[0].Uses != 1000 {
			t.Errorf("rejected %v, want 1000", list)
		}
		return err
	})
}

// Records are exact from the first agreement on exactLevel, whichever upgrades follow.
func TestLaterUpgradesKeepRecordsExact(t *testing.T) {
	b := newBed(t)
	b.core.InEpoch(Epoch{})
	b.core.Agree(exactLevel-1, 1)
	b.tick(time.Hour)
	want := b.core.Unix() + 1
	for _, level := range []catalog.Level{exactLevel, catalog.OwnLevel} {
		b.core.Agree(level, b.core.ExactSince())
		b.tick(time.Hour)
		equal(t, "the time from which records are exact", b.core.ExactSince(), want)
	}
}
