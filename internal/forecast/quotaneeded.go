package forecast

import "slices"

// Step says for how many intervals more was needed than a quota.
type Step struct {
	Quota uint64
	Over  int
}

// QuotaNeeded says how large a quota would have been enough, given how much was needed in each
// interval: first the one that covers all, then smaller ones, each the smallest that falls
// short for no more intervals than the next of the limits, which rise.
func QuotaNeeded(needed []uint64, limits ...int) (steps []Step) {
	most := slices.Sorted(slices.Values(needed))
	slices.Reverse(most)
	if len(most) == 0 || most[0] == 0 {
		return nil
	}
	steps = []Step{{Quota: most[0]}}
	for _, limit := range limits {
		if limit >= len(most) || most[limit] == 0 {
			break
		}
		s := Step{Quota: most[limit]} // as many as limit intervals may lie above it
		if s.Over = slices.Index(most, s.Quota); s.Quota < steps[len(steps)-1].Quota {
			steps = append(steps, s)
		}
	}
	return steps
}
