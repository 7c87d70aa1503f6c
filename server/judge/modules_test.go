package judge

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"muster/admin"
	"muster/client"
	"muster/license"
	"muster/protocol"
)

// Add-ons, token pools and instances [MOD-1], [MOD-3], [INST-4].

// moduleOf is the module that a use asks for, in the words of a license file.
func moduleOf(use client.Use) string { return cmp.Or(strings.Join(use.Modules, ","), "none") }

// costs are the tokens of a pool by module, and empty for other items.
func (t terms) costs() map[string]int {
	costs := map[string]int{}
	for entry := range strings.SplitSeq(t["Tokens"], ",") {
		if module, tokens, found := strings.Cut(entry, "="); found {
			costs[module] = number(tokens)
		}
	}
	return costs
}

// lists says whether the item names a module, or "none".
func (t terms) lists(module string) bool {
	return t.costs()[module] > 0 || slices.Contains(strings.Split(t["Modules"], ","), module)
}

func (t terms) listsAny() bool { return t["Modules"]+t["Tokens"] != "" }

func (t terms) isAddOn() bool {
	return t.is(seats) && t["DependsOn"] != "" && t.listsAny() && !t.lists("none")
}

// hasModule leaves out the rule for add-ons, which needs their base.
func (t terms) hasModule(use client.Use) bool {
	return !t.listsAny() || t.lists(moduleOf(use)) || len(use.Modules) == 0 && t["Tokens"] == ""
}

// part groups a seat's grants for one module of a pool, or for one number of instances.
type part struct {
	weight      int
	until, lent time.Time
	replaced    bool // by another number of instances, while the overuse budget lasted [INST-1]
}

// parts have the names of modules, or a # and the number of instances.
type parts map[string]part

// weight is the sum over the modules, and the largest number of instances.
func (all parts) weight() int {
	tokens, instances := 0, 0
	for name, p := range all {
		switch {
		case !p.until.After(time.Now()):
		case name[0] == '#':
			instances = max(instances, p.weight)
		default:
			tokens += p.weight
		}
	}
	return tokens + instances
}

// partFor is the part that a use needs.
func (t terms) partFor(use client.Use) (name string, weight int) {
	if t["Tokens"] != "" {
		return moduleOf(use), t.costs()[moduleOf(use)]
	}
	weight = 1
	if t["ChargeWay"] == "concurrent-instance" {
		weight = max(1, int(use.Instances))
	}
	return fmt.Sprint("#", weight), weight
}

// partOf names the part of a grant. Those of pools have more than the item's ordinal.
func partOf(g *license.Grant) string {
	if g.Item > 3 && g.Flags&license.GrantDeviceLicense == 0 {
		return g.Modules[0].Name
	}
	return fmt.Sprint("#", max(1, g.Instances))
}

// weightWith is the weight of some parts after a grant for a use.
func (t terms) weightWith(held parts, use client.Use) int {
	name, weight := t.partFor(use)
	with := parts{}
	maps.Copy(with, held)
	with[name] = part{weight: weight, until: time.Now().Add(time.Second)}
	return with.weight()
}

// mostWith is the most that a device's seat can weigh after a grant for a use.
func (it *item) mostWith(d *device, use client.Use) int {
	if it.mayHold(d) == 0 {
		return it.weightWith(nil, use)
	}
	return it.weightWith(it.seats[d].parts, use)
}

// workingParts are those on which some programs of a device said last that they may work.
func (it *item) workingParts(d *device, counts func(*program) bool) parts {
	working := parts{}
	for _, p := range d.programs {
		if !p.worksOn(it) || p.ending || p.grant.Issued <= it.freed[d] || !counts(p) || it.seats[d] == nil {
			continue
		}
		name := partOf(p.grant)
		if booked := it.seats[d].parts[name]; !booked.replaced { // a revised cost applies from the next renewal
			working[name] = part{weight: cmp.Or(booked.weight, 1), until: time.Unix(p.grant.ActiveUntil, 0)}
		}
	}
	return working
}

func anyProgramCounts(*program) bool { return true }

// notePart enters a grant in its seat.
func (it *item) notePart(s *seat, g *license.Grant) {
	name, until := partOf(g), time.Unix(g.ActiveUntil, 0)
	if name[0] == '#' { // all instances of a device have the end of its seat
		until = s.until
	}
	for other, p := range s.parts {
		p.replaced = p.replaced || !it.isStrict() && other[0] == '#'
		s.parts[other] = p
	}
	p := part{weight: max(1, int(g.Instances)), until: later(s.parts[name].until, until), lent: s.parts[name].lent}
	if g.Flags&license.GrantBorrowed != 0 {
		p.lent = later(p.lent, time.Unix(g.ActiveUntil, 0))
	}
	s.parts[name] = p
}

