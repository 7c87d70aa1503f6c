package engine

import (
	"slices"

	"muster/engine/catalog"
	"muster/protocol"
)

// A revision reaches a device with its next report [SOLD-4]. Each stream keeps the mark of the revisions that its
// project had at its last grant. If a report finds another mark, the server recalls the stream: it retires it, as if
// others had taken its place [CLI-9]. SDKs of all releases answer that with a check-in, and then send the report again.
//
// Allowing labels changes the mark too, because only the answer to a check-in can ask a device for its label.

// recallsPerSecond keeps a revision from turning the reports of a large fleet into as many check-ins. The other
// streams are recalled by later reports.
const recallsPerSecond = 1000

// recalls counts those of one second.
type recalls struct{ second, count uint32 }

func (r *recalls) allow(second uint32) bool {
	if r.second != second {
		*r = recalls{second: second}
	}
	r.count++
	return r.count <= recallsPerSecond
}

// outdated says whether the mark of a project has changed since the stream's last grant. p may be nil.
func (d *deviceRow) outdated(p *catalog.Project) bool {
	return p != nil && d.flags&markBits != markFlags(p)
}

func markFlags(p *catalog.Project) uint16 { return uint16(p.RevisionMark) << markShift & markBits }

// noteRevisions gives a stream the present mark of a project.
func (c *Core) noteRevisions(n uint32, p *catalog.Project) {
	if row := c.device(n); row.outdated(p) {
		c.setFlags(n, row.flags&^markBits|markFlags(p))
	}
}

// needsCheckIn says whether an outdated stream has new terms to learn, or a label to send.
func (c *Core) needsCheckIn(row *deviceRow, p *catalog.Project) bool {
	if changed := row.flags&markBits ^ markFlags(p); changed != catalog.LabelsMark<<markShift {
		return true
	}
	return p.DeviceLabels && row.flags&flagUnproven == 0 && c.storedLabel(&row.uuid) == ""
}

// recall answers a request so that the device checks in before it sends the request again.
func (c *Core) recall(d *Decision, row *deviceRow) {
	c.setFlags(d.Request.Stream-1, row.flags|flagRetired)
	c.noStream(d)
}

// grantedItem is the item of a report, if the device still has a grant for it. Reports with a receipt are left alone:
// only their first try can get one.
func (c *Core) grantedItem(r *protocol.Request) (*catalog.Item, *seat) {
	seats := c.clientSeats(&r.UUID)
	_, own := seats.held(r.Item)
	if own == nil || r.Kind == protocol.KindReportReceipt {
		return nil, nil
	}
	item := c.catalog.ItemAt(r.Item)
	if item == nil || item.TakesSeats() && own.flags&seatLeaving != 0 {
		return nil, nil
	}
	return item, own
}

// recallOutdated recalls the stream of a report, unless its check-in would be refused for another reason than the
// terms. Such a refusal would be an error of the report in older SDKs.
func (c *Core) recallOutdated(d *Decision, row *deviceRow, p *catalog.Project) bool {
	if !c.needsCheckIn(row, p) {
		c.noteRevisions(d.Request.Stream-1, p)
		return false
	}
	item, own := c.grantedItem(&d.Request)
	switch {
	case item == nil || d.resumed:
		return false
	case p.Disabled || !p.GenerationValid(d.Generation, c.now) || row.flags&flagClone != 0 || c.blocked(d):
		return false
	case c.mayBeUnlisted(p, &d.Request.UUID):
		return false
	case !c.mayServeAgain(p, item, own, &d.Request) && !(c.revoked(item) && item.Credit > 0):
		return false
	case !c.recalls.allow(c.second):
		return false
	case item.Validity(c.now) == protocol.OK: // else the stream stays outdated until it has another grant
		c.noteRevisions(d.Request.Stream-1, p)
	}
	c.recall(d, row)
	return true
}

// mayServeAgain says whether a project has room for the holder of a grant: on its item, or on one that has replaced it.
func (c *Core) mayServeAgain(p *catalog.Project, item *catalog.Item, own *seat, r *protocol.Request) bool {
	if item.Validity(c.now) == protocol.OK {
		room, _ := c.room(p, item, &r.UUID, own.instances(), own)
		return slices.Contains(p.Items, item) && (room != roomNone || c.creditLeft(r.Stream, item) > 0)
	}
	return slices.ContainsFunc(p.Items, func(other *catalog.Item) bool {
		if other.Validity(c.now) != protocol.OK || item.Product != "" && other.Product != item.Product {
			return false
		}
		room, _ := c.room(p, other, &r.UUID, own.instances(), nil)
		return room != roomNone
	})
}

// revoked says whether a revision has ended an item on which a grant still lasts.
func (c *Core) revoked(item *catalog.Item) bool {
	return item.Validity(c.now) != protocol.OK && item.License.Suspended == ""
}

// tellRevoked answers a counted report whose item a revision has ended. The code is that of a freed seat, after which
// released SDKs check in, and drop their grant if that is refused [DEV-4]. A refusal cannot carry the rest of a
// credit, so with the term Credit the stream is recalled instead.
func (c *Core) tellRevoked(d *Decision) bool {
	item, _ := c.grantedItem(&d.Request)
	if item == nil || !c.revoked(item) || hasCredit(item) {
		return false
	}
	c.answerRefused(d, protocol.SeatFreed, item, d.Request.Stream)
	d.Reply.Detail.Reason.Cause = protocol.CauseRevoked
	return true
}

// appendRevised adds the items on which a client may have a grant, and whose terms no longer permit its check-in. A
// suspended license is a fault of the server, and another network is no change of terms: both end no grant.
func (c *Core) appendRevised(list []protocol.EndedGrant, d *Decision, p *catalog.Project) []protocol.EndedGrant {
	seats := c.clientSeats(&d.Request.UUID)
	seats.each(func(_ place, st *seat) bool {
		item := c.catalog.ItemAt(st.item)
		if item == nil || st.activeUntil <= c.second || item.License.Suspended != "" || item.License.File.Revision < 2 {
			return true
		}
		at, _ := p.Permits(item, d.Request.CheckIn, d.Client, c.now)
		if at < catalog.StageBorrow && at != catalog.StageNetwork {
			number := c.grantItemFor(&seats, st.item, d.Request.CheckIn)
			list = append(list, protocol.EndedGrant{Item: number, Revision: item.License.File.Revision})
		}
		return true
	})
	return list[:min(len(list), protocol.MaxEndedGrants)]
}
