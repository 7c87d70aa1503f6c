//go:build !linux

package width

import "time"

// Steps of the decider are measured on Linux only.

func threadID() int64          { return 0 }
func threadCPU() time.Duration { return 0 }
