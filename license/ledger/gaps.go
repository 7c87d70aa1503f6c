package ledger

import (
	"fmt"
	"slices"
	"time"

	"muster/internal/calendar"
)

// Gap is a run of days whose use is not known [SOLD-5]: the server's statistics were full, or the statement had no room
// for them. Days are counted from 1970-01-01, and both ends are included. Totals are complete all the same.
type Gap struct{ First, Last int64 }

// Gaps are in the order of time.
type Gaps []Gap

// Add adds a day that is later than all others.
func (gaps *Gaps) Add(day int64) {
	if n := len(*gaps); n > 0 && (*gaps)[n-1].Last == day-1 {
		(*gaps)[n-1].Last = day
		return
	}
	*gaps = append(*gaps, Gap{day, day})
}

// Overlap says whether a day from one unix second until before another is not known.
func (gaps Gaps) Overlap(from, to int64) bool {
	return slices.ContainsFunc(gaps, func(g Gap) bool {
		return g.First*calendar.DaySeconds < to && from < (g.Last+1)*calendar.DaySeconds
	})
}

// GapView is a [Gap] with dates, such as 2026-12-31.
type GapView struct {
	First string `json:"first"` // the first unknown day, as YYYY-MM-DD
	Last  string `json:"last"`  // the last unknown day, as YYYY-MM-DD
}

func (gaps Gaps) views() (list []GapView) {
	for _, g := range gaps {
		list = append(list, GapView{dateOf(g.First), dateOf(g.Last)})
	}
	return list
}

func dateOf(day int64) string {
	return time.Unix(day*calendar.DaySeconds, 0).UTC().Format(time.DateOnly)
}

func (gaps Gaps) findings() (list []Finding) {
	for _, g := range gaps.views() {
		list = append(list, Finding{KindNotKnown, false, fmt.Sprintf("The use of the days from %s to %s is not known: "+
			"the server or the statement had no room for it. The totals of scans and pages include it.",
			g.First, g.Last)})
	}
	return list
}
