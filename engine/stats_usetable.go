package engine

import (
	"hash/maphash"
	"slices"
	"time"

	"muster/engine/table"
	"muster/internal/calendar"
)

// The table of use by device [STAT-6]. No decision about a request reads it. Each page belongs to one day or month, so
// reports change few pages, and an expired period is reused page by page.

// UsePeriod is a day or a month of UTC. The zero value is long expired.
type UsePeriod uint32

const monthly UsePeriod = 1 << 31

// UseDays and UseMonths are how many periods are kept before the current one.
const UseDays, UseMonths = 35, 13

// DayPeriod is the period of a day since 1970.
func DayPeriod(day uint32) UsePeriod { return UsePeriod(day) }

// MonthPeriod is the month that contains a day since 1970.
func MonthPeriod(day uint32) UsePeriod { return monthly | UsePeriod(monthOf(day)) }

// monthOf counts the months from January 1970 to a day.
func monthOf(day uint32) uint32 {
	year, month, _ := time.Unix(int64(day)*calendar.DaySeconds, 0).UTC().Date()
	return uint32((year-1970)*12 + int(month) - 1)
}

// IsMonth reports whether the period is a month.
func (p UsePeriod) IsMonth() bool { return p&monthly != 0 }

// Start is the period's first unix second. The period ends at the start of p+1.
func (p UsePeriod) Start() int64 {
	if p.IsMonth() {
		return time.Date(1970, time.Month(p&^monthly)+1, 1, 0, 0, 0, 0, time.UTC).Unix()
	}
	return int64(p) * calendar.DaySeconds
}

func (p UsePeriod) expired(today uint32) bool {
	if p.IsMonth() {
		return p+UseMonths < MonthPeriod(today)
	}
	return p+UseDays < DayPeriod(today)
}

// useGroup separates the rows of a period, so that a flood of refused devices takes no room from served ones.
type useGroup uint8

// The groups, frozen.
const (
	servedGroup  useGroup = iota
	refusedGroup          // devices that had never been served when they got their row
	useGroups
)

// usePageOwner is the tag of a page.
type usePageOwner struct {
	period UsePeriod
	group  useGroup
}

func (o usePageOwner) tag() (t table.Tag) {
	le.PutUint32(t[:], uint32(o.period))
	t[4] = byte(o.group)
	return t
}

// periodRows is the derived index of one period.
type periodRows struct {
	period UsePeriod
	pages  []uint32
	groups [useGroups]struct {
		rows uint32
		open uint32 // the page with free rows, while rows is no multiple of a page
	}

	// cells is an open-addressed set of row + 1. It stores no keys, and so takes a quarter of a map's memory. Cells
	// of reused rows stay until the period is gone.
	cells []uint32
	taken int
}

// useIndex finds the rows of the table.
type useIndex struct {
	*state
	limits  [useGroups]uint32 // rows per period
	seed    maphash.Seed
	periods map[UsePeriod]*periodRows
	recent  [2]*periodRows // the day that was looked up last, and its month

	// lastRows caches the day's and the month's row by stream. An entry may be outdated, or another stream's.
	lastRows [lastRowsMax][2]uint32
}

const lastRowsMax = 1 << 16 // above UseRowsMax, so that few streams share an entry

func (s *state) useRow(n uint32) *useRow  { return (*useRow)(s.useTable.At(n)) }
func (s *state) editUse(n uint32) *useRow { return (*useRow)(s.useTable.Edit(n, s.index)) }

func (x *useIndex) owner(page uint32) usePageOwner {
	t := x.useTable.Page(page).Tag()
	return usePageOwner{UsePeriod(le.Uint32(t[:])), useGroup(t[4]) % useGroups}
}

func (x *useIndex) indexAll() {
	x.seed, x.periods, x.recent = maphash.MakeSeed(), map[UsePeriod]*periodRows{}, [2]*periodRows{}
	for page := range uint32(x.useTable.Pages()) {
		x.addPage(page)
		for n := range x.rowsIn(page) {
			x.addRow(page*table.RowsPerPage + n)
		}
	}
}

