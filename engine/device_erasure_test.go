package engine

import (
	"testing"
)

func TestErasureDeletesTheOperatorsLabels(t *testing.T) { // [SALE-7]
	b := newBed(t)
	p := b.imported("1", nil)
	d := b.device(p)
	d.mustCheckIn()
	b.edit(func(c *Core) error { return c.LabelDevice(d.uuid, "Anna's laptop") })
	b.batch(func() { b.core.EraseLabels(p, 0) })
	equal(t, "the labels", d.labels(), [2]string{})
	equal(t, "the entry to purge up to", b.core.LastErasure(), b.core.Index())
}
