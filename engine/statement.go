package engine

import (
	"cmp"
	"slices"
	"strconv"

	"muster/engine/catalog"
	"muster/license"
	"muster/license/ledger"
)

// StatementQuery makes a usage statement in steps, so that decisions go on between them
// [LEDG-2]. The first step closes a minute with the totals of all items: they and the sums of
// the projects describe that moment. The days are read in later steps and may have grown since.
//
// Of the items of other vendors it has hashes only. If there are several vendors, Vendor has to
// say whose items it is for.
type StatementQuery struct {
	Vendor  string
	Preview bool // later statements do not list this one
	ledger.Statement

	begun  bool
	proven int // of Earlier
	uses   []*useQuery
	next   int
	dated  []datedQuery // that are not read yet
}

// datedQuery reads the days of the uses that were not reported, or were rejected.
type datedQuery struct {
	*SeriesQuery
	days *[]ledger.DayCount
}

// datedSize is how many uses take as much room in a statement as the days of one datedQuery.
const datedSize = 3

// useQuery reads the days of one use.
type useQuery struct {
	use           *ledger.Use
	project, item uint32
	module        uint16
	days          SeriesQuery
}

// Step goes on and says whether all is read. It runs in the decider; the caller has the
// statement signed then. An error means that the ledger is damaged.
func (q *StatementQuery) Step(c *Core) (done bool, err error) {
	switch {
	case !q.begun:
		q.begun = true
		return false, q.begin(c)
	case q.Root == (ledger.Hash{}) || q.proven < len(q.Earlier):
		return false, q.prove(c)
	case len(q.dated) > 0:
		q.readDated(c)
		return false, nil
	}
	for budget := seriesStep; budget > 0 && q.next < len(q.uses); {
		u := q.uses[q.next]
		if u.use.Days == nil {
			u.use.Days = make([]uint64, q.Made/86400-u.use.First+1)
		}
		budget -= u.days.add(c, u.use.Days, u.project, u.item, u.module, budget)
		if u.days.at == 0 {
			u.close()
			q.next++
		}
	}
	return q.next == len(q.uses), nil
}

func (q *StatementQuery) readDated(c *Core) {
	d := q.dated[0]
	if !d.Step(c) {
		return
	}
	for i, n := range d.line(0) {
		if n != 0 {
			*d.days = append(*d.days, ledger.DayCount{Day: int64(d.first) + int64(i), Count: n})
		}
	}
	q.dated = q.dated[1:]
}

// Ever returns the totals of an item's whole life, as a statement has them.
func (c *Core) Ever(item uint32) ledger.Totals { return c.ledgerTotals(item).Totals }

// close gives a peak its total.
func (u *useQuery) close() {
	if u.use.Peak {
		u.use.Total = slices.Max(u.use.Days)
	}
}

func (q *StatementQuery) begin(c *Core) error {
	c.seeEdits()
	s := &q.Statement
	m := ledger.Minute{Time: c.now}
	if err := q.choose(c.Edit.Current()); err != nil {
		return err
	}
	for _, item := range c.Edit.Current().Items {
		if item == nil {
			continue
		}
		totals := c.ledgerTotals(item.Ordinal)
		m.Items = append(m.Items, totals.Hash())
		if item.License.File.Vendor == q.Vendor {
			s.Items = append(s.Items, ledger.Item{
				ItemTotals: totals, Name: item.Name(), ChargeWay: item.ChargeWay, Quota: item.Quota,
				Every: item.Every, Period: item.PeriodAt(c.now).From, PeriodEnd: item.PeriodAt(c.now).To,
				PeriodUsed: c.shares.itemState(item.Ordinal).inPeriod.Used(),
			})
		} else {
			s.Items = append(s.Items, ledger.Item{Hidden: totals.Hash()})
		}
	}
	c.putMinute(&m)
	s.Server, s.Made, s.Position, s.Chain, s.Clock, s.Rewinds = c.config.Server, m.Time, m.Position, m.Chain, m.Clock, m.Rewinds
	s.Minutes, s.Earlier, s.Restores, s.Copies = c.Minutes(), c.Statements(), c.Restores(), c.Copies()
	if !q.Preview {
		all := append(slices.Clip(s.Earlier), ledger.Earlier{Made: s.Made, Minutes: s.Minutes})
		c.putLedger(ledgerStatements, all[max(0, len(all)-ledger.EarlierMax):])
	}
	q.findUses(c)
	q.findDated(c)
	q.setFirstDay(c)
	return nil
}

