package usage

import (
	"muster/admin/alerts"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
)

// failureHours is the period in which failures count: the present hour and the
// 23 before it [ALRT-4].
const failureHours = 24

// Failures measures the share of a project's requests that were refused [ALRT-4].
func (r *Reader) Failures(p *catalog.Project) alerts.Measure {
	scope, last := engine.Scope{Project: p.Ordinal}, engine.Hour.At(r.now)
	first := last - failureHours + 1
	m := alerts.Measure{
		Rule: alerts.Failures, Subject: p.ID, Title: p.Name,
		Value:  sum(r.values(scope, engine.Denials, engine.Hour, first, last)),
		Paused: p.Disabled || len(r.gaps(engine.Denials, engine.Hour, first, last)) > 0,
	}
	if m.Value > 0 {
		m.Of = m.Value + sum(r.values(scope, engine.Authorizations, engine.Hour, first, last))
		m.Devices = r.devicesAsking(p)
	}
	return m
}

// devicesAsking counts the distinct devices among the latest authorizations and
// denials of 24 hours, of which about 1,000 a day are kept.
func (r *Reader) devicesAsking(p *catalog.Project) uint64 {
	devices := map[[16]byte]struct{}{}
	for _, kind := range []engine.RecordKind{engine.AuthorizationRecords, engine.DenialRecords} {
		for _, day := range []uint32{r.today() - 1, r.today()} {
			for _, rec := range r.records(kind, p.Ordinal, day) {
				if rec.Time > r.now-calendar.DaySeconds && rec.UUID != [16]byte{} {
					devices[rec.UUID] = struct{}{}
				}
			}
		}
	}
	return uint64(len(devices))
}
