package engine

import "muster/engine/table"

// machineEffect notes on which machine a client is.
type machineEffect struct {
	owner uint32 // primary device row
	mark  uint64 // see [protocol.MachineMark], 0: not known
}

func (e *machineEffect) append(b []byte) []byte {
	return le.AppendUint64(le.AppendUint32(append(b, effMachine), e.owner), e.mark)
}

func (e *machineEffect) read(r *reader) { *e = machineEffect{r.u32(), r.u64()} }

func (e *machineEffect) apply(c *Core) {
	n := e.owner / machinesPerRow
	// The first license that binds machines may come when there are many devices. No page in
	// between is left out: a checkpoint has all of them up to the last one.
	for next := c.machineTable.Rows(); next < n && e.owner < c.deviceTable.Rows(); next = c.machineTable.Rows() {
		c.machineTable.Edit(min(n, next+table.RowsPerPage-1), c.index)
	}
	r := (*machineRow)(c.machineTable.Edit(n, c.index))
	r[e.owner%machinesPerRow] = e.mark
}
