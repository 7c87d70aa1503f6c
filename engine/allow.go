package engine

import (
	"muster/engine/catalog"
	"muster/protocol"
)

// allowed says whether a check-in is on its project's allow list [USER-2]. A device sends its label only after it was
// asked for it, and then only when it changes; so a stored one counts too. That of a user may be from another machine.
func (c *Core) allowed(p *catalog.Project, r *protocol.Request) bool {
	if len(p.Allow) == 0 {
		return true
	}
	user, label, given := protocol.IsUser(r.UUID), string(r.CheckIn.Label), ""
	if cl, known := c.client(&r.UUID); known {
		given = c.label(cl.primary)
		if r.CheckIn.Label == nil && (!user || r.Kind == protocol.KindProbe) {
			label = c.ownLabel(cl.primary)
		}
	}
	if label == "" && r.Kind == protocol.KindProbe { // it has none to tell
		return true
	}
	return p.Allow.Has(label, user) || p.Allow.Has(given, user) || p.Allow.Names(uuidText(r.UUID))
}

// asksForLabel says whether a refusal only makes the application check in again with its label. That is no denial.
func asksForLabel(in *protocol.CheckIn, code protocol.Code) bool {
	return code == protocol.NotAllowed && in.Label == nil && in.Terms&protocol.TermLabel != 0
}

// tellNotAllowed keeps the label of a refused check-in for the operator, and has the device send it with the next one.
func (c *Core) tellNotAllowed(d *Decision) {
	if label := d.Request.CheckIn.Label; label != nil && protocol.CheckLabel(string(label)) == nil {
		c.refusedLabels.keep(d.Request.UUID, d.Project, string(label))
	}
	d.Reply.Detail.LabelMark = protocol.LabelMark(nil)
}
