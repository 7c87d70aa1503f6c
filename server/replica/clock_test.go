package replica_test

import (
	"testing"
	"time"

	"muster/internal/testing/proof"
)

func TestFollowersTakeTheLeadersCorrection(t *testing.T) { // [SEAT-7]
	all := startThree(t)
	leader := leaderOf(t, all)
	leader.node().Clock.Align(time.Now().Add(-10 * time.Minute).UnixNano())
	for _, m := range without(all, leader) {
		proof.Until(t, "the correction on node "+m.name, func() bool { return m.node().Clock.Correction() > 9*time.Minute })
	}
}
