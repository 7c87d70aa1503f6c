package usage

import (
	"muster/admin/alerts"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
)

// Failures measures, for each project, the share of its devices that were refused within 24 hours [ALRT-4].
func (r *Reader) Failures() (list []alerts.Measure) {
	since := r.now - calendar.DaySeconds + 1
	refusals, _ := r.refusals(engine.Scope{}, since)
	refused, devices := map[uint32]uint64{}, map[uint32]uint64{}
	for _, x := range refusals {
		refused[x.Project]++
		r.Do(func(c *engine.Core) {
			if !c.HadContact(x.UUID, x.Project, since) {
				devices[x.Project]++
			}
		})
	}
	if len(refusals) > 0 {
		next := uint32(0)
		r.Steps(func(c *engine.Core) bool {
			next = c.CountContacts(since, next, devices)
			return next == 0
		})
	}
	r.EndTurn()
	for p := range catalog.All(r.cat.Projects) {
		m := alerts.Measure{Rule: alerts.Failures, Subject: p.ID, Title: p.Name, Value: refused[p.Ordinal], Paused: p.Disabled}
		if m.Value > 0 {
			m.Of, m.Devices = devices[p.Ordinal], devices[p.Ordinal]
		}
		list = append(list, m)
	}
	return list
}
