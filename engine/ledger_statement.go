package engine

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"muster/engine/catalog"
	"muster/license"
	"muster/license/ledger"
)

// StatementQuery makes a usage statement in steps, so that decisions go on between them
// [LEDG-2]. One step closes a minute with the totals of all items, and sets Made: they and the sums of
// the projects describe that moment. The days are read in later steps and may have grown since.
//
// Of the items of other vendors it has hashes only. If there are several vendors, Vendor has to
// say whose items it is for.
type StatementQuery struct {
	Vendor  string
	Preview bool // later statements do not list this one
	ledger.Statement

	catalog *catalog.Catalog
	items   []*statedItem // by ordinal
	hashes  []ledger.Hash // of items, by ordinal
	size    int           // of all items
	next    int           // in items
	passes  int           // over items that took more than one step
	tree    ledger.Tree
	proven  int    // of Earlier
	first   uint32 // of the days
}

// statedItem is what was read of an item.
type statedItem struct {
	of         *catalog.Item
	version    uint32 // see ledgerState.versions
	period     license.QuotaPeriod
	size       int // room for its days in the statement, in uses
	totals     ledger.ItemTotals
	periodUsed uint64

	// Of the vendor's own items.
	own    bool
	rows   []uint32 // of the totals whose days are not read yet
	counts []uint64 // the uses in these rows
	uses   []*statedUse
	dated  []*SeriesQuery // the days of the uses that were not reported, or were rejected
	unread []*SeriesQuery // of dated
}

type statedUse struct {
	key counterKey
	ledger.Use
}

const (
	// datedSize is how many uses take as much room in a statement as the days of one total.
	datedSize = 3
	// statementStep is how many rows a step reads, and itemRows is what the totals of an item count as.
	statementStep, itemRows = 2048, 8
)

// Step goes on and says whether all is read. It runs in the decider; the caller has the
// statement signed then. An error means that the ledger is damaged.
func (q *StatementQuery) Step(c *Core) (done bool, err error) {
	switch {
	case q.Minutes == 0:
		return false, q.begin(c)
	case q.Root == (ledger.Hash{}) || q.proven < len(q.Earlier):
		return false, q.prove()
	}
	for budget := statementStep; q.next < len(q.items); q.next++ {
		if i := q.items[q.next]; i != nil && !q.readDays(c, i, &budget) {
			return false, nil
		}
	}
	q.findGaps(c.History())
	return true, nil
}

// Ever returns the totals of an item's whole life, as a statement has them.
func (c *Core) Ever(item uint32) ledger.Totals { return c.ledgerTotals(item).Totals }

// begin reads totals, and closes the minute as soon as all of them are current.
func (q *StatementQuery) begin(c *Core) error {
	c.seeEdits()
	if q.catalog == nil {
		if err := q.Choose(c.catalog); err != nil {
			return err
		}
	}
	c.MustLead()
	q.catalog = c.catalog
	if q.readTotals(c) {
		q.closeMinute(c)
	}
	return nil
}

// Vendors are those whose license files a server has, by name.
func Vendors(cat *catalog.Catalog) []string {
	names := map[string]bool{}
	for l := range catalog.All(cat.Licenses) {
		names[l.File.Vendor] = true
	}
	delete(names, "")
	return slices.Sorted(maps.Keys(names))
}

// Choose finds whom the statement is for. It reads all licenses, so call it outside the decider; else the first step
// does.
func (q *StatementQuery) Choose(cat *catalog.Catalog) error {
	vendors := Vendors(cat)
	switch {
	case len(vendors) == 0:
		return catalog.Refuse(catalog.ErrConflict, "", "there is nothing to state: import a license file first")
	case q.Vendor == "" && len(vendors) == 1:
		q.Vendor = vendors[0]
	case !slices.Contains(vendors, q.Vendor):
		return catalog.Refuse(catalog.ErrInvalid, "vendor", "say for which vendor the statement is: %q", vendors)
	}
	q.catalog = cat
	return nil
}