// judgeModule follows a grant.
func (w *world) judgeModule(p *program, it *item, g *license.Grant) {
	use := useOfRequest(&p.request)
	name, weight := it.partFor(use)
	if it.terms["Tokens"] != "" && (len(g.Modules) != 1 || g.Modules[0].Name != name || int(g.Instances) != weight) {
		w.breach("[MOD-3] a grant has one module and its cost", "%v got %v for %d tokens", p, g.Modules, g.Instances)
	}
	lent := it.seats[p.device] != nil && it.seats[p.device].lent.After(time.Now())
	if len(use.Modules) > 0 || !it.isAddOn() || lent || p.request.BorrowUntil != 0 || w.keepsSeatsForWaiters() {
		return
	}
	for _, base := range w.items {
		if !base.isAddOn() && w.fits(base, p) && w.hasRoom(base, p) && w.idle[p.project] == 0 {
			w.breach("[MOD-1] a program without modules takes no add-on while a base has room", "%v got item %s", p, it.id)
		}
	}
}

// judgeStoredModules looks at the grants under which programs work, also offline.
func (w *world) judgeStoredModules() {
	for _, p := range w.programs() {
		if p.grant == nil || p.grant.Revision != w.revision || len(p.use.Modules) == 0 {
			continue
		}
		if it := w.item(p.grant.ItemID); !it.hasModule(p.use) {
			w.breach("[MOD-1] a module works only under an item that names it", "%v works on item %s", p, it.id)
		}
	}
}

// judgeTokens compares the tokens that the API shows for each module with the book.
func (w *world) judgeTokens(it *item, shown admin.Usage) {
	least, most, sum := map[string]int{}, map[string]int{}, uint64(0)
	for d, s := range it.seats {
		for name, p := range it.workingParts(d, anyProgramCounts) {
			least[name] += p.weight
		}
		for name, p := range s.parts {
			if p.until.After(time.Now()) && it.mayHold(d) > 0 {
				most[name] += p.weight
			}
		}
	}
	for module := range it.costs() {
		if n := int(shown.Tokens[module]); n < least[module] || n > most[module] {
			w.breach("[MOD-3] each module holds the tokens of its grants",
				"item %s: %s holds %d, not %d to %d", it.id, module, n, least[module], most[module])
		}
	}
	for _, n := range shown.Tokens {
		sum += n
	}
	if it.terms["Tokens"] != "" && !it.converted && sum != shown.Held {
		w.breach("[SOLD-3] the tokens of the modules add up", "item %s: %v of %d", it.id, shown.Tokens, shown.Held)
	}
}

// othersWorking are the running programs of a device that work on another item or module than p.
func (p *program) othersWorking() (others []*program) {
	for _, other := range p.programs {
		if p.grant != nil && other.grant != nil && other.grant.Item != p.grant.Item && moduleOf(other.use) != moduleOf(p.use) {
			others = append(others, other)
		}
	}
	return others
}

// judgeOthersGoOn follows a release.
func (w *world) judgeOthersGoOn(p *program, others []*program) {
	for _, other := range others {
		if !other.app.Valid() {
			w.breach("[MOD-2] a release ends no other module's grant", "%v has ended %v", p, other)
		}
	}
}

// lastingSeats lists a device's loans and its seats that are not floating, with how many seats were freed early.
func (w *world) lastingSeats(d *device) (list []string) {
	var shown admin.Device
	w.call("GET", "/api/v1/devices/"+d.uuid.String(), nil, &shown)
	for _, s := range shown.Seats {
		it := w.item(strings.TrimPrefix(s.Item, "1001/"))
		if s.Held && (it.is(byDevice) || !s.BorrowedUntil.IsZero()) {
			list = append(list, fmt.Sprint(s.Item, s.BorrowedUntil))
		}
	}
	for _, it := range w.Core.Catalog().Items[1:] {
		freed, _ := w.Core.FreedSeats(it)
		list = append(list, fmt.Sprint(freed))
	}
	return list
}

// resend makes the network deliver each check-in and release of a device twice.
func (w *world) resend(args []string) bool {
	w.device(args[0]).resends = true
	return true
}

// judgeResend delivers a request again, after its first answer.
func (w *world) judgeResend(p *program, r *protocol.Request) {
	held := func() (all []any) {
		for _, it := range w.items {
			all = append(all, w.usages()[it.id].Held, w.usages()[it.id].Tokens)
		}
		return all
	}
	before := held()
	again := w.exchange(projectID(p.project), p.address, r)
	if after := held(); !reflect.DeepEqual(before, after) {
		w.breach("[SOLD-3] a resend changes no sum", "%v has changed %v to %v", p, before, after)
	}
	if again.Kind != protocol.KindGranted {
		return
	}
	g := must(license.DeviceLicense{Grant: again.Grant}.Peek())
	it := w.item(g.ItemID)
	if it.terms["ChargeWay"] == "concurrent-instance" && !it.seats[p.device].covers(g) {
		w.breach("[SOLD-1] a resend gains nothing", "%v got %+v", p, g)
	}
}

// covers says whether the book has a grant that permits as much as another.
func (s *seat) covers(g *license.Grant) bool {
	for name, p := range s.parts {
		same := name == partOf(g) || name[0] == '#' && partOf(g)[0] == '#'
		if same && p.weight >= int(g.Instances) && p.until.Unix() >= g.ActiveUntil {
			return true
		}
	}
	return false
}
