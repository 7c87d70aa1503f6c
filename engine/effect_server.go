package engine

import (
	"bytes"

	"muster/engine/catalog"
	"muster/license/ledger"
)

// clockEffect says that the clock was set back: what the operator accepted.
// Seats that were granted by the later clock end at most their item's time from
// now on, and use on days after today is forgotten.
type clockEffect struct {
	time  int64 // unix nanoseconds, from now on
	items []clockLimit
}

// clockLimit is when seats on an item end at the latest.
type clockLimit struct {
	item  uint32
	until uint32 // unix seconds
}

func (e *clockEffect) append(b []byte) []byte {
	b = le.AppendUint64(append(b, effClock), uint64(e.time))
	b = le.AppendUint32(b, uint32(len(e.items)))
	for _, l := range e.items {
		b = le.AppendUint32(le.AppendUint32(b, l.item), l.until)
	}
	return b
}

func (e *clockEffect) read(r *reader) {
	e.time = int64(r.u64())
	for range min(int(r.u32()), len(r.b)/8) {
		e.items = append(e.items, clockLimit{r.u32(), r.u32()})
	}
}

func (e *clockEffect) apply(c *Core) {
	c.begin(c.index, e.time)
	until := map[uint32]uint32{}
	for _, l := range e.items {
		until[l.item] = l.until
	}
	for n := range c.deviceTable.Rows() {
		c.setSeatBack(place(n), &c.device(n).seat, until)
		if d := c.device(n); d.lastSeen > c.second {
			e := c.editDevice(n)
			e.lastSeen, e.firstSeen = c.second, min(e.firstSeen, uint16(c.day()))
		}
	}
	for n := range c.seatTable.Rows() * seatsPerRow {
		c.setSeatBack(inSeats|place(n), &c.seatRow(n / seatsPerRow).seats[n%seatsPerRow], until)
	}
	for n := range c.holdTable.Rows() {
		for i, h := range c.holdRow(n).holds {
			if limit, known := until[uint32(h.item)]; known && h.until > limit && h.flags&holdLent == 0 {
				(*holdRow)(c.holdTable.Edit(n, c.index)).holds[i].until = limit
			}
		}
	}
	for n := range c.creditTable.Rows() {
		if limit, known := until[c.credit(n).item]; known && c.credit(n).until > limit {
			(*creditRow)(c.creditTable.Edit(n, c.index)).until = limit
		}
	}
	if c.derived {
		c.derive()
	}
}

// setSeatBack changes a seat only if the later clock shows in it: most rows of a
// large table stay as they are.
func (c *Core) setSeatBack(p place, s *seat, until map[uint32]uint32) {
	limit, known := until[s.item]
	today := uint16(c.day())
	if known && s.activeUntil > limit {
		c.editSeat(p).activeUntil = limit
	}
	if s.lastDay > today {
		e := c.editSeat(p)
		e.days >>= e.lastDay - today
		e.lastDay = today
	}
}

// clockStepEffect says that an earlier clock was accepted, with the difference.
type clockStepEffect struct{ seconds uint32 }

func (e *clockStepEffect) append(b []byte) []byte {
	return le.AppendUint32(append(b, effClockStep), e.seconds)
}

func (e *clockStepEffect) read(r *reader) { e.seconds = r.u32() }

func (e *clockStepEffect) apply(c *Core) {
	m := (*metaRow)(c.metaTable.Edit(0, c.index))
	m.steps, m.back = m.steps+1, m.back+e.seconds
}

// grantsEffect is the Merkle root of the batch's grants.
type grantsEffect struct {
	root  [32]byte
	chain [32]byte // the chain's new head
	size  uint32
}

func (e *grantsEffect) append(b []byte) []byte {
	b = append(append(b, effGrants), e.root[:]...)
	b = append(b, e.chain[:]...)
	return le.AppendUint32(b, e.size)
}

func (e *grantsEffect) read(r *reader) {
	*e = grantsEffect{[32]byte(r.take(32)), [32]byte(r.take(32)), r.u32()}
}

func (e *grantsEffect) apply(c *Core) {
	m := (*metaRow)(c.metaTable.Edit(0, c.index))
	m.chain = e.chain
}

// minuteEffect closes a minute in the ledger [LEDG-1].
type minuteEffect struct {
	number uint32
	time   int64 // unix seconds
	hash   ledger.Hash
	block  ledger.Hash // of the full block that it ends
}

// endsBlock says whether the minute is the last one of a block.
func (e *minuteEffect) endsBlock() bool { return e.number%ledger.BlockMinutes == ledger.BlockMinutes-1 }

func (e *minuteEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effMinute), e.number)
	b = append(le.AppendUint64(b, uint64(e.time)), e.hash[:]...)
	if e.endsBlock() {
		b = append(b, e.block[:]...)
	}
	return b
}

func (e *minuteEffect) read(r *reader) {
	e.number, e.time, e.hash = r.u32(), int64(r.u64()), ledger.Hash(r.take(32))
	if e.endsBlock() {
		e.block = ledger.Hash(r.take(32))
	}
}

func (e *minuteEffect) apply(c *Core) {
	*(*minuteRow)(c.minuteTable.Edit(rowOfMinute(int64(e.number)), c.index)) = minuteRow{hash: e.hash, time: e.time}
	if e.endsBlock() {
		*(*minuteRow)(c.minuteTable.Edit(rowOfBlock(int64(e.number/ledger.BlockMinutes)), c.index)) = minuteRow{hash: e.block}
	}
	c.ledger.forget()
}

// objectEffect writes a catalog object, or deletes it.
type objectEffect struct {
	key  catalog.ObjectKey
	data []byte // empty: deleted
}

func (e *objectEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effObject, byte(e.key.Kind)), e.key.ID)
	b = le.AppendUint32(b, uint32(len(e.data)))
	return append(b, e.data...)
}

func (e *objectEffect) read(r *reader) {
	e.key = catalog.ObjectKey{Kind: catalog.ObjectKind(r.u8()), ID: r.u32()}
	e.data = r.take(int(r.u32()))
}

func (e *objectEffect) apply(c *Core) {
	o := catalog.Object{Key: e.key, Index: c.index, Data: bytes.Clone(e.data)}
	before := c.Object(e.key)
	if !c.objects.Set(o) || !c.derived {
		return
	}
	c.loans.reindex(e.key, before)
	if err := c.Edit.Apply(o); err != nil {
		c.fault = err
	}
	if c.leading && e.key.Kind == catalog.ObjectItem { // so that its quota's row stands among the first
		c.counters.rowOf(counterKey{item: e.key.ID})
	}
}
