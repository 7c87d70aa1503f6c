package engine

import "muster/license/ledger"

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
