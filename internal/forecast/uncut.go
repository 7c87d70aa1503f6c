package forecast

import "slices"

// weekdayUses are the uses of the latest weeks, by the day of the week.
type weekdayUses [week][]uint64

func (w *weekdayUses) add(day int, n uint64) {
	const weeks = 4
	list := append(w[day%week], n)
	w[day%week] = list[max(0, len(list)-weeks):]
}

// usual is the median of a day of the week, or otherwise if that day has no value.
func (w *weekdayUses) usual(day int, otherwise uint64) uint64 {
	list := w[day%week]
	if len(list) == 0 {
		return otherwise
	}
	return slices.Sorted(slices.Values(list))[len(list)/2]
}

// Uncut estimates the daily need from the uses of each day, and the days on which the quota ran out [STAT-7]. From such
// a day until the use resumes, each day counts like the same weekday before. whole is false if the quota ran out on
// each day with uses: the need is then at least the result.
func Uncut(daily []uint64, ranOut []bool) (need []uint64, whole bool) {
	need = slices.Clone(daily)
	var before weekdayUses
	var busiest, busiestCut uint64
	cut := false
	for day, n := range daily {
		resumes := cut
		cut = ranOut[day] || cut && n == 0
		switch {
		case busiest == 0 && ranOut[day]:
			busiestCut = max(busiestCut, n)
			need[day] = busiestCut
		case cut || resumes: // the use may have resumed late in the day
			need[day] = max(n, before.usual(day, busiest))
		case busiest > 0: // the first use may have come late, too
			before.add(day, n)
		}
		if !cut {
			busiest = max(busiest, n)
		}
	}
	return need, busiest > 0 || busiestCut == 0
}

// Usual is the most that so many days in a row need if each is a usual day of the latest weeks.
func Usual(daily []uint64, days int) (most uint64) {
	var latest weekdayUses
	for day, n := range daily {
		latest.add(day, n)
	}
	for first := range week {
		total := uint64(0)
		for day := range week {
			total += latest.usual(first+day, 0) * uint64((days-day+week-1)/week)
		}
		most = max(most, total)
	}
	return most
}
