// Package forecast says when a quota is used up, from what was used on each day before.
//
// It mixes four simple methods: the pace of the last four weeks and of the last quarter, a trend that
// fades, and the same weeks of the year before. It tries them at earlier days of the same history, and
// the most accurate one weighs most. The error of the mix on those days gives the range.
package forecast

import (
	"math"
	"slices"
	"sort"
)

const (
	// HistoryMin is how many days of use a forecast needs.
	HistoryMin = 28
	// DaysMax is how far it looks ahead.
	DaysMax = 3 * 365

	week = 7
	year = 52 * week // the same weekday a year ago
)

// Outlook is when something runs out, in whole days from now.
type Outlook struct {
	// Days is DaysMax if it lasts longer.
	Days int
	// Early and Late are the range in which it lies four times out of five.
	Early, Late int
}

// RunOut says when an amount is used up, given the uses of each whole day until yesterday.
// enough is false if there is less history than HistoryMin days.
func RunOut(daily []uint64, left uint64) (o Outlook, enough bool) {
	return runOut(history(daily), left)
}

// Amount is what will be used in so many days, by the methods of [RunOut]; 0 with too little history.
func Amount(daily []uint64, days int) uint64 {
	uses := history(daily)
	if len(uses) < HistoryMin {
		return 0
	}
	mix, _ := test(uses, days)
	next, shape, amount := mix.next(uses), weekdays(uses), 0.0
	for day := range min(days, DaysMax) {
		amount += next(day) * shape[day%week]
	}
	const roundingError = 1e-3
	return uint64(math.Ceil(max(0, amount-roundingError)))
}

// history leaves out the days before the first use, and limits outliers.
func history(daily []uint64) []float64 {
	first := slices.IndexFunc(daily, func(n uint64) bool { return n > 0 })
	if first < 0 {
		return nil
	}
	return capOutliers(floats(daily[first:]))
}

// RoundUp rounds an estimate up to two significant digits.
func RoundUp(n uint64) uint64 {
	unit := uint64(1)
	for n/unit >= 100 {
		unit *= 10
	}
	return (n + unit - 1) / unit * unit
}

// Spent is [RunOut] for a budget that may be touched on few days: all days count, also those before its first use.
func Spent(daily []uint64, left uint64) (o Outlook, enough bool) {
	return runOut(floats(daily), left)
}

func floats(daily []uint64) []float64 {
	uses := make([]float64, len(daily))
	for i, n := range daily {
		uses[i] = float64(n)
	}
	return uses
}

// capOutliers limits single days that stand out among the weeks around them. An example is the day on which
// disputed use was accepted: the use of many days counts on it. Three similar days are no outliers.
func capOutliers(uses []float64) []float64 {
	const around, times = 13 * week, 1.5
	capped := make([]float64, len(uses))
	for i, n := range uses {
		var top [3]float64 // the highest days around
		for _, other := range uses[max(0, i-around):min(len(uses), i+around+1)] {
			for j := range top {
				if other > top[j] {
					top[j], other = other, top[j]
				}
			}
			if n <= times*top[2] { // it is no outlier
				break
			}
		}
		capped[i] = n
		if top[2] > 0 {
			capped[i] = min(n, times*top[2])
		}
	}
	return capped
}

func runOut(uses []float64, left uint64) (o Outlook, enough bool) {
	if len(uses) < HistoryMin {
		return o, false
	}
	guess := DaysMax
	if pace := mean(last(uses, 8*week)); pace > 0 {
		guess = int(min(float64(left)/pace, DaysMax))
	}
	mix, off := test(uses, guess)
	o.Days = daysFor(mix.next(uses), weekdays(uses), float64(left))
	o.Early = int(float64(o.Days) * math.Exp(-off))
	o.Late = min(int(math.Ceil(float64(o.Days+1)*math.Exp(off))), DaysMax)
	return o, true
}

// daysFor is after how many days an amount is used up, at most DaysMax.
func daysFor(next outlook, shape [week]float64, amount float64) int {
	for day := range DaysMax {
		if amount -= next(day) * shape[day%week]; amount < 0 {
			return day
		}
	}
	return DaysMax
}

// outlook is what a method expects of a day to come, counted from 0.
type outlook func(day int) float64

func (o outlook) sum(days int) (sum float64) {
	for day := range days {
		sum += o(day)
	}
	return sum
}