// readTotals reads the items that have changed since they were read. It returns true after a pass over all items
// within one step. Each further pass may read twice as much in a step, so it ends on the busiest server too.
func (q *StatementQuery) readTotals(c *Core) (current bool) {
	for _, st := range c.shares.touched {
		c.ledger.noteChange(st.ordinal)
	}
	q.items = append(q.items, make([]*statedItem, len(q.catalog.Items)-len(q.items))...)
	q.hashes = append(q.hashes, make([]ledger.Hash, len(q.items)-len(q.hashes))...)
	current = q.next == 0
	for budget := statementStep << q.passes; q.next < len(q.items); q.next++ {
		item := q.catalog.Items[q.next]
		if item == nil || q.items[q.next].isCurrent(c, item, uint32(q.next)) {
			continue
		}
		if budget <= 0 {
			return false
		}
		q.keep(q.readItem(c, item))
		budget -= itemRows + len(q.items[q.next].rows)
	}
	q.next = 0
	q.passes++
	return current
}

func (q *StatementQuery) keep(i *statedItem) {
	ordinal := i.of.Ordinal
	if before := q.items[ordinal]; before != nil {
		q.size -= before.size
	}
	q.items[ordinal], q.hashes[ordinal], q.size = i, i.totals.Hash(), q.size+i.size
}

func (i *statedItem) isCurrent(c *Core, item *catalog.Item, ordinal uint32) bool {
	return i != nil && i.of == item && i.version == c.ledger.versions[ordinal] &&
		(i.period.To == 0 || i.period.From <= c.now && c.now < i.period.To || i.period == item.PeriodAt(c.now))
}

func (q *StatementQuery) readItem(c *Core, item *catalog.Item) *statedItem {
	i := &statedItem{
		of: item, version: c.ledger.versions[item.Ordinal], own: item.License.File.Vendor == q.Vendor,
		totals: c.ledgerTotals(item.Ordinal),
		period: item.PeriodAt(c.now), periodUsed: c.shares.itemState(item.Ordinal).inPeriod.Used(),
	}
	if !i.own {
		return i
	}
	i.rows = c.counters.keys.totals[Scope{Item: item.Ordinal}]
	i.counts = make([]uint64, len(i.rows))
	for n, row := range i.rows {
		r := c.counter(row)
		if c.counters.counts(r.key, Uses) && r.values[valueUses] > 0 {
			i.counts[n] = r.values[valueUses]
			i.size++
		}
		if i.hasPeak(r.key) || c.counters.counts(r.key, Tokens) {
			i.size++
		}
	}
	i.addDated(NotReported, i.totals.NotReported)
	i.addDated(Rejected, i.totals.Withdrawn)
	return i
}

func (i *statedItem) hasPeak(k counterKey) bool {
	way := i.of.ChargeWay
	return k.span == spanTotal && k.module == 0 && (way.Period() > 0 || way.Leased())
}

func (i *statedItem) addDated(m Measure, total uint64) {
	if total > 0 {
		i.dated = append(i.dated, NewSeriesQuery(Scope{Item: i.of.Ordinal}, m, Day, 0, 0))
		i.unread, i.size = i.dated, i.size+datedSize
	}
}

// closeMinute puts the totals into the ledger. The days go back as far as the size of a statement permits.
func (q *StatementQuery) closeMinute(c *Core) {
	noItem := func(h ledger.Hash) bool { return h == ledger.Hash{} }
	m := ledger.Minute{Time: c.now, Items: slices.DeleteFunc(q.hashes, noItem)}
	c.putMinute(&m)
	q.Server, q.Made, q.Position, q.Chain = c.config.Server, m.Time, m.Position, m.Chain
	q.Clock, q.Rewinds, q.Restores, q.Copies = m.Clock, m.Rewinds, c.Restores(), c.Copies()
	q.Minutes, q.tree, q.first = c.Minutes(), c.tree(), q.firstOf(ledger.DaysFor(q.size))
	made := c.madeStatements()
	q.Earlier = made.provenTo(q.Vendor)
	if !q.Preview {
		made.add(c, q.Vendor, ledger.Earlier{Made: q.Made, Minutes: q.Minutes})
	}
}

// firstOf is the first of so many days that end with the day of the statement.
func (q *StatementQuery) firstOf(days int64) uint32 {
	return uint32(max(0, int64(Day.At(q.Made))-days+1))
}

