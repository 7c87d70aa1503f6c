package usage

import (
	"cmp"
	"fmt"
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
	// How long its devices held floating or server seats; missing if that is not known for all devices.
	HeldSeconds uint64 `json:"heldSeconds,omitempty"`
	// Its part of the item's scans, pages or seat time, from 0 to 1; missing if that is not known.
	Share float64 `json:"share,omitempty"`

	amount uint64 // of which Share is a part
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
			use.amount = use.Used
		} else {
			peaks := daily(engine.Concurrency)
			use.Used = highest(peaks)
			if !i.ChargeWay.Leased() { // these seats are held for whole days
				use.amount = sum(peaks)
			}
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
		list = append(list, ProjectUse{Name: "Former projects", Used: rest, amount: rest})
	}
	total := uint64(0)
	for n := range list {
		list[n].UsedText = r.useText(i, list[n].Used)
		total += list[n].amount
	}
	r.Projects = list
	r.setShares(total)
}

func (r *ItemReport) setShares(total uint64) {
	for n := range r.Projects {
		r.Projects[n].Share = float64(r.Projects[n].amount) / float64(max(total, 1))
	}
}

// addSeatTimes adds the time for which each project held floating and server seats. It comes from the use by device.
func (r *Reader) addSeatTimes(report *Report, p Period) {
	leased := map[*ItemReport]*catalog.Item{}
	for n := range report.Items {
		row := &report.Items[n]
		if i, ok := r.cat.ItemByName(row.Item); ok && i.ChargeWay.Leased() && row.Projects != nil {
			leased[row] = i
		}
	}
	first, last := p.useMonths(r.beginning)
	if len(leased) == 0 || !r.hasAllServed(first, last) {
		return
	}
	held := r.seatTimes(first, last)
	for row, i := range leased {
		if r.instancesNote(i, first) != "" {
			continue
		}
		for n, use := range row.Projects {
			project, _ := r.cat.Project(use.Project)
			seconds := held[engine.Scope{Project: project.Ordinal, Item: i.Ordinal}]
			row.Projects[n].HeldSeconds, row.Projects[n].amount = seconds, seconds
		}
		slices.SortStableFunc(row.Projects, func(a, b ProjectUse) int { return -cmp.Compare(a.amount, b.amount) })
		row.setShares(held[engine.Scope{Item: i.Ordinal}])
	}
}

// seatTimes adds up the seconds of some periods by item, and by item and project.
func (r *Reader) seatTimes(first, last engine.UsePeriod) map[engine.Scope]uint64 {
	held := map[engine.Scope]uint64{}
	for month := first; month <= last; month++ {
		r.visitUse(month, nil, func(u *engine.DeviceUse) {
			held[u.Scope] += u.HeldSeconds
			held[engine.Scope{Item: u.Item}] += u.HeldSeconds
		})
	}
	r.EndTurn()
	return held
}

// ShareText is Share in percent.
func (p ProjectUse) ShareText() string {
	switch {
	case p.Share == 0:
		return NotKnown
	case p.Share < 0.005:
		return "below 1 %"
	}
	return fmt.Sprintf("%.0f %%", 100*p.Share)
}

// ProjectRows gives the use by project as a table.
func (r *Report) ProjectRows(row func(...string)) {
	row("item", "description", "charge way", "project", "project name", "used", "seconds held")
	for _, i := range r.Items {
		for _, p := range i.Projects {
			held := ""
			if p.HeldSeconds > 0 {
				held = strconv.FormatUint(p.HeldSeconds, 10)
			}
			row(i.Item, i.Description, i.ChargeWay, p.Project, p.Name, strconv.FormatUint(p.Used, 10), held)
		}
		if i.Projects == nil && (i.Used > 0 || !i.Known("used")) {
			used := i.Shown("used", strconv.FormatUint(i.Used, 10))
			row(i.Item, i.Description, i.ChargeWay, "", "All projects", used, "")
		}
	}
}