// methods expect something from a history; nil if it is too short for them. The first one
// serves alone while the history is too short to try them. Only the last one tells the days of a week apart.
var methods = []func(uses []float64) outlook{pace(4 * week), pace(13 * week), trend, lastYear}

// mixture has a weight for each method.
type mixture []float64

func (m mixture) next(uses []float64) outlook {
	all := make([]outlook, len(methods))
	for i, method := range methods {
		if m[i] > 0 {
			all[i] = method(uses)
		}
	}
	weekly, byDay := all[:len(all)-1], all[len(all)-1]
	ofWeek, sum := -1, 0.0
	return func(day int) float64 {
		if day/week != ofWeek {
			ofWeek, sum = day/week, 0
			for i, o := range weekly {
				if o != nil {
					sum += m[i] * o(day)
				}
			}
		}
		if byDay == nil {
			return sum
		}
		return sum + m[len(weekly)]*byDay(day)
	}
}

// past is what the methods would have expected at an earlier day, and what came.
type past struct {
	expected []float64 // -1: the method had too little history
	came     float64
}

// test tries the methods at earlier days of a history, for as many days ahead as it allows up to
// those that matter now. off is how far the mixture is off in one case of five, as a logarithm.
func test(uses []float64, days int) (m mixture, off float64) {
	const testsMax, offLeast, offUnknown = 40, 0.05, 0.7
	ahead := max(week, min(days, len(uses)/3))
	tests := []past{}
	for end := len(uses) - ahead; end >= HistoryMin && len(tests) < testsMax; end -= week {
		p := past{expected: make([]float64, len(methods))}
		for _, n := range uses[end : end+ahead] {
			p.came += n
		}
		for i, method := range methods {
			p.expected[i] = -1
			if next := method(uses[:end]); next != nil {
				p.expected[i] = next.sum(ahead)
			}
		}
		tests = append(tests, p)
	}
	m = weigh(tests)
	all := make([]float64, len(tests))
	for i, p := range tests {
		sum, weight := 0.0, 0.0
		for j, expected := range p.expected {
			if expected >= 0 {
				sum, weight = sum+m[j]*expected, weight+m[j]
			}
		}
		all[i] = math.Abs(ratio(sum/weight, p.came))
	}
	if len(all) == 0 {
		return m, offUnknown
	}
	slices.Sort(all)
	// The further beyond what could be tested, the less is known.
	return m, max(offLeast, all[len(all)*9/10]) * math.Sqrt(max(1, float64(days)/float64(ahead)))
}

// weigh gives methods weights that add up to 1, and little to those that were more wrong.
func weigh(tests []past) mixture {
	const sharpness, leastError = 4, 0.001
	m, all := make(mixture, len(methods)), 0.0
	for i := range m {
		squares, n := 0.0, 0.0
		for _, p := range tests {
			if p.expected[i] >= 0 {
				off := ratio(p.expected[i], p.came)
				squares, n = squares+off*off, n+1
			}
		}
		if n > 0 {
			m[i] = math.Pow(squares/n+leastError, -sharpness)
			all += m[i]
		}
	}
	if all == 0 { // nothing could be tested
		m[0], all = 1, 1
	}
	for i := range m {
		m[i] /= all
	}
	return m
}

func ratio(a, b float64) float64 { return math.Log((a + 1) / (b + 1)) }

// pace goes on as the last days were on average.
func pace(days int) func([]float64) outlook {
	return func(uses []float64) outlook {
		level := mean(last(uses, days))
		return func(int) float64 { return level }
	}
}

const damping = 0.93

// damped is the part of a trend that is left after each number of weeks.
var damped = func() (parts [DaysMax/week + 2]float64) {
	for weeks := range parts {
		parts[weeks] = math.Pow(damping, float64(weeks))
	}
	return parts
}()

// trend goes on as the weeks before went up or down, less so each week (Holt's method, damped).
func trend(uses []float64) outlook {
	const levelGain, slopeGain = 0.4, 0.15
	level, slope := -1.0, 0.0
	for end := len(uses)%week + week; end <= len(uses); end += week {
		n, before := mean(uses[end-week:end]), level
		if before < 0 {
			level = n
			continue
		}
		level = levelGain*n + (1-levelGain)*(level+damping*slope)
		slope = slopeGain*(level-before) + (1-slopeGain)*damping*slope
	}
	return func(day int) float64 {
		return max(0, level+slope*damping*(1-damped[day/week+1])/(1-damping))
	}
}

