package portal

import (
	"fmt"
	"strings"

	"muster/admin"
	"muster/internal/web"
	"muster/license"
)

// gauge is how much of an item's quota is used, in the unit of its charge way.
type gauge struct {
	Item      string // LicenseId/ItemId
	Title     string // of the item
	Counter   string // which counter of the item it shows, as events name it
	Used      uint64
	Quota     uint64
	Percent   uint64 // rounded down: 100 is all of it
	Unit      string
	Tone      string // good, near, full
	Unlimited bool
	Full      bool   // also the tolerance is used, so new devices are refused
	Note      string // what happens beyond the quota
}

// nearPercent is from where on an item is worth a look.
const nearPercent = 80

// isFloating says whether an item counts what is used at the same time, and permits nothing above its quota.
func isFloating(i *admin.Item) bool { return i.Way().BySlot() && i.OveruseBudget == 0 }

// hasBudget says whether an item may be used above its quota, while its overuse budget lasts [CDEV-2].
func hasBudget(i *admin.Item) bool { return i.Way().BySlot() && i.OveruseBudget > 0 }

// gaugeOf is an item's gauge: scans and pages that were counted, seats that are
// held; of items with an overuse budget, what is spent of it.
func gaugeOf(i *admin.Item) gauge {
	g := gauge{Item: i.Name, Title: i.Title(), Counter: "held", Used: i.Usage.Held, Quota: i.Quota, Unit: "devices"}
	limit := max(i.Usage.Limit, i.Quota)
	switch {
	case i.Way() == license.Scan:
		g.Counter, g.Used, g.Unit = "uses", i.Usage.Uses, "scans"
	case i.Way() == license.Page:
		g.Counter, g.Used, g.Unit = "uses", i.Usage.Uses, "pages"
	case i.Way() == license.Server:
		g.Unit = "servers"
	case i.Way() == license.Domain:
		g.Unlimited, g.Note = true, "unlimited under its domains"
	case isFloating(i):
		g.Unit, limit = "in use", i.Quota // no tolerance counts here
	case hasBudget(i):
		g.Counter, g.Used, g.Quota, g.Unit = "overuse", i.Usage.Overuse, i.OveruseBudget, "overuse units used"
		g.Note = web.Number(i.Quota) + " licensed at a time"
	}
	if i.Every != "" {
		g.Unit += " this " + i.Every
	}
	if i.Credit > 0 || i.Usage.NotReported+i.Usage.Withdrawn > 0 {
		g.Counter, g.Used = "charged", i.Usage.Charged
	}
	if g.Quota > 0 {
		g.Percent = g.Used * 100 / g.Quota
	}
	g.Tone = g.tone()
	switch {
	case g.Unlimited || hasBudget(i) || !i.InForce():
	case g.Used >= limit && i.Usage.Waiting > 0:
		g.Full, g.Note = true, "Full: "+waiting(i)+"."
	case g.Used >= limit:
		g.Full, g.Note = true, "Full: new devices are refused."
	case g.Used >= g.Quota:
		g.Note = "The license tolerates up to " + web.Number(i.Usage.Limit) + "."
	}
	return g
}

// waiting says how many devices are in the queue of an item.
func waiting(i *admin.Item) string {
	return web.Plural(i.Usage.Waiting, "device waits", "devices wait")
}

func (g *gauge) tone() string {
	switch {
	case g.Unlimited || g.Percent < nearPercent:
		return "good"
	case g.Used < g.Quota:
		return "near"
	}
	return "full"
}

// badge is a state in one or two words, with its color.
type badge struct{ Tone, Text string }

func stateBadge(state string) badge {
	tones := map[string]string{
		"active": "good", "in grace": "near", "not yet effective": "idle", "expired": "idle", "revoked": "bad", "suspended": "bad",
	}
	return badge{tones[state], state}
}

// itemRow is an item as lists show it.
type itemRow struct {
	admin.Item
	Title string // what people call it: its description, or its id
	Gauge gauge
	Badge badge
}

func rowOf(i admin.Item) itemRow {
	row := itemRow{Item: i, Title: i.Title(), Gauge: gaugeOf(&i), Badge: stateBadge(i.State)}
	switch g := &row.Gauge; {
	case i.Removed:
		row.Badge = badge{"idle", "removed"}
	case g.Full:
		row.Badge = badge{"bad", "full"}
	case i.State == "active" && g.Tone == "full" && !hasBudget(&i):
		row.Badge = badge{"near", "on tolerance"}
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

// Now says in a sentence how the item stands.
func (r *itemRow) Now() string {
	g := &r.Gauge
	switch {
	case !r.InForce():
		return "This item serves no devices: it is " + r.State + "."
	case g.Unlimited:
		return "Any number of devices may use this item under its domains."
	case hasBudget(&r.Item) && r.Usage.Waiting > 0:
		return web.Number(r.Quota) + " can be used at a time, and " + waiting(&r.Item) + "."
	case hasBudget(&r.Item) && g.Used >= g.Quota:
		return fmt.Sprintf("%s can be used at a time, and the budget for more is spent.", web.Number(r.Quota))
	case hasBudget(&r.Item):
		return fmt.Sprintf("%s can be used at a time, and more while the budget for it lasts.", web.Number(r.Quota))
	}
	used := fmt.Sprintf("%s of %s %ss are used", web.Number(g.Used), web.Number(g.Quota), r.ChargeWay)
	if r.Every != "" {
		used += " this " + r.Every
	}
	switch {
	case isFloating(&r.Item):
		used = fmt.Sprintf("%s of %s", web.Number(g.Used), web.Plural(g.Quota, "seat is in use", "seats are in use"))
	case !r.Way().Metered():
		used = fmt.Sprintf("%s of %s", web.Number(g.Used), web.Plural(g.Quota, "seat is held", "seats are held"))
	}
	switch {
	case r.Usage.Waiting > 0:
		return used + ", and " + waiting(&r.Item) + "."
	case g.Full:
		return used + ", so new devices are refused."
	case g.Used >= g.Quota:
		return used + ". The license tolerates up to " + web.Number(r.Usage.Limit) + "."
	}
	return used + "."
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
		parts = append(parts, strings.Join(r.Modules, ", "))
	}
	return strings.Join(parts, " · ")
}
