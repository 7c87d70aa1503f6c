//go:build !linux && !windows && !darwin

package machine

import "time"

var processStart = time.Now()

// bootClock is the time since the process started: this platform's standard
// library has no clock since boot.
func bootClock() time.Duration { return time.Since(processStart) }

// Start would name this start of this machine: this system does not tell.
func Start() string { return "" }
