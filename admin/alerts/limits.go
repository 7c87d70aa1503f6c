package alerts

import "cmp"

// limitPercent is from where on a table of the server is nearly full.
const limitPercent = 80

// LimitsHelp is the manual's table of limits, from the portal's root.
const LimitsHelp = "help/reference/limits"

const secondServer = " The limit is fixed: plan a second server."

// limits has the words for each table: what it counts, what happens at its limit, and what to do.
var limits = map[string]struct{ title, advice string }{
	"devices": {"places for devices",
		"At the limit, new devices are answered busy; known ones are served. Raise the setting devices-max."},
	"counters": {"rows of counters",
		"At the limit, the oldest statistics are given up; quotas are still enforced. Raise the setting counters-max."},
	"slots": {"rows of concurrent use",
		"They take memory for 30 days; quotas are still enforced. Check the memory, and raise the setting devices-max."},
	"records": {"pages of single records",
		"At the limit, single records are kept for less than 35 days, refusals the longest. " +
			"Raise the setting records-max."},
	"device_use": {"rows of this month's use by device",
		"At the limit, further use is shown together as others; quotas are still enforced. " +
			"If you don't need these numbers, run: muster device count-use off."},
	"items":    {"items", "At the limit, license files with new items are refused." + secondServer},
	"projects": {"projects", "At the limit, no project can be created." + secondServer},
	"modules":  {"names of modules", "At the limit, license files with new modules are refused." + secondServer},
	"waiters": {"places in queues",
		"At the limit, devices get error 120 instead of waiting. Free seats, or ask your vendor for a larger quota."},
	"device_licenses": {"device licenses",
		"At the limit, no device license can be issued until one ends." + secondServer},
}

// LimitTitle says what a measure of the rule [Limit] counts.
func (m *Measure) LimitTitle() string { return cmp.Or(limits[m.Subject].title, m.Subject) }

// LimitWarning says what happens at the limit and what to do; "" unless the table is nearly full.
func (m *Measure) LimitWarning() string {
	if m.Rule != Limit || !m.meets(limitPercent, 0, &Thresholds{}) {
		return ""
	}
	return limits[m.Subject].advice
}
