package machine

import (
	"time"

	"golang.org/x/sys/windows"
)

// bootClock is the time since the machine started, sleep included. It cannot be set.
func bootClock() time.Duration { return windows.DurationSinceBoot() }

// Start would name this start of this machine: this system does not tell.
func Start() string { return "" }
