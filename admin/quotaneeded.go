package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/forecast"
	"muster/internal/web"
)

// QuotaNeeded says how large a quota would have been enough [PLAN-2].
type QuotaNeeded struct {
	Text   string      `json:"text"`   // the whole in a sentence
	Method string      `json:"method"` // how it was made [PLAN-6]
	Steps  []QuotaStep `json:"steps"`  // the first one covers all that was needed
}

// QuotaStep is a quota and for how long more was needed.
type QuotaStep struct {
	Quota   uint64 `json:"quota"`
	Minutes int    `json:"minutes"`
}

// quotaNeededDays is how far quotaNeeded looks back.
const quotaNeededDays = 30

// quotaNeeded is nil for items that count no seats, and for those of which no seat was needed.
func (a *shared) quotaNeeded(ctx context.Context, cat *catalog.Catalog, i *catalog.Item) (*QuotaNeeded, error) {
	return a.quotaNeededIn(ctx, cat, i, quotaNeededDays)
}

// quotaNeededIn looks back so many days, at most historyDays.
func (a *shared) quotaNeededIn(
	ctx context.Context, cat *catalog.Catalog, i *catalog.Item, days int,
) (*QuotaNeeded, error) {
	if !i.TakesSeats() {
		return nil, nil
	}
	grain, refused := engine.Hour, "each from its first refusal until it was served or had not asked for "+lasting(int(patience(i)/60))
	if i.ChargeWay.BySlot() {
		grain, refused = engine.Slot, "each in the three minutes in which it asked, until it was served"
	}
	first, last := grain.At(a.now()-int64(days)*86400), grain.At(a.now())
	lines, err := a.series(ctx, span{measure: engine.Concurrency, grain: grain, scope: engine.Scope{Item: i.Ordinal}, first: first, last: last})
	if err != nil {
		return nil, err
	}
	needed := lines[0].Values
	if i.ChargeWay.BySlot() {
		err = a.addAttempts(ctx, cat, i, needed, first)
	} else {
		err = a.addWaits(ctx, cat, i, needed, first)
	}
	if err != nil {
		return nil, err
	}
	each := int(grain.Seconds() / 60)
	steps := forecast.QuotaNeeded(needed, 60/each, 8*60/each, 24*60/each, 7*24*60/each)
	if steps == nil {
		return nil, nil
	}
	e := &QuotaNeeded{Method: fmt.Sprintf("this is what was in use at the same time in the last %d days, "+
		"and devices that were refused for lack of quota, %s", days, refused)}
	var parts []string
	for n, s := range steps {
		e.Steps = append(e.Steps, QuotaStep{s.Quota, s.Over * each})
		if n > 0 {
			parts = append(parts, fmt.Sprintf("with %s, more were needed for %s", web.Number(s.Quota), lasting(s.Over*each)))
		}
	}
	e.Text = strings.Join(append([]string{web.Number(steps[0].Quota) + " would have been enough for all"}, parts...), "; ")
	return e, nil
}

// lasting is a number of minutes as people say it.
func lasting(minutes int) string {
	switch {
	case minutes < 120:
		return web.Plural(minutes, "minute", "minutes")
	case minutes < 2*24*60:
		return web.Plural((minutes+30)/60, "hour", "hours")
	}
	return web.Plural((minutes+12*60)/(24*60), "day", "days")
}

// wait is the time in which a device needed a seat and had none, in unix seconds.
type wait struct {
	from, to int64
	served   bool // at its end; else the device gave up, or still waits
}

// patience is for how many seconds a refused device is taken to need a seat after it asked: no longer than it would
// have held one.
func patience(i *catalog.Item) int64 { return min(refusedDays*86400, i.Span) }

// asked is a check-in of a device that needs a seat.
type asked struct {
	at     int64 // unix seconds
	served bool
}

