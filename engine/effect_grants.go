package engine

// grantsEffect is the Merkle root of the batch's grants.
type grantsEffect struct {
	root  [32]byte
	chain [32]byte // the chain's new head
	size  uint32
}

func (e *grantsEffect) append(b []byte) []byte {
	b = append(append(b, effGrants), e.root[:]...)
	b = append(b, e.chain[:]...)
	return le.AppendUint32(b, e.size)
}

func (e *grantsEffect) read(r *reader) {
	*e = grantsEffect{[32]byte(r.take(32)), [32]byte(r.take(32)), r.u32()}
}

func (e *grantsEffect) apply(c *Core) {
	m := (*metaRow)(c.metaTable.Edit(0, c.index))
	m.chain = e.chain
}
