package engine

import "muster/protocol"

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
	if _, known := c.client(&d.Request.UUID); known || p == nil || !p.DeviceLabels {
		return
	}
	if label := d.Request.CheckIn.Label; label != nil && protocol.CheckLabel(string(label)) == nil {
		c.refusedLabels.keep(d.Request.UUID, p.Ordinal, string(label))
	}
	d.Reply.Detail.LabelMark = protocol.LabelMark([]byte(c.RefusedLabel(d.Request.UUID)))
}
