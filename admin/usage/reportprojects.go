package usage

import (
	"cmp"
	"slices"
	"strconv"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/quota"
)

// ProjectUse is what was used of an item through one project.
type ProjectUse struct {
	Project string `json:"project,omitempty"` // the project's id; missing for projects that no longer have the item
	Name    string `json:"name"`              // what people call the project
	// Charged scans or pages, or the most in use at a time. The peaks of projects may add up to more than the item's
	// peak.
	Used     uint64 `json:"used"`
	UsedText string `json:"usedText"` // the use in words, such as "up to 3 of 10 in use"
}

// projectPairsMax bounds the pairs of a project and an item that one report reads.
const projectPairsMax = 20_000

// readProjects reads the use of an item by project. It is nil if that was not asked for, is not known, or is too much.
func (m *reportRows) readProjects(r *Reader, p *itemPast) []ProjectUse {
	from, to := m.begin(p.item, 0), dayAt(m.to)
	if !m.byProject || p.usedIn(from, to) == 0 || !p.known(from, to) {
		return nil
	}
	pairs := m.pairs + len(r.cat.ItemProjects(p.item))
	if pairs > projectPairsMax {
		m.report.ProjectsLeftOut = true
		return nil
	}
	m.pairs = pairs
	return r.useByProject(p.item, from, to)
}

// useByProject reads the use of an item through each of its projects, from one day until the day before another.
func (r *Reader) useByProject(i *catalog.Item, from, to uint32) []ProjectUse {
	list := []ProjectUse{}
	from = min(max(from, engine.Day.At(r.beginning-engine.LateSeconds)), to-1)
	for _, ordinal := range r.cat.ItemProjects(i) {
		daily := func(m engine.Measure) []uint64 {
			return r.values(engine.Scope{Project: ordinal, Item: i.Ordinal}, m, engine.Day, from, to-1)
		}
		p := r.cat.ProjectAt(ordinal)
		use := ProjectUse{Project: p.ID, Name: p.Name}
		if i.ChargeWay.Metered() {
			use.Used = quota.Use{
				Counted: sum(daily(engine.Uses)), NotReported: sum(daily(engine.NotReported)),
				Rejected: sum(daily(engine.Rejected)),
			}.Used()
		} else {
			use.Used = highest(daily(engine.Concurrency))
		}
		if use.Used > 0 {
			list = append(list, use)
		}
	}
	return list
}

// setProjects sorts the projects by their use. Scans and pages of former projects get a row of their own.
func (r *ItemReport) setProjects(i *catalog.Item, list []ProjectUse) {
	if list == nil {
		return
	}
	slices.SortStableFunc(list, func(a, b ProjectUse) int { return -cmp.Compare(a.Used, b.Used) })
	rest := r.Used
	for _, p := range list {
		rest = quota.Above(rest, p.Used)
	}
	if rest > 0 && i.ChargeWay.Metered() {
		list = append(list, ProjectUse{Name: "Former projects", Used: rest})
	}
	for n := range list {
		list[n].UsedText = r.useText(i, list[n].Used)
	}
	r.Projects = list
}

// ProjectRows gives the use by project as a table.
func (r *Report) ProjectRows(row func(...string)) {
	row("item", "description", "charge way", "project", "project name", "used")
	for _, i := range r.Items {
		for _, p := range i.Projects {
			row(i.Item, i.Description, i.ChargeWay, p.Project, p.Name, strconv.FormatUint(p.Used, 10))
		}
		if i.Projects == nil && (i.Used > 0 || !i.Known("used")) {
			row(i.Item, i.Description, i.ChargeWay, "", "All projects", i.Shown("used", strconv.FormatUint(i.Used, 10)))
		}
	}
}
