package engine

// A sum over thousands of keys goes through the rows of its time instead of looking up each key's rows.

// lookupCost is how many rows are passed over in the time of one lookup, which misses the processor's caches.
const lookupCost = 20

// seriesScan is the state of a [SeriesQuery] that goes through rows.
type seriesScan struct {
	buckets []agedBucket // with the rows that are left
}

// planScan returns nil if lookups are cheaper, or if rows of the query's time may be missing from their lists.
func (q *SeriesQuery) planScan(c *Core, keys int) *seriesScan {
	first, last := q.first/counterValues, q.last/counterValues
	buckets, exact := c.counters.keys.aged[tierOf(q.measure, q.grain)].between(first, last)
	rows := 0
	for _, b := range buckets {
		rows += len(b.rows)
	}
	if !exact || rows > lookupCost*keys*int(last-first+1) {
		return nil
	}
	return &seriesScan{buckets}
}

func (s *seriesScan) step(c *Core, q *SeriesQuery) (done bool) {
	if len(s.buckets) == 0 {
		return true
	}
	b := &s.buckets[0]
	want, _ := seriesKey(0, 0, 0, q.measure, q.grain, b.number*counterValues)
	n := min(len(b.rows), 2*seriesStep)
	for _, row := range b.rows[:n] {
		if r := c.counter(row); r.key.span == want.span && r.key.bucket == want.bucket && q.covers(r.key) {
			q.addRow(r)
		}
	}
	b.rows = b.rows[n:]
	if len(b.rows) == 0 {
		s.buckets = s.buckets[1:]
	}
	return false
}

func (q *SeriesQuery) covers(k counterKey) bool {
	return q.scope.Includes(k.project, k.item) &&
		(q.measure == Denials || q.measure == Tokens || k.project != 0 && k.item != 0) && (q.Items == nil || q.Items(k.item))
}

func (q *SeriesQuery) addRow(r *counterRow) {
	values := q.line(r.key.module)
	for i, n := range r.values {
		if at := r.key.bucket*counterValues + uint32(i); at >= q.first && at <= q.last {
			values[at-q.first] += n
			q.addToItem(r.key.item, n)
		}
	}
}

// survey counts the keys of a wide scope and makes their lines, in steps. Then it chooses how to read.
func (q *SeriesQuery) survey(c *Core, totals []uint32) {
	for end := min(q.key+seriesStep, len(totals)); q.key < end; q.key++ {
		if k := c.counter(totals[q.key]).key; c.counters.counts(k, q.measure) && q.covers(k) {
			q.line(k.module)
			q.keys++
		}
	}
	if q.key >= len(totals) {
		q.key, q.planned, q.scan = 0, true, q.planScan(c, q.keys)
	}
}
