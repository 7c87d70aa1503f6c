package portal

import (
	"fmt"
	"strings"

	"muster/admin"
	"muster/internal/itemwords"
	"muster/license"
)

// gauge is an item's gauge on a page, where its first number follows the server's events.
type gauge struct {
	itemwords.Gauge
	Item    string // LicenseId/ItemId
	Title   string // of the item
	Counter string // which counter of the item it shows, as events name it
}

// counterOf names the counter that an item's gauge shows.
func counterOf(i *admin.Item) string {
	switch {
	case i.Credit > 0 || i.Usage.NotReported+i.Usage.Withdrawn > 0:
		return "charged"
	case i.Way().Metered():
		return "uses"
	case i.HasBudget():
		return "overuse"
	}
	return "held"
}

// badge is a state in one or two words, with its color.
type badge struct{ Tone, Text string }

// itemRow is an item as lists show it.
type itemRow struct {
	admin.Item
	Title  string // with its id, if another item has the same
	Status itemwords.Status
	Gauge  gauge
	Badge  badge
}

func rowOf(i admin.Item) itemRow {
	s := i.Status()
	row := itemRow{
		Item: i, Title: i.Title(), Status: s, Badge: badge{s.Tone, s.Badge},
		Gauge: gauge{Gauge: s.Gauge, Item: i.Name, Title: i.Title(), Counter: counterOf(&i)},
	}
	if i.Removed {
		row.Badge = badge{itemwords.Idle, "removed"}
	}
	return row
}

// SeatsOfProject is how many seats a project holds, in the list of its items.
func (r *itemRow) SeatsOfProject() uint64 {
	if r.UsedByProject == nil || r.Way().Metered() {
		return 0
	}
	return *r.UsedByProject
}

// Permits says in words what devices may ask for.
func (r *itemRow) Permits() string {
	parts := []string{r.Product}
	if len(r.Versions) > 0 {
		parts = append(parts, "version "+strings.Trim(strings.ReplaceAll(fmt.Sprint(r.Versions), " ", ", "), "[]"))
	}
	for _, word := range []string{r.Edition, r.Deployment} {
		if word != "" {
			parts = append(parts, word)
		}
	}
	if len(r.Modules) > 0 {
		parts = append(parts, license.ModulesInWords(strings.Join(r.Modules, ", ")))
	}
	return strings.Join(parts, " · ")
}
