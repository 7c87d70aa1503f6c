package engine

import (
	"cmp"
	"encoding/json"
	"slices"
	"sort"
	"time"

	"muster/engine/catalog"
	"muster/license/ledger"
)

// ledgerState is the server's ledger: the minutes that are closed, and what will go into the
// next one. A minute is closed by the first batch after it, so it takes no clock of its
// own, and what a quiet server did last is closed by its next tick.
type ledgerState struct {
	*state
	used   []*itemState // of which something was counted since the last minute
	toldIn uint32       // minute in which told was made
	told   []byte       // message to devices about the newest minute; nil: not made yet
	buffer []byte

	// A minute with many items is closed over several batches.
	closing  ledger.Minute
	unhashed []uint32 // ordinals of its remaining items
	// versions count the changes of each item, by ordinal. A statement finds by them what it has to read again.
	versions []uint32
}

// forget begins the next minute.
func (l *ledgerState) forget() {
	l.closing.Items, l.unhashed = l.closing.Items[:0], l.unhashed[:0]
	for _, st := range l.used {
		st.used = false
	}
	l.used, l.told = l.used[:0], nil
}

func (l *ledgerState) noteChange(item uint32) {
	for uint32(len(l.versions)) <= item {
		l.versions = append(l.versions, 0)
	}
	l.versions[item]++
}

// noteUse notes an item of which more was counted than readers were shown before.
func (c *Core) noteUse(st *itemState) {
	c.ledger.noteChange(st.ordinal)
	u := st.usage
	counted := u.AllUses.Load() + u.Authorizations.Load() + u.Reports.Load() + u.Overuse.Load() + st.disputed
	if counted == st.counted && !st.settled {
		return
	}
	st.counted, st.settled = counted, false
	if !st.used {
		st.used = true
		c.ledger.used = append(c.ledger.used, st)
	}
}

// Each block of minutes is followed by a row with its hash.
func rowOfMinute(n int64) uint32 { return uint32(n + n/ledger.BlockMinutes) }
func rowOfBlock(n int64) uint32 {
	return uint32(n*(ledger.BlockMinutes+1) + ledger.BlockMinutes)
}

// Minutes is how many minutes the ledger has.
func (s *state) Minutes() int64 {
	return int64(s.minuteTable.Rows() - s.minuteTable.Rows()/(ledger.BlockMinutes+1))
}

func (s *state) minute(n int64) *minuteRow { return (*minuteRow)(s.minuteTable.At(rowOfMinute(n))) }

// tree reads the ledger's tree.
func (s *state) tree() ledger.Tree {
	return ledger.Tree{
		Size:   s.Minutes(),
		Minute: func(n int64) ledger.Hash { return s.minute(n).hash },
		Block:  func(n int64) ledger.Hash { return (*minuteRow)(s.minuteTable.At(rowOfBlock(n))).hash },
	}
}

// closeMinute closes the minute of the entry before, if it is over and something was
// counted in it [LEDG-1].
func (c *Core) closeMinute() {
	l, last := &c.ledger, (*metaRow)(c.metaTable.At(0)).time/1e9
	if len(l.used) > 0 && last/60 != c.now/60 && len(l.unhashed) == 0 {
		l.beginClosing(last)
	}
	if len(l.unhashed) > 0 {
		c.hashItems(min(len(l.unhashed), minuteStep))
	}
}

// minuteStep is how many items of a minute a batch hashes.
const minuteStep = 512

// beginClosing moves the items of which something was counted into the minute that ends at a unix second.
func (l *ledgerState) beginClosing(second int64) {
	for _, st := range l.used {
		st.used = false
		l.unhashed = append(l.unhashed, st.ordinal)
	}
	l.used, l.closing.Time = l.used[:0], second
	l.closing.Items = slices.Grow(l.closing.Items, len(l.unhashed))
}

// hashItems adds the totals of n more items to the closing minute. After the last one it adds the minute to the ledger.
func (c *Core) hashItems(n int) {
	l := &c.ledger
	for _, item := range l.unhashed[:n] {
		totals := c.ledgerTotals(item)
		l.closing.Items = append(l.closing.Items, totals.Hash())
	}
	l.unhashed = slices.Delete(l.unhashed, 0, n)
	if len(l.unhashed) == 0 {
		next := l.used // counted meanwhile
		l.used = nil
		c.putMinute(&l.closing)
		l.used = next
	}
}

