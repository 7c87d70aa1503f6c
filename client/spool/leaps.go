package spool

import (
	"muster/internal/sdkspec/timing"
	"muster/license"
)

// leaps is the way back for a device without a server whose clock was far ahead [CLI-11].
//
// The time of such a device never goes back, and it can't tell a wrong clock from a long pause. So it adds up its leaps:
// the long steps in which no application ran. A newer device license takes them back. That gives a cheat no day twice,
// for time in which an application ran is no leap.
type leaps struct {
	// The newest device license so far.
	License string `json:"license"`
	Serial  uint32 `json:"serial"`
	Issued  int64  `json:"issued"` // unix seconds
	// Sum is the length of all leaps since, in milliseconds.
	Sum uint64 `json:"sum,omitempty"`
}

// adopt takes up a license, and returns how many milliseconds the time goes back for it. A higher serial number with an
// earlier time shows that the issuer's clock was ahead, and that goes back too.
func (l *leaps) adopt(g *license.Grant) (back uint64) {
	serial := uint32(0)
	if g.LicenseID == l.License {
		serial = l.Serial
	}
	if g.Issued <= l.Issued && (serial == 0 || g.Item <= serial) {
		return 0
	}
	back = l.Sum + uint64(max(0, l.Issued-g.Issued))*1000
	*l = leaps{License: g.LicenseID, Serial: max(serial, g.Item), Issued: g.Issued}
	return back
}

// length is the leap between two times in unix milliseconds, or 0 if that is none.
func (l *leaps) length(from, to uint64) uint64 {
	from = max(from, uint64(l.Issued)*1000)
	if to <= from+uint64(timing.Leap.Milliseconds()) {
		return 0
	}
	return to - from
}
