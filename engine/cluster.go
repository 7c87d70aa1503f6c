package engine

import (
	"bytes"
	"fmt"
	"sync/atomic"

	"muster/engine/catalog"
	"muster/license"
)

// clusterState is what the core knows of its cluster.
type clusterState struct {
	epoch      *Epoch                // nil: this is a single server
	newerEpoch atomic.Pointer[Epoch] // that a device has shown
	agreed     license.Release       // that all nodes run at least
	exactSince int64                 // see ExactSince
	presumed   license.Release       // see Presume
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

// The first releases with functions that wait until all nodes have them.
const (
	queuesSince         = license.Release4
	DeviceLicensesSince = license.Release4 // and loans
	reuseSince          = license.Release5
)

// reusesRows says whether all nodes can follow when history is given up, a row of slots goes to another seat, or a
// client's row to a further stream of another client. The effects are old, but older releases keep the former owner in
// their indexes.
func (c *Core) reusesRows() bool { return c.Agreed() >= reuseSince }

// ReadBy is the first release that reads all that this one writes, apart from what [Core.Needs] covers.
const ReadBy = license.Release3

// Needs is the oldest release that serves this state as it is meant: with its settings, terms and loans.
func (c *Core) Needs() license.Release {
	needs := c.objects.Needs()
	if c.loans.everAny() || c.objects.NextID(catalog.ObjectDeviceLicense) > 1 {
		needs = max(needs, DeviceLicensesSince)
	}
	full := c.counters.rowsTaken() >= c.counters.limit || c.deviceTable.Rows() >= c.config.DevicesMax
	if c.reusesRows() && (full || c.slotTable.Rows() > 0) {
		needs = max(needs, reuseSince)
	}
	if c.NeedsNewFormat() {
		needs = max(needs, license.Release7)
	}
	return max(needs, c.Edit.LicensesNeed())
}

// newerEffect is one that not every release with clusters knows. Core.write writes it, unless it belongs to
// the counting that counting.go switches on as a whole.
type newerEffect interface {
	effect
	append(b []byte) []byte
}

// releaseOf is the first release that reads a kind of effect in a cluster.
func releaseOf(kind uint8) license.Release {
	switch kind {
	case effCredit, effMachine, effWithdraw:
		return license.Release3
	case effDisputed: // Release3 reads it, but writes effDisputedOld, whose records Core.exact would take for exact
		return license.Release4
	case effSlotsPacked:
		return license.Release7
	case effUseRow, effUse, effHeld, effUseSettled, effUseDeleted, effRefusal, effShortage, effUseSetBack:
		return CountingSince
	}
	if kind <= effNoLabels {
		return license.Release2 // the first one with clusters
	}
	panic(fmt.Sprintf("engine: effect %d has no first release", kind))
}

// Agree says which release all nodes of the cluster run at least; 0 is for a cluster whose nodes never said so. Without
// it, as on a single server, all is written. exactSince is the value of [Core.ExactSince] when the nodes agreed.
func (c *Core) Agree(r license.Release, exactSince int64) {
	c.cluster.agreed, c.cluster.exactSince = max(r, license.Release2), exactSince
	c.cluster.presumed = 0
}

// Presume allows the fields of a release in objects until the nodes agree. Effects still wait: an older node would end
// at one of those.
func (c *Core) Presume(r license.Release) { c.cluster.presumed = r }

// ExactSince is the unix second from which a cluster's records hold counted uses without the disputed ones. Later
// upgrades keep it. If the records are not exact yet, it is the next second.
func (c *Core) ExactSince() int64 {
	if c.reads(effDisputed) && c.cluster.exactSince > 0 {
		return c.cluster.exactSince
	}
	return c.Unix() + 1
}

// Agreed is the release that all nodes run at least, as far as the state shows: Release3 wrote credits and machines without
// asking, and older nodes have ended at them.
func (c *Core) Agreed() license.Release {
	if c.cluster.agreed < license.Release3 && (c.creditTable.Rows() > 0 || c.machineTable.Rows() > 0) {
		return license.Release3
	}
	return c.cluster.agreed
}

// reads says whether all nodes read a kind of effect.
func (c *Core) reads(kind uint8) bool { return releaseOf(kind) <= c.Agreed() }

// write adds a newer effect to the entry under way and applies it. While a node of the cluster does not read it, nothing
// happens: everything goes on as with the release of that node.
func (c *Core) write(e newerEffect) {
	body := e.append(c.body)
	if c.reads(body[len(c.body)]) {
		c.body = body
		e.apply(c)
	}
}