// waitsOf are the waits of a device, given what it asked, oldest first.
func waitsOf(all []asked, patience int64) (waits []wait) {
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

// addWaits adds the devices that waited for a seat of an item to the seats that were held in each hour from first on.
func (a *shared) addWaits(
	ctx context.Context, cat *catalog.Catalog, i *catalog.Item, hours []uint64, first uint32,
) error {
	devices, err := a.askedFor(ctx, cat, i)
	if err != nil {
		return err
	}
	held := slices.Clone(hours)
	for _, all := range devices {
		for _, w := range waitsOf(all, patience(i)) {
			from, to := int(engine.Hour.At(w.from))-int(first), int(engine.Hour.At(w.to))-int(first)
			if from == to && from >= 0 && w.served && held[from] < i.Limit() {
				continue // a larger quota came in the same hour: the device is among those that held a seat
			}
			for hour := max(from, 0); hour < min(max(to, from+1), len(hours)); hour++ {
				hours[hour]++
			}
		}
	}
	return nil
}

// askedFor is what each device that an item had no room for asked, oldest first.
func (a *shared) askedFor(ctx context.Context, cat *catalog.Catalog, i *catalog.Item) (map[[16]byte][]asked, error) {
	devices, today := map[[16]byte][]asked{}, uint32(a.now()/86400)
	err := a.noRoom(ctx, cat.ItemProjects(i), today-historyDays, today, func(rec *engine.Record) {
		if rec.Item == i.Ordinal && !byShare(rec) {
			devices[rec.UUID] = append(devices[rec.UUID], asked{at: rec.Time})
		}
	})
	if err != nil || len(devices) == 0 {
		return nil, err
	}
	err = a.records(ctx, engine.AuthorizationRecords, cat.ItemProjects(i), today-historyDays, today, func(rec *engine.Record) {
		by := cat.ItemAt(rec.Item)
		if all, ok := devices[rec.UUID]; ok && by != nil && by.Product == i.Product && by.ChargeWay == i.ChargeWay {
			devices[rec.UUID] = append(all, asked{rec.Time, true})
		}
	})
	for _, all := range devices {
		slices.SortStableFunc(all, func(a, b asked) int { return cmp.Compare(a.at, b.at) })
	}
	if err == nil {
		err = a.addHolders(ctx, i, devices)
	}
	return devices, err
}

// addHolders says of devices which hold a seat now that they were served after their last refusal: of a busy day, not
// every authorization has a record.
func (a *shared) addHolders(ctx context.Context, i *catalog.Item, devices map[[16]byte][]asked) error {
	var refused [][16]byte
	for uuid, all := range devices {
		if !all[len(all)-1].served {
			refused = append(refused, uuid)
		}
	}
	for some := range slices.Chunk(refused, 1000) { // decisions go on
		err := a.Do(ctx, func(c *engine.Core) error {
			for _, uuid := range some {
				d, err := c.Device(uuid)
				if err == nil && slices.ContainsFunc(d.Seats, func(s engine.SeatView) bool { return s.Item == i.Ordinal && s.Held }) {
					all := devices[uuid]
					devices[uuid] = append(all, asked{all[len(all)-1].at, true})
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// addAttempts adds the devices that found no room on an item to what was in use in each slot from first on.
func (a *shared) addAttempts(
	ctx context.Context, cat *catalog.Catalog, i *catalog.Item, slots []uint64, first uint32,
) error {
	devices, err := a.askedFor(ctx, cat, i)
	if err != nil || len(devices) == 0 {
		return err
	}
	// A slot has only the devices that reported use. The hours of a strict item have all seats that were held.
	hourOf := func(slot uint32) uint32 { return engine.Hour.At(int64(slot) * engine.Slot.Seconds()) }
	hours, err := a.series(ctx, span{
		measure: engine.Concurrency, grain: engine.Hour, scope: engine.Scope{Item: i.Ordinal},
		first: hourOf(first), last: hourOf(first + uint32(len(slots))),
	})
	if err != nil {
		return err
	}
	waits := map[uint32][]wait{}
	for _, all := range devices {
		for slot, w := range waitsBySlot(all) {
			waits[slot] = append(waits[slot], w)
		}
	}
	for slot, list := range waits {
		if at := int(slot) - int(first); at >= 0 && at < len(slots) {
			held := min(hours[0].Values[hourOf(slot)-hourOf(first)], i.Quota)
			slots[at] = neededInSlot(slots[at], held, list)
		}
	}
	return nil
}

// waitsBySlot has one wait for each slot in which a device was refused. It ends with the slot at the latest.
func waitsBySlot(all []asked) map[uint32]wait {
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
	steps := map[int64]int{} // of the number of waiters, by second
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

// devicesBy are sets of devices.
type devicesBy map[uint32]map[[16]byte]bool

func (d devicesBy) add(by uint32, device [16]byte) {
	if d[by] == nil {
		d[by] = map[[16]byte]bool{}
	}
	d[by][device] = true
}

// recordsAtOnce is how many records one edit reads, so that devices wait for a millisecond at most.
const recordsAtOnce = 10_000

// noRoom visits the refusals of projects for lack of room, of some days of UTC.
func (a *shared) noRoom(ctx context.Context, projects []uint32, first, last uint32, visit func(*engine.Record)) error {
	return a.records(ctx, engine.DenialRecords, projects, first, last, func(rec *engine.Record) {
		if rec.Code == engine.NoRoom {
			visit(rec)
		}
	})
}

// records visits the records of projects, of some days of UTC. Of a busy project and day the latest are known.
func (a *shared) records(
	ctx context.Context, kind engine.RecordKind, projects []uint32, first, last uint32, visit func(*engine.Record),
) error {
	days := max(0, int(last)-int(first)+1)
	for next := 0; next < len(projects)*days; {
		err := a.Do(ctx, func(c *engine.Core) error {
			for seen := 0; next < len(projects)*days && seen < recordsAtOnce; next++ {
				records := c.Records(kind, projects[next/days], first+uint32(next%days))
				seen += 1 + len(records)
				for i := range records {
					visit(&records[i])
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
