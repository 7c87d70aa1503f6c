package usage

import (
	"fmt"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/forecast"
	"muster/internal/words"
)

// QuotaNeeded says how large a quota would have been enough [PLAN-2].
type QuotaNeeded struct {
	Text string `json:"text"` // the result in a sentence
	// How the first step relates to the need: exact, at-least, at-most, or estimate, which promises nothing [STAT-7].
	Kind   forecast.Kind `json:"kind"`
	Method string        `json:"method"` // how it was calculated, in words [PLAN-6]
	Steps  []QuotaStep   `json:"steps"`  // possible quotas; the first one is the peak of the demand
	// Incomplete says that a part of the history is lost. Steps then follow from the rest, and are no advice [SOLD-5].
	Incomplete bool `json:"incomplete,omitempty"`
	// The other items that serve the same requests, as LicenseId/ItemId. The steps are for all of them together [STAT-8].
	With []string `json:"with,omitempty"`
}

// QuotaStep is a quota and for how long more was needed.
type QuotaStep struct {
	Quota   uint64 `json:"quota"`   // a possible number of seats
	Minutes int    `json:"minutes"` // for how many minutes more seats were needed
}

// QuotaNeeded reads the demand for an item with seats, and gives the result to use after the reader's turn.
// The result is nil if no seat was needed.
func (r *Reader) QuotaNeeded(i *catalog.Item, use func(*QuotaNeeded)) {
	d := r.demand(i, r.today())
	grain := r.finestGrain(i, d.first)
	first, last := r.intervalsSince(d.first, grain)
	needed, kind := r.neededIn(d.items, grain, first, last), r.kindOf(d.peak)
	r.AfterTurn(func() { use(d.quotaNeeded(i, kind, needed, int(grain.Seconds()/60), r.now)) })
}

// quotaNeeded describes the seats that were needed in intervals of some minutes each.
func (d *demand) quotaNeeded(i *catalog.Item, kind forecast.Kind, needed []uint64, each int, now int64) *QuotaNeeded {
	steps := forecast.QuotaNeeded(needed, 60/each, 8*60/each, 24*60/each, 7*24*60/each)
	if steps == nil {
		return nil
	}
	steps[0].Quota = max(steps[0].Quota, d.seats)
	e := &QuotaNeeded{Text: neededText(kind, steps[0].Quota), Kind: kind, Method: demandMethod(i, each)}
	for _, other := range inForceWith(d.pool, i, now) {
		if other.Ordinal != i.Ordinal {
			e.With = append(e.With, other.Name())
		}
	}
	if e.With != nil {
		e.Text += ", " + e.Together()
	}
	bound := ""
	if kind != forecast.Exact {
		e.Text, bound = e.Text+" ("+kind.Caution()+")", kind.Prefix()
	}
	for n, s := range steps {
		e.Steps = append(e.Steps, QuotaStep{s.Quota, s.Over * each})
		if n > 0 {
			e.Text += fmt.Sprintf("; with %s, more were needed for %s%s",
				words.Number(s.Quota), bound, minutesText(s.Over*each))
		}
	}
	if d.unknown != "" {
		e.Incomplete, e.Text = true, "the quota that would have been enough is "+NotKnown
		e.Method = fmt.Sprintf("%s in the last %d days, but %s",
			neededText(kind, steps[0].Quota), quotaNeededDays, d.unknown)
	}
	return e
}

func neededText(kind forecast.Kind, seats uint64) string {
	if kind == forecast.Exact {
		return words.Number(seats) + " would have been enough for all"
	}
	return kind.Of(seats) + " were needed at a time"
}

// Together names the other items that the numbers include; "" if there is none.
func (e *QuotaNeeded) Together() string {
	switch {
	case len(e.With) == 0:
		return ""
	case len(e.With) > 3:
		return fmt.Sprintf("together with %d other items", len(e.With))
	}
	return "together with " + words.Joined(e.With, "and")
}

func demandMethod(i *catalog.Item, each int) string {
	return fmt.Sprintf("this counts the seats that were in use, awaited or refused at one time in the last %d days, "+
		"in steps of %s. A refused device counts until it gets a seat, or for %s after it last asked. "+
		"Refusals by a project's cap or reserve are left out. "+kindsMethod,
		quotaNeededDays, minutesText(each), minutesText(int(engine.PatienceSeconds(i)/60)))
}

// minutesText formats minutes as rounded minutes, hours or days.
func minutesText(minutes int) string {
	switch {
	case minutes < 120:
		return words.Plural(minutes, "minute", "minutes")
	case minutes < 2*24*60:
		return words.Plural((minutes+30)/60, "hour", "hours")
	}
	return words.Plural((minutes+12*60)/(24*60), "day", "days")
}
