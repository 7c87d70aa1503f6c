package usage

import (
	"slices"

	"muster/engine"
	"muster/engine/catalog"
)

// shortages are the check-ins that found no room, by the records of the last HistoryDays.
type shortages struct {
	cat       *catalog.Catalog
	all       attemptsByItem
	overQuota attemptsByItem      // without those that only a cap or a reserve refused
	lost      map[uint32][]uint32 // by project: the days on which some have no record any more
}

// attemptsByItem are check-ins by the ordinal of their item, and by device.
type attemptsByItem map[uint32]map[[16]byte][]attempt

func (a attemptsByItem) add(rec *engine.Record) {
	if a[rec.Item] == nil {
		a[rec.Item] = map[[16]byte][]attempt{}
	}
	a[rec.Item][rec.UUID] = append(a[rec.Item][rec.UUID], attempt{at: rec.Time})
}

// devices counts the devices that an item refused between two days; to is excluded.
func (a attemptsByItem) devices(i *catalog.Item, from, to uint32) (n int) {
	within := func(ask attempt) bool {
		return !ask.served && engine.Day.At(ask.at) >= from && engine.Day.At(ask.at) < to
	}
	for _, all := range a[i.Ordinal] {
		if slices.ContainsFunc(all, within) {
			n++
		}
	}
	return n
}

// refusedSince reports whether an item has refused a device since a day.
func (a attemptsByItem) refusedSince(i *catalog.Item, from uint32) bool {
	for _, all := range a[i.Ordinal] {
		if engine.Day.At(slices.MaxFunc(all, byTime).at) >= from {
			return true
		}
	}
	return false
}

// shortages reads the shortages of some projects. It finds lost records back to the day first.
func (r *Reader) shortages(projects []uint32, first uint32) *shortages {
	found := &shortages{cat: r.cat, all: attemptsByItem{}, overQuota: attemptsByItem{}, lost: map[uint32][]uint32{}}
	first = min(max(first, engine.Day.At(r.beginning)), r.today()-HistoryDays)
	for _, project := range projects {
		lost := r.denials(project, engine.NoRoom, first, func(rec *engine.Record) {
			found.all.add(rec)
			if !refusedByShare(rec) {
				found.overQuota.add(rec)
			}
		})
		if lost != nil {
			found.lost[project] = lost
		}
	}
	return found
}

// knownFrom is the day after the last day on which the item may have lost refusals, or 0 if there is none. It looks at
// the days between from and to; to is excluded.
func (f *shortages) knownFrom(i *catalog.Item, from, to uint32) (day uint32) {
	for _, project := range f.cat.ItemProjects(i) {
		lost := f.lost[project]
		end, _ := slices.BinarySearch(lost, to)
		if end > 0 && lost[end-1] >= from {
			day = max(day, lost[end-1]+1)
		}
	}
	return day
}

// projectsOfOrganizations are the projects of the items' organizations: an item may have left the project that
// refused devices.
func projectsOfOrganizations(cat *catalog.Catalog, items []*catalog.Item) (projects []uint32) {
	organizations := map[string]bool{}
	for item := range catalog.All(items) {
		organizations[item.License.File.OrganizationID] = true
	}
	for p := range catalog.All(cat.Projects) {
		if organizations[p.Organization] {
			projects = append(projects, p.Ordinal)
		}
	}
	return projects
}