// lastYear goes on as the year before did from here, at the pace of today.
func lastYear(uses []float64) outlook {
	const recent = 8 * week
	if len(uses) < year+recent {
		return nil
	}
	begin := len(uses) - year
	then := mean(uses[begin-recent : begin])
	if then == 0 {
		return nil
	}
	growth := mean(last(uses, recent)) / then
	return func(day int) float64 { // the week around that day: weekdays are added later
		at := begin + day%year
		return growth * mean(uses[max(at-week/2, 0):min(at+week/2+1, len(uses))])
	}
}

// weekdays is the share of each of the next seven days in a mean day.
func weekdays(uses []float64) (shape [week]float64) {
	recent := last(uses, 8*week)
	of := mean(recent)
	for i := range shape {
		sum, n := 0.0, 0.0
		for at := len(recent) - week + i; at >= 0; at -= week {
			sum, n = sum+recent[at], n+1
		}
		if shape[i] = 1; of > 0 {
			shape[i] = sum / n / of
		}
	}
	return shape
}

func last(values []float64, n int) []float64 { return values[max(0, len(values)-n):] }

func mean(values []float64) float64 {
	sum := 0.0
	for _, v := range values {
		sum += v
	}
	return sum / float64(max(len(values), 1))
}

const (
	// LevelHistoryMin is how many days of history the forecast of a level needs.
	LevelHistoryMin = 8 * week
	levelWeeks      = 26 // that count
)

// Full says when a level reaches a limit, such as the seats that are held at most, given its peak of each whole
// day until yesterday. It goes on as the weeks before went up or down: by the median of the slopes between any two
// of them. The range has the pace of the last weeks too, and how far weeks lie off the line. enough is false if
// there is less history than LevelHistoryMin days.
func Full(daily []uint64, limit uint64) (o Outlook, enough bool) {
	first := slices.IndexFunc(daily, func(n uint64) bool { return n > 0 })
	if first < 0 {
		return o, false
	}
	peaks := []float64{} // of weeks, the newest last
	for end := len(daily); end-week >= first && len(peaks) < levelWeeks; end -= week {
		peaks = append(peaks, float64(slices.Max(daily[end-week:end])))
	}
	slices.Reverse(peaks)
	if len(peaks) < LevelHistoryMin/week {
		return o, false
	}
	slopes := slopesOf(peaks)
	slope, last := quantile(slopes, 0.5), len(peaks)-1
	recent := quantile(slopesOf(peaks[len(peaks)-LevelHistoryMin/week:]), 0.5)
	levels := make([]float64, len(peaks)) // of today, as each week says
	for i, peak := range peaks {
		levels[i] = peak + slope*float64(last-i)
	}
	slices.Sort(levels)
	reach := func(level, slope float64) int {
		switch left := float64(limit) - level; {
		case left <= 0:
			return 0
		case slope <= 0 || left/slope*week >= DaysMax:
			return DaysMax
		default:
			return int(left / slope * week)
		}
	}
	o.Days = reach(quantile(levels, 0.5), slope)
	o.Early = min(o.Days, reach(quantile(levels, 0.9), 1.5*max(slope, recent)))
	o.Late = max(o.Days, reach(quantile(levels, 0.1), 0.5*min(slope, recent))) // growth fades more often than it lasts
	return o, true
}

// slopesOf are the slopes between any two weeks, sorted.
func slopesOf(peaks []float64) (slopes []float64) {
	for i := range peaks {
		for j := i + 1; j < len(peaks); j++ {
			slopes = append(slopes, (peaks[j]-peaks[i])/float64(j-i))
		}
	}
	slices.Sort(slopes)
	return slopes
}

// quantile is that of sorted values.
func quantile(sorted []float64, q float64) float64 { return sorted[int(q*float64(len(sorted)-1)+0.5)] }

// Need is the least amount that lasts so many days, at most DaysMax; lasts says for how many days
// an amount does, by [RunOut] or [Full] of one history.
func Need(days int, lasts func(amount uint64) int) uint64 {
	enough := 1
	for enough < 1<<40 && lasts(uint64(enough)) < days {
		enough *= 2
	}
	return uint64(sort.Search(enough, func(amount int) bool { return lasts(uint64(amount)) >= days }))
}

// Level is the highest level within so many days, by [Full]; 0 with too little history.
func Level(daily []uint64, days int) uint64 {
	if _, enough := Full(daily, 0); !enough {
		return 0
	}
	return Need(days, func(level uint64) int {
		o, _ := Full(daily, level+1)
		return o.Days
	})
}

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
