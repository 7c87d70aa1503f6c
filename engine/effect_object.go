package engine

import (
	"bytes"

	"muster/engine/catalog"
)

// objectEffect writes a catalog object, or deletes it.
type objectEffect struct {
	key  catalog.ObjectKey
	data []byte // empty: deleted
}

func (e *objectEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effObject, byte(e.key.Kind)), e.key.ID)
	b = le.AppendUint32(b, uint32(len(e.data)))
	return append(b, e.data...)
}

func (e *objectEffect) read(r *reader) {
	e.key = catalog.ObjectKey{Kind: catalog.ObjectKind(r.u8()), ID: r.u32()}
	e.data = r.take(int(r.u32()))
}

func (e *objectEffect) apply(c *Core) {
	o := catalog.Object{Key: e.key, Index: c.index, Data: bytes.Clone(e.data)}
	if !c.objects.Set(o) || !c.derived {
		return
	}
	if err := c.Apply(o); err != nil {
		c.fault = err
	}
	if c.making && e.key.Kind == catalog.ObjectItem { // so that its quota's row stands among the first
		c.counters.rowOf(counterKey{item: e.key.ID})
	}
}
