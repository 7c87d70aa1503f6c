package sim

import (
	"fmt"

	"muster/engine"
	"muster/engine/catalog"
)

// tinyLimits says whether a seed runs with tables that are soon full. [SOLD-5]
func tinyLimits(seed uint64) bool { return seed%5 > 0 }

// shrinkHistory gives the counters and records their limits in a seed.
func shrinkHistory(config *engine.Config, seed uint64) {
	if tinyLimits(seed) {
		config.CountersMax, config.RecordsMax = uint32(1+seed%7*20), uint32(1+seed%6)
	}
}

// tablesFull says whether devices, counters and records are all at their limits.
func tablesFull(c *engine.Core) bool {
	full := map[string]bool{}
	for _, l := range c.Limits() {
		full[l.Name] = l.Used >= l.Max
	}
	return full["devices"] && full["counters"] && full["records"]
}

// compareHistory wants slots, hours and records to add up to their days, unless the server says that they are not
// known. Then they may be less, but never more.
func compareHistory(c *engine.Core, same func(what string, got, want uint64)) {
	h, today := c.History(), engine.Day.At(c.Unix())
	total := func(s engine.Scope, m engine.Measure, g engine.Grain, first, last uint32) (n uint64) {
		for _, line := range c.Series(s, m, g, first, last) {
			for _, v := range line.Values {
				n += v
			}
		}
		return n
	}
	for day := today - 40; day <= today; day++ {
		check := func(what string, got, want uint64, known bool) {
			if known || got > want {
				same(fmt.Sprintf("%s of day %d", what, day), got, want)
			}
		}
		uses := total(engine.Scope{}, engine.Uses, engine.Day, day, day)
		for g := range engine.Day {
			first, last := g.At(int64(day)*86400), g.At(int64(day+1)*86400)-1
			known := h.Gaps(engine.Uses, g, first, last) == nil
			check(fmt.Sprint("uses by grain ", g), total(engine.Scope{}, engine.Uses, g, first, last), uses, known)
		}
		for p := range catalog.All(c.Catalog().Projects) {
			denials := total(engine.Scope{Project: p.Ordinal}, engine.Denials, engine.Day, day, day)
			known := denials <= 1000 && day >= h.RecordsFrom(engine.DenialRecords)
			check("records of denials", uint64(len(c.Records(engine.DenialRecords, p.Ordinal, day))), denials, known)
		}
	}
}
