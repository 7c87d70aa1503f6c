package usage

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/forecast"
	"muster/internal/words"
)

// QuotaNeeded says how large a quota would have been enough [PLAN-2].
type QuotaNeeded struct {
	Text   string      `json:"text"`   // the result in a sentence
	Method string      `json:"method"` // how it was calculated, in words [PLAN-6]
	Steps  []QuotaStep `json:"steps"`  // possible quotas; the first one covers all demand
	// Incomplete says that a part of the history is lost. Steps then follow from the rest, and are no advice [SOLD-5].
	Incomplete bool `json:"incomplete,omitempty"`
}

// QuotaStep is a quota and for how long more was needed.
type QuotaStep struct {
	Quota   uint64 `json:"quota"`   // a possible number of seats
	Minutes int    `json:"minutes"` // for how many minutes more seats were needed
}

// quotaNeededDays is how far quotaNeeded looks back.
const quotaNeededDays = 30

// demand is the seats of an item that were in use in the last quotaNeededDays, and the devices that got none.
type demand struct {
	item       *catalog.Item
	grain      engine.Grain
	first      uint32 // interval of inUse[0]
	inUse      []uint64
	hours      []uint64 // the same by hour, if the grain is a slot
	devices    map[[16]byte][]attempt
	incomplete bool
}

// QuotaNeeded reads the demand for an item with seats, and gives the result to use after the reader's turn.
func (r *Reader) QuotaNeeded(i *catalog.Item, use func(*QuotaNeeded)) {
	seats := r.demand(i, r.shortages(r.cat.ItemProjects(i), r.today()))
	r.AfterTurn(func() { use(seats.quotaNeeded()) })
}

// demand reads the demand for an item with seats.
func (r *Reader) demand(i *catalog.Item, refused *shortages) *demand {
	d := &demand{item: i, grain: engine.Hour, devices: refused.overQuota[i.Ordinal]}
	scope, from := engine.Scope{Item: i.Ordinal}, r.now-quotaNeededDays*calendar.DaySeconds
	d.inUse = r.values(scope, engine.Concurrency, engine.Hour, engine.Hour.At(from), engine.Hour.At(r.now))
	if i.ChargeWay.BySlot() {
		d.grain, d.hours = engine.Slot, d.inUse
		d.inUse = r.values(scope, engine.Concurrency, engine.Slot, engine.Slot.At(from), engine.Slot.At(r.now))
	}
	d.first = d.grain.At(from)
	gaps := r.gaps(engine.Concurrency, d.grain, d.grain.At(max(from, i.Start)), d.grain.At(r.now))
	d.incomplete = len(gaps) > 0 || refused.knownFrom(i, engine.Day.At(from), r.today()+1) != 0
	r.addServed(d)
	return d
}

// addServed adds the times at which refused devices were served. A busy day lacks the records of some authorizations,
// so a device that holds a seat now counts as served right after its last refusal.
func (r *Reader) addServed(d *demand) {
	var holders [][16]byte
	firstDays := map[uint32]uint32{} // by project: the earliest day on which one of its devices was refused
	for uuid, all := range d.devices {
		day := engine.Day.At(slices.MinFunc(all, byTime).at)
		for _, seat := range cmp.Or(r.device(uuid), &engine.DeviceView{}).Seats {
			_, serves := slices.BinarySearch(r.cat.ItemProjects(d.item), seat.Project)
			if serves && d.metBy(r.cat.ItemAt(seat.Item)) {
				firstDays[seat.Project] = min(day, cmp.Or(firstDays[seat.Project], day))
			}
			if seat.Item == d.item.Ordinal && seat.Held {
				holders = append(holders, uuid)
			}
		}
	}
	for project, first := range firstDays {
		r.addAuthorizations(d, project, first)
	}
	r.AfterTurn(func() {
		for _, all := range d.devices {
			slices.SortStableFunc(all, byTime)
		}
		for _, uuid := range holders {
			all := d.devices[uuid]
			d.devices[uuid] = append(all, attempt{all[len(all)-1].at, true})
		}
	})
}

func (r *Reader) addAuthorizations(d *demand, project, first uint32) {
	d.incomplete = d.incomplete || r.recordsFrom(first, engine.AuthorizationRecords) != 0
	for day := first; day <= r.today(); day++ {
		for _, rec := range r.records(engine.AuthorizationRecords, project, day) {
			if all, ok := d.devices[rec.UUID]; ok && d.metBy(r.cat.ItemAt(rec.Item)) {
				d.devices[rec.UUID] = append(all, attempt{rec.Time, true})
			}
		}
	}
}

// metBy says whether a seat on an item ends the wait of a device.
func (d *demand) metBy(i *catalog.Item) bool {
	return i != nil && i.Product == d.item.Product && i.ChargeWay == d.item.ChargeWay
}

// needed are the seats that were needed in each interval.
func (d *demand) needed() []uint64 {
	if d.grain == engine.Slot {
		return d.withAttempts()
	}
	return d.withWaits()
}

