package engine

import (
	"bytes"

	"muster/engine/catalog"
	"muster/protocol"
)

// A client UUID says nothing to a person, so devices have labels. An operator gives them, and
// applications send their own, where the project wants that. Both are kept: the operator's is
// shown if there is one.

// LabelDevice gives a client UUID an operator's label, or takes it away: "".
func (c *Core) LabelDevice(uuid [16]byte, label string) error {
	cl, err := c.knownClient(uuid)
	if err != nil {
		return err
	}
	if err := protocol.CheckLabel(label); err != nil {
		return catalog.Refuse(catalog.ErrInvalid, "label", "%v", err)
	}
	if label != c.label(cl.primary) {
		c.PutObject(catalog.ObjectKey{Kind: catalog.ObjectLabel, ID: cl.primary}, []byte(label))
	}
	return nil
}

// label is the operator's for the client with a primary row, "" if it has none.
func (c *Core) label(primary uint32) string {
	return string(c.Object(catalog.ObjectKey{Kind: catalog.ObjectLabel, ID: primary}))
}

// ownLabel is what the applications of the client with a primary row have sent, "" if nothing.
func (c *Core) ownLabel(primary uint32) string {
	n, ok := c.labelRows[primary]
	if !ok {
		return ""
	}
	text := [rowsPerLabel * labelHalf]byte{}
	copy(text[:], c.labelRow(n).text[:])
	copy(text[labelHalf:], c.labelRow(n + 1).text[:])
	label, _, _ := bytes.Cut(text[:], []byte{0})
	return string(label)
}

// ownMark is the mark of that label.
func (c *Core) ownMark(primary uint32) uint32 {
	if n, ok := c.labelRows[primary]; ok {
		return c.labelRow(n).mark
	}
	return protocol.LabelMark(nil)
}

// takeLabel keeps the label of a check-in through a project, unless it can't be one.
func (c *Core) takeLabel(primary uint32, p *catalog.Project, label []byte) {
	if protocol.LabelMark(label) != c.ownMark(primary) && protocol.CheckLabel(string(label)) == nil {
		c.setOwnLabel(labelEffect{owner: primary, project: p.Ordinal, text: label})
	}
}

// forgetLabels takes both labels from the client with a primary row.
func (c *Core) forgetLabels(primary uint32) {
	if c.label(primary) != "" {
		c.PutObject(catalog.ObjectKey{Kind: catalog.ObjectLabel, ID: primary}, nil)
	}
	if c.ownMark(primary) != protocol.LabelMark(nil) {
		c.setOwnLabel(labelEffect{owner: primary})
	}
}

func (c *Core) setOwnLabel(e labelEffect) {
	var known bool
	if e.row, known = c.labelRows[e.owner]; !known {
		e.row = c.labelTable.Rows()
	}
	c.body = e.append(c.body)
	e.apply(c)
}

// refusedLabelsMax bounds the labels of refused devices; the oldest goes.
const refusedLabelsMax = 4096

// refusedLabels are the labels of devices that were refused and have no place here, so no row either. They are in memory
// alone: a device that still wants in tells its label again.
type refusedLabels struct {
	labels map[[16]byte]refusedLabel
	order  [][16]byte // a ring
	next   int
}

type refusedLabel struct {
	project uint32
	text    string
}

func (s *refusedLabels) keep(uuid [16]byte, project uint32, text string) {
	if s.labels == nil {
		s.labels = map[[16]byte]refusedLabel{}
	}
	if _, known := s.labels[uuid]; !known {
		if len(s.order) < refusedLabelsMax {
			s.order = append(s.order, uuid)
		} else {
			delete(s.labels, s.order[s.next])
			s.order[s.next] = uuid
			s.next = (s.next + 1) % refusedLabelsMax
		}
	}
	s.labels[uuid] = refusedLabel{project, text}
}

// drop forgets the label of a device that has a row now: it tells its label again.
func (s *refusedLabels) drop(uuid [16]byte) {
	if _, known := s.labels[uuid]; known {
		s.labels[uuid] = refusedLabel{}
	}
}

// forget takes away what came through a project.
func (s *refusedLabels) forget(project uint32) {
	for uuid, label := range s.labels {
		if label.project == project {
			s.labels[uuid] = refusedLabel{}
		}
	}
}

// RefusedLabel is the label of a device that was refused and has no place here, "" if it told none.
func (c *Core) RefusedLabel(uuid [16]byte) string { return c.refusedLabels.labels[uuid].text }

// keepRefusedLabel keeps the label of a device that is refused without a place, and says which one it has, where the
// operator allows labels.
func (c *Core) keepRefusedLabel(d *Decision) {
	p := c.catalog.ProjectAt(d.Project)
	if _, known := c.client(&d.Request.UUID); known || p == nil || !p.DeviceLabels ||
		d.Reply.Detail.Code == protocol.NotAllowed {
		return
	}
	if label := d.Request.CheckIn.Label; label != nil && protocol.CheckLabel(string(label)) == nil {
		c.refusedLabels.keep(d.Request.UUID, p.Ordinal, string(label))
	}
	d.Reply.Detail.LabelMark = protocol.LabelMark([]byte(c.RefusedLabel(d.Request.UUID)))
}

// askForLabel makes an application that can do so repeat a refused check-in at once, if the server wants its label
// and has none.
func askForLabel(d *Decision) {
	in, a := d.Request.CheckIn, d.Reply.Detail
	if a.LabelMark == protocol.LabelMark(nil) && in.Label == nil && in.Terms&protocol.TermLabel != 0 {
		a.LabelMark = protocol.LabelNow
	}
}
