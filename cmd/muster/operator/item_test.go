package operator

import (
	"strings"
	"testing"

	"muster/admin"
	"muster/internal/terminal"
)

// The answer about an item with seats has no field "charged".
func TestListShowsTheUsesOfAnItemWithSeats(t *testing.T) {
	var out strings.Builder
	list := &table{terminal.NewTable(&out)}
	showItems(list, []admin.Item{{Name: "L/a", ChargeWay: "concurrent-device", Usage: admin.Usage{Uses: 777}}})
	if err := list.w.Flush(); err != nil || !strings.Contains(out.String(), " 777 ") {
		t.Errorf("got %q, %v; want 777 uses", out.String(), err)
	}
}