// prove makes the next proof, from the tree as it was when the statement closed its minute:
// that the minute is the newest one, and that the tree goes on from that of each statement
// before.
func (q *StatementQuery) prove() (err error) {
	if !q.tree.Prepare() {
		return nil
	}
	if q.Root == (ledger.Hash{}) {
		if q.Root, err = q.tree.Root(); err == nil {
			q.Proof, err = q.tree.ProveMinute(q.tree.Size - 1)
		}
		return err
	}
	e := &q.Earlier[q.proven]
	e.Proof, err = q.tree.ProveSince(e.Minutes)
	q.proven++
	return err
}

// readDays reads on until the budget of rows is spent, and says whether the item is complete.
func (q *StatementQuery) readDays(c *Core, i *statedItem, budget *int) (done bool) {
	last := Day.At(q.Made)
	read := func(k counterKey, m Measure, total uint64) {
		u := ledger.Use{Peak: m.IsPeak(), Total: total, First: int64(q.first)}
		u.Days = make([]uint64, last-q.first+1)
		days := SeriesQuery{measure: m, grain: Day, first: q.first}
		*budget -= 1 + days.add(c, u.Days, k.project, k.item, k.module, ledger.DaysMax)
		i.uses = append(i.uses, &statedUse{k, u})
	}
	for ; len(i.rows) > 0 && *budget > 0; i.rows, i.counts = i.rows[1:], i.counts[1:] {
		k := c.counter(i.rows[0]).key
		*budget--
		if i.counts[0] > 0 {
			read(k, Uses, i.counts[0])
		}
		if i.hasPeak(k) {
			read(k, Concurrency, 0)
		}
		if c.counters.counts(k, Tokens) {
			read(k, Tokens, 0)
		}
	}
	for ; len(i.unread) > 0 && *budget > 0; *budget -= seriesStep {
		i.unread[0].first, i.unread[0].last = q.first, last
		if i.unread[0].Step(c) {
			i.unread = i.unread[1:]
		}
	}
	return len(i.rows)+len(i.unread) == 0
}

// findGaps names the days that the statement has no room for, and those that the server does not know [SOLD-5].
func (q *StatementQuery) findGaps(h History) {
	for day := q.firstOf(ledger.DaysMax); day <= Day.At(q.Made); day++ {
		if day < q.first || !h.Known(Uses, Day, day) || !h.Known(Concurrency, Day, day) {
			q.NotKnown.Add(int64(day))
		}
	}
}

// Sign writes the statement as text, see [ledger.Statement.Sign]. Call it after the last step, outside the decider.
func (q *StatementQuery) Sign(sign func(message []byte) []byte) []byte {
	q.Items = make([]ledger.Item, 0, len(q.items))
	for i := range catalog.All(q.items) {
		q.Items = append(q.Items, i.item(q.catalog))
	}
	return q.Statement.Sign(sign)
}

func (i *statedItem) item(cat *catalog.Catalog) ledger.Item {
	if !i.own {
		return ledger.Item{Hidden: i.totals.Hash()}
	}
	item := ledger.Item{
		ItemTotals: i.totals, Name: i.of.Name(), ChargeWay: i.of.ChargeWay, Quota: i.of.Quota,
		Every: i.of.Every, Period: i.period.From, PeriodEnd: i.period.To, PeriodUsed: i.periodUsed,
		NotReportedDays: i.daysOf(NotReported), WithdrawnDays: i.daysOf(Rejected),
	}
	slices.SortStableFunc(i.uses, func(a, b *statedUse) int {
		return cmp.Or(cmp.Compare(a.key.project, b.key.project), cmp.Compare(a.key.module, b.key.module))
	})
	for _, u := range i.uses {
		item.Uses = append(item.Uses, u.named(cat))
	}
	return item
}

func (i *statedItem) daysOf(m Measure) (days []ledger.DayCount) {
	for _, d := range i.dated {
		for at, n := range d.line(0) {
			if n != 0 && d.measure == m {
				days = append(days, ledger.DayCount{Day: int64(d.first) + int64(at), Count: n})
			}
		}
	}
	return days
}

func (s *statedUse) named(cat *catalog.Catalog) ledger.Use {
	u := s.Use
	u.Project, u.Module = "-", cat.Modules[s.key.module]
	if p := cat.ProjectAt(s.key.project); p != nil {
		u.Project = p.ID
	} else if s.key.project != 0 {
		u.Project = "#" + strconv.Itoa(int(s.key.project))
	}
	if u.Peak {
		u.Total = slices.Max(u.Days)
	}
	return u
}