// putMinute adds a minute to the ledger.
func (c *Core) putMinute(m *ledger.Minute) {
	c.MustLead()
	m.Position, m.Chain, m.Rewinds = c.index, (*metaRow)(c.metaTable.At(0)).chain, c.Rewinds()
	steps := c.ClockSteps()
	m.Clock = ledger.ClockSteps{Count: uint64(steps.Count), Seconds: uint64(steps.Back / time.Second)}
	n := c.Minutes()
	e := minuteEffect{number: uint32(n), time: m.Time}
	e.hash, c.ledger.buffer = m.Hash(c.ledger.buffer)
	if e.endsBlock() {
		tree := c.tree()
		read := tree.Minute
		tree.Minute = func(i int64) ledger.Hash {
			if i == n {
				return e.hash
			}
			return read(i)
		}
		e.block = tree.BlockHash(n / ledger.BlockMinutes)
	}
	c.body = e.append(c.body)
	e.apply(c)
}

func (c *Core) ledgerTotals(item uint32) ledger.ItemTotals {
	v, d, credit := c.counters.valuesOf(counterKey{item: item}), c.counters.valuesOf(disputedKey(0, item)), c.counters.valuesOf(creditKey(0, item))
	return ledger.ItemTotals{Item: item, Totals: ledger.Totals{
		Uses: v[valueUses], Authorizations: v[valueAuthorizations], Reports: v[valueReports],
		Overuse: v[valueOveruse], Undated: v[valueUndated], Devices: v[valueDevices],
		Disputed: d[disputedOpen], Accepted: d[disputedAccepted], Rejected: d[disputedRejected],
		SetAside: credit[creditSetAside], NotReported: credit[creditNotReported], Unlimited: credit[creditUnlimited], Withdrawn: credit[creditWithdrawn],
	}}
}

// Each grant carries the position of the newest minute, and the device returns it at its next
// check-in [LEDG-3]: the number of minutes, when the newest was closed, the first 8 bytes of
// its hash, and a MAC that protects it from forgery. An epoch may follow, or a start.
const positionBytes = 4 + 4 + 8 + 8

// position is the position that grants carry; empty before the first minute of the first epoch.
// Its bytes are not changed afterwards, because answers refer to them.
func (c *Core) position() []byte {
	if minute := c.second / 60; minute != c.ledger.toldIn && len(c.starts) > 0 { // it says the time, too
		c.ledger.toldIn, c.ledger.told = minute, nil
	}
	if n := c.Minutes(); c.ledger.told == nil && (n > 0 || c.cluster.epoch.told() || len(c.starts) > 0) {
		b := make([]byte, 0, positionBytes+max(epochBytes, startBytes))
		if n > 0 {
			m := c.minute(n - 1)
			b = append(le.AppendUint32(le.AppendUint32(b, uint32(n)), uint32(m.time)), m.hash[:8]...)
			b = le.AppendUint64(b, c.positionMAC(b))
		}
		c.ledger.told = c.appendStart(c.appendEpoch(b))
	}
	return c.ledger.told
}

// positionMAC is the token of no stream in a generation that no stream has.
func (c *Core) positionMAC(position []byte) uint64 {
	return c.tokens.token((*[16]byte)(position), 0, 2)
}

// checkPosition checks the minute of the ledger that a device remembers. If the ledger lacks it, the
// server was put back to an older copy of its data, and that is recorded.
func (c *Core) checkPosition(told []byte) {
	if told = c.readPosition(told); len(told) != positionBytes {
		return // an older device, or one that never got a position
	}
	size, second := int64(le.Uint32(told)), int64(le.Uint32(told[4:]))
	if size > 0 && size <= c.Minutes() && [8]byte(c.minute(size - 1).hash[:8]) == [8]byte(told[8:16]) {
		return
	}
	if le.Uint64(told[16:]) == c.positionMAC(told[:16]) {
		c.rewound(size, second)
	}
}

// rewound writes down that a device knows of minutes that are missing: of so many, the newest
// closed at a second. Many devices report the same rewind; one that knows more moves its end on.
func (c *Core) rewound(size, second int64) {
	common := int64(sort.Search(int(min(size, c.Minutes())), func(n int) bool { return c.minute(int64(n)).time > second }))
	r := ledger.Rewind{Found: c.now, To: second, Common: common, Minutes: max(1, size-common)}
	if common > 0 {
		r.From = c.minute(common - 1).time
	}
	rewinds := c.Rewinds()
	at := len(rewinds)
	for i, known := range rewinds {
		if known.Common == common || i == rewindsMax-1 {
			at = i
		}
	}
	if at == len(rewinds) {
		rewinds = append(rewinds, r)
	} else if known := &rewinds[at]; known.To < r.To {
		known.To, known.Minutes = r.To, max(known.Minutes, r.Minutes)
	} else {
		return
	}
	c.putLedger(ledgerRewinds, rewinds)
	c.ledger.beginClosing(c.now)
	c.hashItems(len(c.ledger.unhashed))
}

