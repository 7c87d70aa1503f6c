package timing

import (
	"math/rand/v2"
	"time"
)

// RetryLimit is the longest pause after a request without an answer, for a grant with so much time left [SEAT-4].
// Pauses shrink towards the grant's end, and grow again after it. Java and TypeScript have the same function.
func RetryLimit(left time.Duration) time.Duration {
	limit := max(2*RetryFirst, left/4, -left)
	return limit - rand.N(limit/4)
}
