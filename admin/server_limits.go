package admin

import (
	"context"

	"muster/admin/alerts"
	"muster/engine"
)

// Limit says how full one of the server's tables is [SOLD-5].
type Limit struct {
	// The table: devices, counters, slots, records, items, projects, modules, waiters or device_licenses.
	Name  string `json:"name"`
	Title string `json:"title"` // what it counts, for people
	Used  uint64 `json:"used"`  // how many entries are in use
	Max   uint64 `json:"max"`   // how many entries the table may have
	// Warning says what happens at the limit, and what to do. It is given from 80 % on.
	Warning string `json:"warning,omitempty"`
}

// Percent is how full the table is, rounded down.
func (l Limit) Percent() uint64 { return l.Used * 100 / max(l.Max, 1) }

func limitMeasures(c *engine.Core) (list []alerts.Measure) {
	for _, l := range c.Limits() {
		list = append(list, alerts.Measure{Rule: alerts.Limit, Subject: l.Name, Value: l.Used, Of: l.Max})
	}
	return list
}

// limits is nil while the server starts or stops.
func (a *shared) limits(ctx context.Context) (list []Limit) {
	_ = a.Do(ctx, func(c *engine.Core) error {
		for _, m := range limitMeasures(c) {
			list = append(list, Limit{m.Subject, m.LimitTitle(), m.Value, m.Of, m.LimitWarning()})
		}
		return nil
	})
	return list
}
