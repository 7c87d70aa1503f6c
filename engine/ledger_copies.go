package engine

import (
	"slices"
	"sort"

	"muster/license/ledger"
)

// Two copies of a server's data can both be started where nothing binds them to a machine. Each
// would serve the whole quota. So each start has a number, drawn by chance, which devices carry
// with the ledger's position, and with it the time at which they were told. A copy has the same
// starts up to the moment at which it was made. A device that was served under an older start
// after a newer one had begun was served by another copy.

// serverStart is one of the server's.
type serverStart struct {
	ID   uint32 `json:"id"`
	Time int64  `json:"time"` // unix seconds
}

const (
	startsMax  = 1000 // that are kept; what a device says of older ones is not judged
	copiesMax  = 100  // that are distinguished
	copyDoubt  = 600  // seconds by which the clocks of two machines may differ
	startBytes = 4 + 4 + 8
)

// NoteStart writes down that the server was started, with a number that no other start has. It is
// for a server that is no cluster: nodes share their state, and have epochs.
func (c *Core) NoteStart(id uint32) {
	if c.cluster.epoch != nil {
		return
	}
	now := c.now
	if n := len(c.starts); n > 0 {
		now = max(now, c.starts[n-1].Time)
	}
	starts := append(c.starts, serverStart{id, now})
	c.starts = starts[max(0, len(starts)-startsMax):]
	c.putLedger(ledgerStarts, c.starts)
	c.ledger.told = nil
}

// notBefore keeps findOtherCopy from judging devices that were served before a time: the clock was ahead then.
func (c *Core) notBefore(second int64) {
	if n := len(c.starts); n > 0 && c.starts[n-1].Time < second {
		c.starts[n-1].Time = second
		c.putLedger(ledgerStarts, c.starts)
	}
}

// appendStart adds the present start and the time to the ledger's position that devices keep.
func (c *Core) appendStart(position []byte) []byte {
	if c.cluster.epoch != nil || len(c.starts) == 0 {
		return position
	}
	position = append(position, make([]byte, positionBytes-len(position))...) // no minute is closed yet
	b := le.AppendUint32(le.AppendUint32(nil, c.starts[len(c.starts)-1].ID), c.second)
	return le.AppendUint64(append(position, b...), c.startMAC(b))
}

// startMAC is the token of no stream in a generation that no stream has.
func (c *Core) startMAC(told []byte) uint64 {
	var block [16]byte
	copy(block[:], told[:8])
	return c.tokens.token(&block, 0, 4)
}

// findOtherCopy looks at the start under which a device was served last, and writes it down if that was
// one of another copy.
func (c *Core) findOtherCopy(told []byte) {
	id, served := le.Uint32(told), int64(le.Uint32(told[4:]))
	if c.cluster.epoch != nil || len(c.starts) == 0 || le.Uint64(told[8:]) != c.startMAC(told) || served > c.now+copyDoubt {
		return
	}
	// The starts after the one that the device knows. One that is unknown here was made by another copy,
	// or before a backup that was restored: then it is older than the newest start.
	after := len(c.starts) - 1
	for i := range c.starts {
		if c.starts[i].ID == id {
			after = i + 1
		}
	}
	if after == len(c.starts) || served <= c.starts[after].Time+copyDoubt || served < c.starts[0].Time {
		return
	}
	copies := c.Copies()
	at := sort.Search(len(copies), func(i int) bool { return copies[i].Start >= id })
	switch {
	case at < len(copies) && copies[at].Start == id && served < copies[at].Served+3600:
		return // many devices tell the same
	case at < len(copies) && copies[at].Start == id:
		copies[at].Served = served
	case len(copies) == copiesMax:
		return
	default:
		copies = slices.Insert(copies, at, ledger.Copy{Start: id, Found: c.now, Served: served})
	}
	c.putLedger(ledgerCopies, copies)
}

// Copies are the other copies of this server's data that have served devices.
func (c *Core) Copies() (list []ledger.Copy) {
	c.getLedger(ledgerCopies, &list)
	return list
}