// Vendors are those whose license files a server has, by name.
func Vendors(cat *catalog.Catalog) (names []string) {
	for _, l := range cat.Licenses {
		if l != nil && l.File.Vendor != "" {
			names = append(names, l.File.Vendor)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// choose finds whom the statement is for.
func (q *StatementQuery) choose(cat *catalog.Catalog) error {
	vendors := Vendors(cat)
	switch {
	case len(vendors) == 0:
		return catalog.Refuse(catalog.ErrConflict, "", "there is nothing to state: import a license file first")
	case q.Vendor == "" && len(vendors) == 1:
		q.Vendor = vendors[0]
	case !slices.Contains(vendors, q.Vendor):
		return catalog.Refuse(catalog.ErrInvalid, "vendor", "say for which vendor the statement is: %q", vendors)
	}
	return nil
}

// findUses finds what the items were used for.
func (q *StatementQuery) findUses(c *Core) {
	items := make(map[uint32]*ledger.Item, len(q.Items))
	for item := range q.Own() {
		items[item.Item] = item
	}
	keys := []counterKey{}
	for _, total := range c.counters.keys.totals[Scope{}] {
		k := c.counter(total).key
		if k.span == spanTotal && items[k.item] != nil {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, func(a, b counterKey) int {
		return cmp.Or(cmp.Compare(a.item, b.item), cmp.Compare(a.project, b.project), cmp.Compare(a.module, b.module))
	})
	put := func(k counterKey, u ledger.Use, m Measure) {
		u.Project = "-"
		if p := c.Edit.Current().ProjectAt(k.project); p != nil {
			u.Project = p.ID
		} else if k.project != 0 {
			u.Project = "#" + strconv.Itoa(int(k.project))
		}
		if k.module != 0 {
			u.Module = c.Edit.Current().Modules[k.module]
		}
		item := items[k.item]
		item.Uses = append(item.Uses, u)
		q.uses = append(q.uses, &useQuery{project: k.project, item: k.item, module: k.module, days: SeriesQuery{measure: m, grain: Day}})
	}
	for _, k := range keys {
		if used := c.counters.value(k, valueUses); k.project != 0 && used > 0 {
			put(k, ledger.Use{Total: used}, Uses)
		}
		if way := items[k.item].ChargeWay; k.module == 0 && (way.Period() > 0 || way == license.Server || way.BySlot()) {
			put(k, ledger.Use{Peak: true}, Concurrency)
		}
	}
}

// findDated finds the items with uses that were not reported, or were rejected.
func (q *StatementQuery) findDated(c *Core) {
	add := func(item *ledger.Item, m Measure, days *[]ledger.DayCount) {
		q.dated = append(q.dated, datedQuery{NewSeriesQuery(Scope{Item: item.Item}, m, Day, 0, c.day()), days})
	}
	for item := range q.Own() {
		if item.NotReported > 0 {
			add(item, NotReported, &item.NotReportedDays)
		}
		if item.Withdrawn > 0 {
			add(item, Rejected, &item.WithdrawnDays)
		}
	}
}

// setFirstDay lets all queries go back as far as the size of a statement permits.
func (q *StatementQuery) setFirstDay(c *Core) {
	first := max(0, int64(Day.At(c.now))-ledger.DaysFor(len(q.uses)+datedSize*len(q.dated))+1)
	for _, d := range q.dated {
		d.first = uint32(first)
	}
	n := 0
	for item := range q.Own() { // where they stand now that no list grows any more
		for i := range item.Uses {
			u := q.uses[n]
			u.use, u.days.first, item.Uses[i].First = &item.Uses[i], uint32(first), first
			n++
		}
	}
}

// prove makes the next proof, from the tree as it was when the statement closed its minute:
// that the minute is the newest one, and that the tree goes on from that of each statement
// before.
func (q *StatementQuery) prove(c *Core) (err error) {
	s, tree := &q.Statement, c.tree()
	tree.Size = s.Minutes
	if s.Root == (ledger.Hash{}) {
		if s.Root, err = tree.Root(); err == nil {
			s.Proof, err = tree.ProveMinute(tree.Size - 1)
		}
		return err
	}
	e := &s.Earlier[q.proven]
	e.Proof, err = tree.ProveSince(e.Minutes)
	q.proven++
	return err
}
