package catalog

import (
	"fmt"
	"testing"
)

func TestObjectsInOrder(t *testing.T) {
	var all Objects
	put := func(id uint32, data string) { all.Set(Object{ObjectKey{ObjectProject, id}, 1, []byte(data)}) }
	expect := func(want string) {
		t.Helper()
		var dirty []uint32
		for _, o := range all.TakeDirty() {
			dirty = append(dirty, o.Key.ID)
		}
		if got := fmt.Sprint(dirty, all.IDs(ObjectProject), all.NextID(ObjectProject)); got != want {
			t.Errorf("changed, live and next ids are %s, want %s", got, want)
		}
	}
	put(9, "{}")
	put(2, "{}")
	put(5, "{}")
	expect("[2 5 9] [2 5 9] 10")
	put(9, "")
	expect("[9] [2 5] 10")
	all.MarkAll()
	expect("[2 5 9] [2 5] 10")
	expect("[] [2 5] 10")
	if n := testing.AllocsPerRun(1, func() { all.Needs() }); n > 0 {
		t.Errorf("Needs decodes objects without a newer field: %v allocations", n)
	}
}
