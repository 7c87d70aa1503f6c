package engine

import "muster/protocol"

// labelEffect gives a device the label that it has sent, or takes it away: no text.
type labelEffect struct {
	row     uint32 // first of the two
	owner   uint32 // primary device row
	project uint32
	text    []byte
}

func (e *labelEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effLabel), e.row)
	b = le.AppendUint32(b, e.owner)
	b = le.AppendUint32(b, e.project)
	return append(append(b, byte(len(e.text))), e.text...)
}

func (e *labelEffect) read(r *reader) {
	*e = labelEffect{row: r.u32(), owner: r.u32(), project: r.u32()}
	e.text = r.take(int(r.u8()))
}

func (e *labelEffect) apply(c *Core) {
	rest := e.text
	for i := range uint32(rowsPerLabel) {
		half := labelRow{owner: e.owner, mark: protocol.LabelMark(e.text), project: uint16(e.project)}
		rest = rest[copy(half.text[:], rest):]
		*(*labelRow)(c.labelTable.Edit(e.row+i, c.index)) = half
	}
	if c.derived {
		c.labelRows[e.owner] = e.row
	}
}

// noLabelsEffect takes away all labels that came through a project. Each row says by itself
// whether it is one of them.
type noLabelsEffect struct{ project uint32 }

func (e *noLabelsEffect) append(b []byte) []byte {
	return le.AppendUint32(append(b, effNoLabels), e.project)
}

func (e *noLabelsEffect) read(r *reader) { e.project = r.u32() }

func (e *noLabelsEffect) apply(c *Core) {
	c.refusedLabels.forget(e.project)
	for n := range c.labelTable.Rows() {
		if half := c.labelRow(n); uint32(half.project) == e.project {
			*(*labelRow)(c.labelTable.Edit(n, c.index)) = labelRow{owner: half.owner, mark: protocol.LabelMark(nil)}
		}
	}
}
