package engine

import (
	"errors"
	"unsafe"

	"muster/internal/calendar"
	"muster/protocol"
)

// Spans of a counter key, frozen. Spans from spanSeries on are series, see
// [Measure] and [Grain].
const (
	spanTotal          = 0  // since the beginning
	spanDenials        = 1  // since the beginning; module is the code
	spanFreed          = 2  // seats that were free before their grants ended, bucket is the day
	spanDisputed       = 3  // counts above the ceiling: see scan_ceiling.go
	spanCredit         = 4  // what is set aside for devices: see scan_credit.go
	spanShared         = 5  // totals that are shared with another part of the cluster: see cluster_import.go
	spanFirst          = 6  // a first report after a separation: see cluster_import.go
	spanQueue          = 7  // waiting for an item's seats: see queue.go
	spanHistory        = 8  // which history is missing: see counter_history.go
	spanItemDenials    = 9  // like spanDenials, by project and item
	spanShortages      = 10 // distinct devices that found no room: see stats_shortages.go
	spanDisputedModule = 11 // undecided counts of a day and a module: see scan_ceiling.go
	spanPasswordUse    = 12 // module is the generation of an old password: see stats_passwords.go
	spanSeries         = 256
)

// Values of a total row. Rows of an item alone (project 0) bound its quota; a
// row of project, item and module counts what came through that project.
const (
	valueUses           = 0 // scans or pages
	valueAuthorizations = 1
	valueReports        = 2 // in a row of one module: report lines
	valueOveruse        = 3 // drawn from the item's overuse budget [CDEV-2]
	valueUndated        = 4 // report lines whose slot lay outside the window [SLOT-1]
	valueDevices        = 5 // client UUIDs that were ever authorized
)

// noRow stands for a counter row that is not kept any more.
const noRow = ^uint32(0)

// cell is one value of a counter row.
type cell struct {
	row uint32 // noRow: additions are dropped
	at  uint8
}

// counterRows finds the row of a counter key. In front of the index stands a
// small direct-mapped cache: nearly all reports of a batch count for a handful
// of keys.
type counterRows struct {
	rows  counterIndex
	cache [64]struct {
		key counterKey // the zero key has no row, so a zero cell never answers
		row uint32
	}
	aged  [tiers]aging
	notes uint32 // rows of notes for others, see cluster_import.go
	// totals are the rows that never age, under each scope that covers them: what ever was counted for what.
	totals map[Scope][]uint32
}

// counters is what was counted, of everything: it finds and makes the rows of keys.
type counters struct {
	*state
	keys        counterRows
	lineCache   lineCache
	dropped     [counterValues]uint64 // counts of rows that are not kept
	separatedAt uint32                // second at which this server went on without others, 0: it never did
	notesFrom   uint32                // row before which there are no notes of that any more

	// See counter_retention.go and counter_history.go.
	shares      *shares // read for the periods of items
	limit       uint32  // rows
	oldLimit    uint32  // that of older releases
	mayShorten  bool
	rowsGivenUp uint32 // when it changes, cells that were found before may be another key's
}

// words is the key as two machine words, cheap to hash and to compare.
func (k *counterKey) words() *[2]uint64 { return (*[2]uint64)(unsafe.Pointer(k)) }

var _ = [1]struct{}{}[unsafe.Sizeof(counterKey{})-16]

func mix(w *[2]uint64) uint64 { return w[0]*0x9E3779B97F4A7C15 ^ w[1]*0xC2B2AE3D27D4EB4F }

// lookup returns the row of a key, if it has one.
func (r *counterRows) lookup(k counterKey) (row uint32, ok bool) {
	w := k.words()
	c := &r.cache[mix(w)>>58]
	if *c.key.words() == *w && k != (counterKey{}) {
		return c.row, true
	}
	if row, ok = r.rows.get(k); ok {
		c.key, c.row = k, row
	}
	return row, ok
}

func (k *counterKey) isNote() bool { return k.span == spanShared || k.span == spanFirst }

func (r *counterRows) add(k counterKey, row uint32) {
	r.rows.set(k, row)
	r.cache[mix(k.words())>>58].key = counterKey{} // after a clock was set back, a replay may have a former row there
	switch t, ages := k.tier(); {
	case k.isNote(): // there may be many
		r.notes++
	case ages:
		r.aged[t].add(k.bucket, row)
	default:
		r.addTotal(k, row)
	}
}

func (r *counterRows) addTotal(k counterKey, row uint32) {
	for _, s := range [...]Scope{{}, {Project: k.project}, {Item: k.item}, {k.project, k.item}} {
		if rows := r.totals[s]; len(rows) == 0 || rows[len(rows)-1] != row { // with an ordinal of 0, scopes repeat
			r.totals[s] = append(rows, row)
		}
	}
}

