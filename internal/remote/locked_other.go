//go:build !linux

package remote

// locksKnown says whether [isLocked] can tell.
const locksKnown = false

// isLocked reports nothing: this system does not tell without the lock being tried, which would
// keep a server from starting.
func isLocked(string) bool { return false }
