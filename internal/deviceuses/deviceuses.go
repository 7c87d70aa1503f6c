// Package deviceuses has the rules for device licenses with scans or pages. A server and the vendor's tools both issue
// such licenses, and both follow these rules [ALONE-4].
package deviceuses

import (
	"muster/license"
	"muster/protocol"
)

// Order asks for uses on one machine.
type Order struct {
	Code          license.DeviceCode
	Item          string
	Project       uint32 // on a server
	Uses          uint64
	Issued, Until int64 // unix seconds
}

// Repeats reports whether an order is an earlier one again, as after a double click or a lost answer.
func (o Order) Repeats(before Order) bool {
	sameDevice := o.Code.Client == before.Code.Client && protocol.SameDevice(before.Code.Machine, o.Code.Machine)
	sameUses := o.Item == before.Item && o.Project == before.Project && o.Uses == before.Uses && o.Until == before.Until
	return sameDevice && sameUses && o.Issued < before.Issued+license.DeviceRepeatSeconds
}

// LatestEnd is the latest end that an order at a unix second can name: that of the next period, if there is one.
func LatestEnd(it license.Item, at int64) int64 { return it.DeviceEnd(max(at, it.NextPeriod(at))) }

// Ahead returns the start of the next period if a license ends in it, and else 0. Such a license takes its uses from
// the next period. It is valid from its issue, so the machine can get it before its present license ends [PER-1].
func Ahead(it license.Item, issued, until int64) int64 {
	if next := it.NextPeriod(issued); until > next {
		return next
	}
	return 0
}