// remove forgets a key whose row goes to another one.
func (r *counterRows) remove(k counterKey) {
	if t, ages := k.tier(); ages {
		r.aged[t].remove(k.bucket)
	}
	if k.isNote() {
		r.notes--
	}
	r.rows.set(k, noRow)
	r.cache[mix(k.words())>>58].key = counterKey{}
}

// indexCounters finds every row by its key again.
func (c *counters) indexCounters() {
	days := uint32(0)
	for n := range c.counterTable.Rows() {
		if c.counter(n).key.ofDays() {
			days++
		}
	}
	c.keys = counterRows{rows: newCounterIndex(days, c.counterTable.Rows()-days), totals: map[Scope][]uint32{}}
	c.lineCache = lineCache{}
	for n := range c.counterTable.Rows() {
		if k := c.counter(n).key; k != (counterKey{}) {
			c.keys.add(k, n)
		}
	}
}

var errNoRow = errors.New("something is counted in a row that no entry made")

// rowOf returns the row of a key. In life it makes one when there is none; in
// replay an entry before has made it. History that is over, or was given up, has none.
func (c *counters) rowOf(k counterKey) uint32 {
	if k.over(c.now) {
		return noRow
	}
	row, ok := c.keys.lookup(k)
	switch {
	case ok && !c.derived && c.counter(row).key != k: // a replay still finds the keys of rows that were reused
		return noRow
	case ok:
		return row
	case c.leading && !c.givenUp(k):
		return c.giveRow(c.nextCounter(), k)
	case k.span < spanSeries:
		c.fault = errNoRow
	}
	return noRow
}

func (c *counters) giveRow(row uint32, k counterKey) uint32 {
	e := counterEffect{row: row, key: k}
	c.body = e.append(c.body)
	e.applyTo(c)
	return row
}

func (c *counters) total(project, item uint32, value uint8) cell {
	return cell{c.rowOf(counterKey{project: project, item: item}), value}
}

// add counts n in a cell, as part of an effect.
func (s *state) add(x cell, n uint64) {
	if x.row != noRow {
		s.editCounter(x.row).values[x.at] += n
	}
}

// count counts delta in a value of a key's row, as an effect of its own.
func (c *Core) count(k counterKey, value uint8, delta uint64) {
	c.countCell(cell{c.counters.rowOf(k), value}, delta)
}

func (c *Core) countCell(x cell, delta uint64) {
	c.MustLead()
	if x.row != noRow {
		e := countEffect{row: x.row, value: x.at, delta: delta}
		c.body = e.append(c.body)
		e.apply(c)
	}
}

// value reads one value of a key, 0 if it was never counted.
func (c *counters) value(k counterKey, value int) uint64 {
	row, ok := c.keys.lookup(k)
	if !ok {
		return 0
	}
	return c.counter(row).values[value]
}

// valuesOf reads all values of a key.
func (c *counters) valuesOf(k counterKey) (v [counterValues]uint64) {
	if row, ok := c.keys.lookup(k); ok {
		v = c.counter(row).values
	}
	return v
}

// Measure is what a series counts [STAT-1].
type Measure uint8

// The measures, frozen.
const (
	Uses           Measure = iota // scans or pages, by project, item and module
	Authorizations                // granted check-ins, by project and item
	Devices                       // distinct client UUIDs with a report, by project, by item, by both
	NewDevices                    // client UUIDs authorized for the first time, likewise
	Concurrency                   // devices or instances in a slot; in an hour or a day the most at a time
	Denials                       // refused check-ins and reports, by project and code
	Waits                         // devices that began to wait for a seat, by item and day
	WaitsGivenUp                  // those that stopped without one, likewise
	WaitSeconds                   // that those waited who stopped on the day, with a seat or without, likewise
	QueuePeak                     // the most that waited at a time, likewise
	NotReported                   // uses of credits that ended on a day, by project and item; older releases kept few days
	Rejected                      // uses of a day that the operator rejected, by project and item; older releases kept no day
	ItemDenials                   // Denials by project, item and code
	Demand                        // an item's part of the most seats that its pool needed at a time: see [DemandPart]
	Tokens                        // the most tokens that a module of a token pool held at a time, by item, hour and day
	Measures
)

// IsPeak says whether the value of an hour or day is the most at a time.
func (m Measure) IsPeak() bool { return m == Concurrency || m == Tokens }

// Grain is the length of a series' intervals. Intervals are numbered from the
// beginning of 1970: seconds divided by their length.
type Grain uint8