// Its objects, by id.
const (
	ledgerRewinds    = 1
	ledgerStatements = 2
	ledgerRestores   = 3
	ledgerStarts     = 4
	ledgerCopies     = 5
	ledgerByVendor   = 6
)

// rewindsMax bounds the rewinds that are distinguished; the last one then has all others.
const rewindsMax = 1000

// Rewinds are those that devices have reported, the oldest first [LEDG-3].
func (c *Core) Rewinds() (list []ledger.Rewind) {
	c.getLedger(ledgerRewinds, &list)
	return list
}

// Restores are the backups that the operator restored, as far as the server knows.
func (c *Core) Restores() (list []ledger.Restore) {
	c.getLedger(ledgerRestores, &list)
	return list
}

// restoresMax bounds the restores that are kept; the oldest go.
const restoresMax = 100

// NoteRestore notes that a backup was restored. It returns false if that was known.
func (c *Core) NoteRestore(r ledger.Restore) bool {
	list := c.Restores()
	if slices.Contains(list, r) {
		return false
	}
	list = append(list, r)
	c.putLedger(ledgerRestores, list[max(0, len(list)-restoresMax):])
	return true
}

// Statements are the newest usage statements that were made, without their proofs.
func (c *Core) Statements() (list []ledger.Earlier) {
	c.getLedger(ledgerStatements, &list)
	return list
}

// madeStatements are the newest statements of the server, and those of each vendor. So statements for one vendor do not
// push out the last one that another has.
type madeStatements struct {
	all      []ledger.Earlier
	byVendor map[string][]ledger.Earlier // "": made by an older release, which did not note the vendor
}

func (c *Core) madeStatements() madeStatements {
	m := madeStatements{c.Statements(), map[string][]ledger.Earlier{}}
	c.getLedger(ledgerByVendor, &m.byVendor)
	noted := map[int64]bool{}
	for _, list := range m.byVendor {
		for _, e := range list {
			noted[e.Minutes] = true
		}
	}
	others := slices.DeleteFunc(slices.Clone(m.all), func(e ledger.Earlier) bool { return noted[e.Minutes] })
	m.byVendor[""] = newestOf(m.byVendor[""], others...)
	return m
}

// provenTo are the statements that the next one for a vendor continues: the vendor's own, and others if there is room.
func (m madeStatements) provenTo(vendor string) []ledger.Earlier {
	list := newestOf(m.byVendor[vendor], m.byVendor[""]...)
	for _, e := range slices.Backward(m.all) {
		same := func(other ledger.Earlier) bool { return other.Minutes == e.Minutes }
		if len(list) < ledger.EarlierMax && !slices.ContainsFunc(list, same) {
			list = append(list, e)
		}
	}
	return newestOf(list)
}

func (m madeStatements) add(c *Core, vendor string, e ledger.Earlier) {
	m.byVendor[vendor] = newestOf(m.byVendor[vendor], e)
	c.putLedger(ledgerStatements, newestOf(m.all, e))
	c.putLedger(ledgerByVendor, m.byVendor)
}

// newestOf keeps as many statements as a statement lists, the oldest first.
func newestOf(list []ledger.Earlier, more ...ledger.Earlier) []ledger.Earlier {
	list = slices.Concat(list, more)
	slices.SortFunc(list, func(a, b ledger.Earlier) int { return cmp.Compare(a.Minutes, b.Minutes) })
	return list[max(0, len(list)-ledger.EarlierMax):]
}

func (c *Core) getLedger(id uint32, into any) {
	if data := c.Object(catalog.ObjectKey{Kind: catalog.ObjectLedger, ID: id}); len(data) > 0 {
		if err := json.Unmarshal(data, into); err != nil {
			panic("engine: an object of the ledger does not read: " + err.Error())
		}
	}
}

func (c *Core) putLedger(id uint32, v any) {
	data, err := json.Marshal(v)
	if err != nil {
		panic("engine: an object of the ledger can't be written: " + err.Error())
	}
	c.PutObject(catalog.ObjectKey{Kind: catalog.ObjectLedger, ID: id}, data)
}
