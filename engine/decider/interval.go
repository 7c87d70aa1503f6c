//go:build !manycheckpoints

package decider

import "time"

const (
	// checkpointSpread is how long a pass with many pages takes at least, if not half of the
	// journal until the next one is written before: all at once it would take CPU
	// and disk from the devices.
	checkpointSpread = 30 * time.Second
	// checkpointInterval starts one after so long, if anything changed.
	checkpointInterval = 5 * time.Minute
)