// quotaNeeded is nil if no seat was needed.
func (d *demand) quotaNeeded() *QuotaNeeded {
	refused := "until it gets a seat, or for " + minutesText(int(patienceSeconds(d.item)/60)) + " after it last asked"
	if d.grain == engine.Slot {
		refused = "for the three minutes in which it asked"
	}
	each := int(d.grain.Seconds() / 60)
	steps := forecast.QuotaNeeded(d.needed(), 60/each, 8*60/each, 24*60/each, 7*24*60/each)
	if steps == nil {
		return nil
	}
	e := &QuotaNeeded{Method: fmt.Sprintf("this counts the seats in use at a time in the last %d days, "+
		"plus the devices that got none. A refused device counts %s", quotaNeededDays, refused)}
	var parts []string
	for n, s := range steps {
		e.Steps = append(e.Steps, QuotaStep{s.Quota, s.Over * each})
		if n > 0 {
			parts = append(parts, fmt.Sprintf("with %s, more were needed for %s", words.Number(s.Quota), minutesText(s.Over*each)))
		}
	}
	e.Text = strings.Join(append([]string{words.Number(steps[0].Quota) + " would have been enough for all"}, parts...), "; ")
	if d.incomplete {
		e.Incomplete, e.Text = true, "the quota that would have been enough is "+NotKnown
		e.Method = fmt.Sprintf("the server no longer has all uses and refusals of the last %d days", quotaNeededDays)
	}
	return e
}

// minutesText formats minutes as rounded minutes, hours or days.
func minutesText(minutes int) string {
	switch {
	case minutes < 120:
		return words.Plural(minutes, "minute", "minutes")
	case minutes < 2*24*60:
		return words.Plural((minutes+30)/60, "hour", "hours")
	}
	return words.Plural((minutes+12*60)/(24*60), "day", "days")
}

// wait is the time in which a device needed a seat and had none, in unix seconds.
type wait struct {
	from, to int64
	served   bool // at its end; else the device gave up, or still waits
}

// patienceSeconds is for how many seconds a refused device is taken to need a seat after it asked: no longer than it would
// have held one.
func patienceSeconds(i *catalog.Item) int64 { return min(refusedDays*calendar.DaySeconds, i.Span) }

// attempt is a check-in of a device that needs a seat.
type attempt struct {
	at     int64 // unix seconds
	served bool
}

func byTime(a, b attempt) int { return cmp.Compare(a.at, b.at) }

// waitsOf derives the waits of a device from its attempts, which are sorted by time.
func waitsOf(all []attempt, patience int64) (waits []wait) {
	waiting := false
	for _, ask := range all {
		if waiting && ask.at > waits[len(waits)-1].to {
			waiting = false
		}
		switch {
		case ask.served && waiting:
			w := &waits[len(waits)-1]
			w.to, w.served, waiting = ask.at, true, false
		case !ask.served && waiting:
			waits[len(waits)-1].to = ask.at + patience
		case !ask.served:
			waits, waiting = append(waits, wait{from: ask.at, to: ask.at + patience}), true
		}
	}
	return waits
}

// withWaits adds the devices that waited for a seat to the seats that were held in each hour.
func (d *demand) withWaits() []uint64 {
	i, first, held, hours := d.item, d.first, d.inUse, slices.Clone(d.inUse)
	for _, all := range d.devices {
		for _, w := range waitsOf(all, patienceSeconds(i)) {
			from, to := int(engine.Hour.At(w.from))-int(first), int(engine.Hour.At(w.to))-int(first)
			if from == to && from >= 0 && from < len(held) && w.served && held[from] < i.Limit() {
				continue // a larger quota came in the same hour: the device is among those that held a seat
			}
			for hour := max(from, 0); hour < min(max(to, from+1), len(hours)); hour++ {
				hours[hour]++
			}
		}
	}
	return hours
}

// withAttempts adds the devices that found no room to what was in use in each slot.
func (d *demand) withAttempts() []uint64 {
	waits := map[uint32][]wait{}
	for _, all := range d.devices {
		for slot, w := range waitsBySlot(all) {
			waits[slot] = append(waits[slot], w)
		}
	}
	// A slot has only the devices that reported use. The hours of a strict item have all seats that were held.
	hourOf := func(slot uint32) uint32 { return engine.Hour.At(int64(slot) * engine.Slot.Seconds()) }
	slots := slices.Clone(d.inUse)
	for slot, list := range waits {
		if at := int(slot) - int(d.first); at >= 0 && at < len(slots) {
			held := min(d.hours[hourOf(slot)-hourOf(d.first)], d.item.Quota)
			slots[at] = neededInSlot(slots[at], held, list)
		}
	}
	return slots
}

// waitsBySlot has one wait for each slot in which a device was refused. It ends with the slot at the latest.
func waitsBySlot(all []attempt) map[uint32]wait {
	waits := map[uint32]wait{}
	for _, ask := range all {
		slot := engine.Slot.At(ask.at)
		switch w, waiting := waits[slot]; {
		case !ask.served:
			waits[slot] = wait{from: cmp.Or(w.from, ask.at), to: int64(slot+1) * engine.Slot.Seconds()}
		case waiting && !w.served:
			waits[slot] = wait{from: w.from, to: ask.at, served: true}
		}
	}
	return waits
}

// neededInSlot counts each device once. A waiter that was served is part of inUse, so it adds to the need only
// while it waited, beside the seats that were held then.
func neededInSlot(inUse, held uint64, waits []wait) uint64 {
	steps := map[int64]int{} // change in the number of waiters, by second
	var unserved, waiting, most int
	for _, w := range waits {
		steps[w.from]++
		steps[w.to+1]--
		if !w.served {
			unserved++
		}
	}
	for _, second := range slices.Sorted(maps.Keys(steps)) {
		waiting += steps[second]
		most = max(most, waiting)
	}
	return max(inUse+uint64(unserved), held+uint64(most))
}
