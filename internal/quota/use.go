// Package quota has the arithmetic of a quota: how much is used, and whether there is room for more. The engine, the
// admin plane, usage statements and the vendor's tools all use it, so that they agree [SOLD-3].
package quota

// Use is what was taken from a quota of scans or pages, in one period or in an item's life.
type Use struct {
	Counted     uint64 // reported by devices, or given out in device licenses
	NotReported uint64 // set aside for devices whose grants ended without a report [SCAN-4]
	Rejected    uint64 // counted, and then rejected by the operator
}

// Used is the number that is charged.
func (u Use) Used() uint64 { return Above(u.Counted+u.NotReported, u.Rejected) }

// Above returns the part of n that exceeds a limit.
func Above(n, limit uint64) uint64 { return max(n, limit) - limit }
