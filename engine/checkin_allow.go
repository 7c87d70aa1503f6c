package engine

import (
	"muster/engine/catalog"
	"muster/protocol"
)

// allowed says whether a check-in is on its project's allow list [USER-2]. A device sends its label only after it was
// asked for it, and then only when it changes; so a stored one counts too. A user's stored label does not count,
// since it may be from another machine.
func (c *Core) allowed(p *catalog.Project, r *protocol.Request) bool {
	if len(p.Allow) == 0 {
		return true
	}
	label, probe := string(r.CheckIn.Label), r.Kind == protocol.KindProbe
	if r.CheckIn.Label == nil && (probe || !protocol.IsUser(r.UUID)) {
		label = c.storedLabel(&r.UUID)
	}
	return label == "" && probe || c.listed(p, &r.UUID, label) // a probe has no label to tell
}

func (c *Core) storedLabel(uuid *[16]byte) string {
	if cl, known := c.client(uuid); known {
		return c.ownLabel(cl.primary)
	}
	return ""
}

// listed says whether an allow list has a client: by a label of its own, by the operator's, or by its UUID.
func (c *Core) listed(p *catalog.Project, uuid *[16]byte, label string) bool {
	if cl, known := c.client(uuid); known {
		return p.Allow.Admits(*uuid, label, c.label(cl.primary))
	}
	return p.Allow.Admits(*uuid, label)
}

// mayBeUnlisted says whether the allow list may refuse a client's next check-in.
func (c *Core) mayBeUnlisted(p *catalog.Project, uuid *[16]byte) bool {
	return len(p.Allow) > 0 && !c.listed(p, uuid, c.storedLabel(uuid))
}

// tellNotAllowed keeps the label of a refused check-in for the operator. It asks for the label in the next one.
func (c *Core) tellNotAllowed(d *Decision) {
	if label := d.Request.CheckIn.Label; label != nil && protocol.CheckLabel(string(label)) == nil {
		c.refusedLabels.keep(d.Request.UUID, d.Project, string(label))
	}
	d.Reply.Detail.LabelMark = protocol.LabelMark(nil)
}