// The grains, frozen. A full table keeps them for a shorter time, see [History].
const (
	Slot Grain = iota // three minutes, kept for 35 days
	Hour              // kept for 400 days
	Day               // kept for ever
	Grains
)

// Seconds is the length of an interval.
func (g Grain) Seconds() int64 {
	return [Grains]int64{protocol.SlotSeconds, 3600, calendar.DaySeconds}[g]
}

// At is the interval of a unix second.
func (g Grain) At(second int64) uint32 { return uint32(second / g.Seconds()) }

// grain returns the grain of a series' key; ok is false for any other key.
func (k *counterKey) grain() (g Grain, ok bool) {
	return Grain(k.span % 16), k.span >= spanSeries
}

// measure is that of a series' key.
func (k *counterKey) measure() Measure { return Measure((k.span - spanSeries) >> 4) }

// seriesKey names the row of a series that holds an interval; at is its value.
func seriesKey(project, item uint32, module uint16, m Measure, g Grain, interval uint32) (k counterKey, at uint8) {
	return counterKey{
		project: project, item: item, module: module,
		bucket: interval / counterValues, span: spanSeries + uint16(m)<<4 + uint16(g),
	}, uint8(interval % counterValues)
}

// series is the cell of an interval.
func (c *counters) series(project, item uint32, module uint16, m Measure, g Grain, interval uint32) cell {
	k, at := seriesKey(project, item, module, m, g, interval)
	return cell{c.rowOf(k), at}
}

// lineKey is what a report line counts for.
type lineKey struct {
	project, item uint32
	slot          uint32
	module        uint32
}

// lineCells are the counters of a report line.
type lineCells struct {
	quota, total    uint32 // rows: of the item alone, and of project, item and module
	slot, hour, day cell

	// Pointers to these counters, valid during one journal entry; see open.
	entry                 uint64 // its index
	quotas, totals        *[counterValues]uint64
	inSlot, inHour, inDay *uint64
}

// lineCache remembers the cells of the lines seen last: the reports of a batch
// concern few projects, items and modules, and one or two slots.
type lineCache struct {
	keys  [256]lineKey // an item is never 0, so a zero cell never answers
	cells [256]lineCells

	authorized authorizedCells // found last
}

// lineCells finds the counters of a line; outside of a replay it makes missing ones. It returns
// one element of the cache, not a copy, which is valid until any other counter is looked up.
func (c *counters) lineCells(k lineKey) []lineCells {
	h := (uint64(k.project)<<32|uint64(k.item))*0x9E3779B97F4A7C15 ^ (uint64(k.module)<<32|uint64(k.slot))*0xC2B2AE3D27D4EB4F
	at := h >> 56
	if c.lineCache.keys[at] != k {
		givenUp := c.rowsGivenUp
		cells := c.findLine(k)
		if c.rowsGivenUp != givenUp {
			cells = c.findLine(k)
		}
		if cells.quota == noRow || cells.total == noRow {
			k = lineKey{} // rows that may be made later
		}
		c.lineCache.keys[at], c.lineCache.cells[at] = k, cells
	}
	return c.lineCache.cells[at : at+1]
}

func (c *counters) findLine(k lineKey) lineCells {
	module, second := uint16(k.module), int64(k.slot)*protocol.SlotSeconds
	return lineCells{
		quota: c.rowOf(counterKey{item: k.item}),
		total: c.rowOf(counterKey{project: k.project, item: k.item, module: module}),
		slot:  c.series(k.project, k.item, module, Uses, Slot, k.slot),
		hour:  c.series(k.project, k.item, module, Uses, Hour, Hour.At(second)),
		day:   c.series(k.project, k.item, module, Uses, Day, Day.At(second)),
	}
}

// open sets the pointers, and marks their pages as changed by the current journal entry. Once for
// each entry is enough: checkpoints copy pages only between entries.
func (l *lineCells) open(c *counters) {
	if l.entry == c.index {
		return
	}
	l.entry = c.index
	l.quotas, l.totals = c.valuesAt(l.quota), c.valuesAt(l.total)
	l.inSlot, l.inHour, l.inDay = &c.valuesAt(l.slot.row)[l.slot.at], &c.valuesAt(l.hour.row)[l.hour.at], &c.valuesAt(l.day.row)[l.day.at]
}

// valuesAt are the values of a row, to be changed; those of noRow are dropped.
func (c *counters) valuesAt(row uint32) *[counterValues]uint64 {
	if row == noRow {
		return &c.dropped
	}
	return &c.editCounter(row).values
}

// add counts n uses for the line.
func (l *lineCells) add(n uint64) {
	l.totals[valueUses] += n
	l.totals[valueReports]++
	*l.inSlot += n
	*l.inHour += n
	*l.inDay += n
}
