package engine

// streamEffect says that a stream row was made, or given to another stream.
type streamEffect struct {
	row        uint32
	uuid       [16]byte
	generation uint16
	flags      uint16
	lastSeq    uint32
	lastTag    uint32
	project    uint32
}

func (e *streamEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effStream), e.row)
	b = append(b, e.uuid[:]...)
	b = le.AppendUint16(b, e.generation)
	b = le.AppendUint16(b, e.flags)
	b = le.AppendUint32(b, e.lastSeq)
	b = le.AppendUint32(b, e.lastTag)
	return le.AppendUint32(b, e.project)
}

func (e *streamEffect) read(r *reader) {
	*e = streamEffect{
		row: r.u32(), uuid: [16]byte(r.take(16)), generation: r.u16(), flags: r.u16(), lastSeq: r.u32(), lastTag: r.u32(), project: r.u32(),
	}
}

func (e *streamEffect) apply(c *Core) {
	d := c.editDevice(e.row)
	another := d.firstSeen == 0 || d.uuid != e.uuid // the row was another client's, or has no owner
	indexed := another && c.derived && e.flags&flagSecondary == 0
	if indexed && d.firstSeen != 0 {
		c.byUUID.Remove(&d.uuid, &c.deviceTable)
	}
	if another {
		d.firstSeen = uint16(c.day())
	}
	d.uuid, d.generation, d.flags = e.uuid, e.generation, e.flags
	d.lastSeq, d.lastTag, d.project, d.lastSeen = e.lastSeq, e.lastTag, uint16(e.project), c.second
	if indexed {
		c.byUUID.Add(&e.uuid, e.row, &c.deviceTable)
	}
}

// linkEffect names a stream row's successor: the client's next stream.
type linkEffect struct{ row, next uint32 }

func (e *linkEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effLink), e.row)
	return le.AppendUint32(b, e.next)
}

func (e *linkEffect) read(r *reader) { *e = linkEffect{r.u32(), r.u32()} }

func (e *linkEffect) apply(c *Core) { c.editDevice(e.row).nextStream = e.next }

// flagsEffect sets the flags of a stream row.
type flagsEffect struct {
	row   uint32
	flags uint16
}

func (e *flagsEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effFlags), e.row)
	return le.AppendUint16(b, e.flags)
}

func (e *flagsEffect) read(r *reader) { *e = flagsEffect{r.u32(), r.u16()} }

func (e *flagsEffect) apply(c *Core) { c.editDevice(e.row).flags = e.flags }
