package catalog

import "muster/internal/quota"

// Use is what was taken from a quota of scans or pages: in its present period, or else in the item's life [SOLD-3].
func (u *Usage) Use() quota.Use {
	return quota.Use{Counted: u.Uses.Load(), NotReported: u.NotReported.Load(), Rejected: u.Withdrawn.Load()}
}
