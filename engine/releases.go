package engine

import "muster/license"

// The nodes of a cluster are upgraded one by one, and a node ends at an effect that its release does not know. So an
// effect of a newer kind is only written once all nodes have said that they read it.

// ReadBy is the first release that reads all that this one writes.
const ReadBy = license.Release3

// newerEffect is one that not every release with clusters knows. Core.write alone writes it.
type newerEffect interface {
	effect
	append(b []byte) []byte
}

// releaseOf is the first release that reads a kind of effect in a cluster.
func releaseOf(kind uint8) license.Release {
	switch kind {
	case effCredit, effMachine, effWithdraw:
		return license.Release3
	case effDisputed: // Release3 reads it, and goes on to write the older one, which spoils what exact says
		return license.Today
	}
	if kind <= effNoLabels {
		return license.Release2 // the first one with clusters
	}
	return license.Today
}

// Agree says which release all nodes of the cluster run at least, and since when they have, in unix seconds. 0 is for a
// cluster whose nodes never said so. Without it, as on a single server, all is written.
func (c *Core) Agree(r license.Release, since int64) {
	c.cluster.agreed, c.cluster.agreedSince = max(r, license.Release2), since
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
