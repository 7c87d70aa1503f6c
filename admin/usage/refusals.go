package usage

import (
	"slices"

	"muster/engine"
	"muster/engine/catalog"
)

// refusals reads the latest refusal of each device in each project since a unix second. knownFrom is the day after
// the last one that has lost refusals, or 0.
func (r *Reader) refusals(scope engine.Scope, since int64) (all []engine.Refusal, knownFrom uint32) {
	all = r.countedRefusals(since)
	type inProject struct {
		uuid    [16]byte
		project uint32
	}
	counted := make(map[inProject]bool, len(all))
	for _, x := range all {
		counted[inProject{x.UUID, x.Project}] = true
	}
	for p := range catalog.All(r.cat.Projects) {
		if scope.Project != 0 && scope.Project != p.Ordinal {
			continue
		}
		recorded, lost := r.recordedRefusals(p, since)
		r.Do(func(c *engine.Core) {
			if at := c.LostRefusal(p.Ordinal); at >= since {
				lost = append(lost, engine.Day.At(at))
			}
		})
		if len(lost) > 0 && (scope.Item == 0 || slices.Contains(p.Items, r.cat.ItemAt(scope.Item))) {
			knownFrom = max(knownFrom, slices.Max(lost)+1)
		}
		for uuid, x := range recorded {
			if !counted[inProject{uuid, p.Ordinal}] {
				r.AfterTurn(func() { all = append(all, *x) })
			}
		}
	}
	r.EndTurn()
	return slices.DeleteFunc(all, func(x engine.Refusal) bool {
		return x.Time < since || r.cat.ProjectAt(x.Project) == nil || !scope.Includes(x.Project, x.Item)
	}), knownFrom
}

func (r *Reader) countedRefusals(since int64) []engine.Refusal {
	var parts [][]engine.Refusal
	from := uint32(0)
	r.Steps(func(c *engine.Core) bool {
		part, next := c.Refusals(since, from)
		parts, from = append(parts, part), next
		return next == 0
	})
	r.EndTurn()
	return slices.Concat(parts...)
}

// recordedRefusals are those of an older release, which has left only records, and the days that lack some.
func (r *Reader) recordedRefusals(p *catalog.Project, since int64) (all map[[16]byte]*engine.Refusal, lost []uint32) {
	if r.history.CountedFrom() <= since {
		return nil, nil
	}
	all = map[[16]byte]*engine.Refusal{}
	for day := engine.Day.At(since); day <= engine.Day.At(r.history.CountedFrom()); day++ {
		for _, rec := range slices.Backward(r.records(engine.DenialRecords, p.Ordinal, day)) {
			x := all[rec.UUID]
			if x == nil || x.Code != rec.Code {
				x = &engine.Refusal{Project: p.Ordinal, Since: rec.Time, FromRecords: true}
				all[rec.UUID] = x
			}
			x.Record = rec
			x.Times++
		}
		if r.lacksRecords(engine.DenialRecords, p, day) {
			lost = append(lost, day)
		}
	}
	delete(all, [16]byte{}) // handshakes of unknown devices
	r.markServed(all, p, engine.Day.At(since))
	return all, lost
}

// markServed finds the refused devices that were authorized afterwards. If records are missing, any later contact
// counts: another refusal would be among the denials.
func (r *Reader) markServed(all map[[16]byte]*engine.Refusal, p *catalog.Project, first uint32) {
	incomplete := false
	for day := first; day <= r.today() && len(all) > 0; day++ {
		incomplete = incomplete || r.lacksRecords(engine.AuthorizationRecords, p, day)
		for _, rec := range r.records(engine.AuthorizationRecords, p.Ordinal, day) {
			if x := all[rec.UUID]; x != nil && rec.Time >= x.Time {
				x.Served = true
			}
		}
	}
	for _, x := range all {
		if incomplete && !x.Served {
			r.Do(func(c *engine.Core) { x.Served = c.HadContact(x.UUID, p.Ordinal, x.Time+1) })
		}
	}
}
