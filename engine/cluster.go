package engine

import (
	"bytes"
	"fmt"
	"sync/atomic"

	"muster/engine/catalog"
)

// clusterState is what the core knows of its cluster.
type clusterState struct {
	epoch      *Epoch                // nil: this is a single server
	newerEpoch atomic.Pointer[Epoch] // that a device has shown
	agreed     catalog.Level         // that all nodes have at least
	exactSince int64                 // see ExactSince
	presumed   catalog.Level         // see Presume
}

// Epoch is raised when a part of a cluster goes on without the others. If several parts serve devices
// with the same former state, the one with the highest epoch counts [HA-10]. Epochs are compared byte
// by byte; zero is that of a cluster that was never parted.
type Epoch [12]byte

// epochBytes follow a ledger position where there is an epoch: the epoch, and a MAC of it.
const epochBytes = len(Epoch{}) + 8

// InEpoch says in which epoch this core decides. Without it, as on a single server, epochs mean nothing.
func (c *Core) InEpoch(e Epoch) {
	c.cluster.epoch, c.ledger.told = &e, nil
}

// told reports whether devices get an epoch to carry.
func (e *Epoch) told() bool { return e != nil && *e != Epoch{} }

// NewerEpoch returns the epoch that a device was served in, if it is newer than this core's.
// From then on the core
// refuses every request with [protocol.NotServing]. Any goroutine may call it.
func (c *Core) NewerEpoch() (e Epoch, met bool) {
	if newer := c.cluster.newerEpoch.Load(); newer != nil {
		return *newer, true
	}
	return e, false
}

// appendEpoch adds the epoch to the ledger's position.
func (c *Core) appendEpoch(position []byte) []byte {
	if !c.cluster.epoch.told() {
		return position
	}
	position = append(position, make([]byte, positionBytes-len(position))...) // no minute is closed yet
	return le.AppendUint64(append(position, c.cluster.epoch[:]...), c.epochMAC(*c.cluster.epoch))
}

// epochMAC is the token of no stream in a generation that no stream has.
func (c *Core) epochMAC(e Epoch) uint64 {
	var block [16]byte
	copy(block[:], e[:])
	return c.tokens.token(&block, 0, 3)
}

// readPosition looks at the epoch or the start in which a device was served last, and returns the position before it.
func (c *Core) readPosition(told []byte) (position []byte) {
	if len(told) == positionBytes+startBytes {
		c.findOtherCopy(told[positionBytes:])
		return told[:positionBytes]
	}
	if len(told) != positionBytes+epochBytes {
		return told
	}
	position, told = told[:positionBytes], told[positionBytes:]
	e := Epoch(told)
	if c.cluster.epoch != nil && bytes.Compare(e[:], c.cluster.epoch[:]) > 0 && le.Uint64(told[len(e):]) == c.epochMAC(e) {
		c.cluster.newerEpoch.Store(&e)
	}
	return position
}

// The nodes of a cluster are upgraded one by one, and a node ends at an effect that its release does not know. So an
// effect of a newer kind is only written once all nodes have said that they read it.

// The first levels with functions that wait until all nodes have them.
const (
	queuesSince         = catalog.Level4
	DeviceLicensesSince = catalog.Level4 // and loans
	reuseSince          = catalog.Level5
)

// reusesRows says whether all nodes can follow when history is given up, a row of slots goes to another seat, or a
// client's row to a further stream of another client. The effects are old, but older releases keep the former owner in
// their indexes.
func (c *Core) reusesRows() bool { return c.Agreed() >= reuseSince }

// ReadBy is the first level that reads all that this one writes, apart from what [Core.Needs] covers.
const ReadBy = catalog.Level3

// Needs is the lowest level that serves this state as it is meant: with its settings, terms and loans.
func (c *Core) Needs() catalog.Level {
	needs := c.objects.Needs()
	if c.loans.everAny() || c.objects.NextID(catalog.ObjectDeviceLicense) > 1 {
		needs = max(needs, DeviceLicensesSince)
	}
	full := c.counters.rowsTaken() >= c.counters.limit || c.deviceTable.Rows() >= c.config.DevicesMax
	if c.reusesRows() && (full || c.slotTable.Rows() > 0) {
		needs = max(needs, reuseSince)
	}
	if c.NeedsNewFormat() {
		needs = max(needs, catalog.Level7)
	}
	return max(needs, c.Edit.LicensesNeed())
}

// newerEffect is one that not every release with clusters knows. Core.write writes it, unless it belongs to
// the counting that stats_since.go switches on as a whole.
type newerEffect interface {
	effect
	append(b []byte) []byte
}

// newerEffects are the kinds that not every level with clusters reads, with the first level that does.
var newerEffects = [...]catalog.Level{
	effCredit:      catalog.Level3,
	effMachine:     catalog.Level3,
	effWithdraw:    catalog.Level3,
	effDisputed:    catalog.Level4, // Level3 reads it, but writes effDisputedOld, which Core.exact would take for exact
	effSlotsPacked: CountingSince,
	effUseRow:      CountingSince,
	effUse:         CountingSince,
	effHeld:        CountingSince,
	effUseSettled:  CountingSince,
	effUseDeleted:  CountingSince,
	effRefusal:     CountingSince,
	effShortage:    CountingSince,
	effUseSetBack:  CountingSince,
}

// levelOf is the first level that reads a kind of effect in a cluster.
func levelOf(kind uint8) catalog.Level {
	switch {
	case int(kind) < len(newerEffects) && newerEffects[kind] != 0:
		return newerEffects[kind]
	case kind <= effNoLabels:
		return catalog.Level2 // the first one with clusters
	}
	panic(fmt.Sprintf("engine: effect %d has no first level", kind))
}

// Agree says which level all nodes of the cluster have at least; 0 is for a cluster whose nodes never said so. Without
// it, as on a single server, all is written. exactSince is the value of [Core.ExactSince] when the nodes agreed.
func (c *Core) Agree(r catalog.Level, exactSince int64) {
	c.cluster.agreed, c.cluster.exactSince = max(r, catalog.Level2), exactSince
	c.cluster.presumed = 0
}

// Presume allows the fields of a level in objects until the nodes agree. Effects still wait: an older node would end
// at one of those.
func (c *Core) Presume(r catalog.Level) { c.cluster.presumed = r }

// ExactSince is the unix second from which a cluster's records hold counted uses without the disputed ones. Later
// upgrades keep it. If the records are not exact yet, it is the next second.
func (c *Core) ExactSince() int64 {
	if c.reads(effDisputed) && c.cluster.exactSince > 0 {
		return c.cluster.exactSince
	}
	return c.Unix() + 1
}

// Agreed is the level that all nodes have at least. The state may show more than they announce: Level3 wrote credits
// and machines without asking, and 1.2.0 counted at Level7. Older nodes have ended at those effects.
func (c *Core) Agreed() catalog.Level {
	switch agreed := c.cluster.agreed; {
	case agreed < catalog.Level3 && (c.creditTable.Rows() > 0 || c.machineTable.Rows() > 0):
		return catalog.Level3
	case agreed == catalog.Level7 && c.hasCounted():
		return CountingSince
	default:
		return agreed
	}
}

// reads says whether all nodes read a kind of effect.
func (c *Core) reads(kind uint8) bool { return levelOf(kind) <= c.Agreed() }

// write adds a newer effect to the entry under way and applies it. While a node of the cluster does not read it, nothing
// happens: everything goes on as with the release of that node.
func (c *Core) write(e newerEffect) {
	body := e.append(c.body)
	if c.reads(body[len(c.body)]) {
		c.body = body
		e.apply(c)
	}
}
