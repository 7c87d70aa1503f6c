package storage

import (
	"slices"
	"testing"

	"muster/engine/catalog"
)

func TestObjectsInTxn(t *testing.T) {
	for size, want := range map[int]int{0: txnObjectsMax, 1000: txnBytesMax / 1000, 1 << 20: 1} {
		if got := objectsInTxn(slices.Repeat([]catalog.Object{{Data: make([]byte, size)}}, 1000)); got != want {
			t.Errorf("%d objects of %d bytes share a transaction, want %d", got, size, want)
		}
	}
}