func (x *useIndex) of(period UsePeriod) *periodRows {
	p := x.periods[period]
	if p == nil {
		p = &periodRows{period: period, cells: make([]uint32, 8)}
		x.periods[period] = p
	}
	return p
}

// dayAndMonth are the two periods that contain a day.
func (x *useIndex) dayAndMonth(day uint32) [2]*periodRows {
	if x.recent[0] == nil || x.recent[0].period != DayPeriod(day) {
		x.recent = [2]*periodRows{x.of(DayPeriod(day)), x.of(MonthPeriod(day))}
	}
	return x.recent
}

func (x *useIndex) addPage(page uint32) {
	o := x.owner(page)
	p := x.of(o.period)
	p.pages = append(p.pages, page)
	if x.rowsIn(page) < table.RowsPerPage {
		p.groups[o.group].open = page
	}
}

// rowsIn counts the used rows of a page. They come first.
func (x *useIndex) rowsIn(page uint32) (n uint32) {
	for n < table.RowsPerPage && x.useRow(page*table.RowsPerPage+n).project != 0 {
		n++
	}
	return n
}

func (x *useIndex) removePage(page uint32) {
	o := x.owner(page)
	p := x.of(o.period)
	p.pages = slices.DeleteFunc(p.pages, func(n uint32) bool { return n == page })
	p.groups[o.group].rows -= x.rowsIn(page)
	if len(p.pages) == 0 {
		delete(x.periods, p.period)
		x.recent = [2]*periodRows{}
	}
}

func (x *useIndex) addRow(row uint32) {
	o := x.owner(row / table.RowsPerPage)
	p := x.of(o.period)
	p.groups[o.group].rows++
	p.taken++
	if 2*p.taken > len(p.cells) {
		x.grow(p)
	}
	x.insert(p, row)
}

func (x *useIndex) grow(p *periodRows) {
	former := p.cells
	p.cells = make([]uint32, 2*len(former))
	for _, cell := range former {
		if cell != 0 {
			x.insert(p, cell-1)
		}
	}
}

func (x *useIndex) hash(k *useKey) uint64 { return maphash.Comparable(x.seed, *k) }

func (x *useIndex) insert(p *periodRows, row uint32) {
	mask := uint64(len(p.cells) - 1)
	at := x.hash(&x.useRow(row).useKey) & mask
	for p.cells[at] != 0 {
		at = (at + 1) & mask
	}
	p.cells[at] = row + 1
}

// find returns the row of a key in a period, or noRow.
func (x *useIndex) find(p *periodRows, k *useKey, hash uint64) uint32 {
	mask := uint64(len(p.cells) - 1)
	for at := hash & mask; p.cells[at] != 0; at = (at + 1) & mask {
		if row := p.cells[at] - 1; x.isRowOf(row, p, k) {
			return row
		}
	}
	return noRow
}

func (x *useIndex) isRowOf(row uint32, p *periodRows, k *useKey) bool {
	return row < x.useTable.Rows() && x.useRow(row).useKey == *k && x.owner(row/table.RowsPerPage).period == p.period
}

// oldestExpired is the period whose pages are reused next, nil if there is none.
func (x *useIndex) oldestExpired() (oldest *periodRows) {
	for _, p := range x.periods {
		if len(p.pages) > 0 && p.period.expired(x.day()) && (oldest == nil || p.period < oldest.period) {
			oldest = p
		}
	}
	return oldest
}

func (x *useIndex) rowsOf(period UsePeriod, group useGroup) uint32 {
	if p := x.periods[period]; p != nil {
		return p.groups[group].rows
	}
	return 0
}

func (x *useIndex) isFull(p UsePeriod) bool { return x.rowsOf(p, servedGroup) >= x.limits[servedGroup] }

// limit is the fuller group of this month's rows.
func (x *useIndex) limit() Limit {
	of := func(g useGroup) Limit {
		return Limit{"device_use", uint64(x.rowsOf(MonthPeriod(x.day()), g)), uint64(x.limits[g])}
	}
	served, refused := of(servedGroup), of(refusedGroup)
	if refused.Used*served.Max > served.Used*refused.Max {
		return refused
	}
	return served
}
