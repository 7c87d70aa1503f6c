package issue

import (
	"math/rand/v2"
	"strings"
	"testing"

	"muster/internal/testing/proof"
	"muster/license"
)

const day = 86400

func draftOf(t *testing.T, item ...string) *license.File {
	t.Helper()
	f, err := Draft(Single(fields("OrganizationID", "100"), fields(append([]string{"Product", "reader", "Expiry", "2030-12-31"}, item...)...), at), at)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// codeOf is that of a machine whose four facts differ from those of all others.
func codeOf(machine int) license.DeviceCode {
	return license.DeviceCode{Client: license.UUID{byte(machine), byte(machine >> 8)}, Machine: 0x0001_0001_0001_0001 * uint64(machine+1)}
}

// Machines ask for licenses, renew them, get new parts, are cloned and replace each other. The test keeps its own list
// of the licenses that were handed out, since none can be taken back. [ALONE-4]
func TestMachinesHoldNoMoreThanWasSold(t *testing.T) {
	proof.Slow(t)
	const machines, quota = 1000, 300
	limits := []int{0, 5, 200}
	for _, seed := range proof.Sample(len(limits), 1) {
		movesMax := limits[seed]
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		f := draftOf(t, "ChargeWay", "device-yearly", "Quota", "300")
		var register Register
		var owners []int                 // the machine of each license
		works := make([]int64, machines) // until when it has a license
		given := make([]int64, machines) // until when it has one that it may use
		count := func(until []int64, now int64) (n int) {
			for _, end := range until {
				if end > now {
					n++
				}
			}
			return n
		}
		most, now := 0, at
		for range 4000 {
			now += random.Int64N(3 * 3600)
			m := random.IntN(machines)
			order := DeviceOrder{Device: Device{Code: codeOf(m), Until: now + (1+random.Int64N(400))*day}, MovesLeft: movesMax - register.Moves()}
			if m%10 == 1 { // a clone of the machine before
				order.Code.Client = codeOf(m - 1).Client
			}
			if random.IntN(10) == 0 { // with another network card
				order.Code.Machine ^= 0x8000
			}
			if len(register) > 0 && random.IntN(8) == 0 {
				order.Replaces = uint32(1 + random.IntN(len(register)))
			}
			next, known, err := register.Plan(f, order, now)
			if err != nil && order.Replaces == 0 && count(given, now) < quota {
				t.Fatalf("seed %d: refused with %d of %d seats taken: %v", seed, count(given, now), quota, err)
			}
			if err != nil || known {
				continue
			}
			if next.Replaces != 0 {
				given[owners[next.Replaces-1]] = 0
			}
			register, owners = append(register, next), append(owners, m)
			works[m], given[m] = max(works[m], next.Until), max(given[m], next.Until)
			most = max(most, count(given, now))
			if most > quota || register.Moves() > movesMax || count(works, now) > quota+register.Moves() {
				t.Fatalf("seed %d: %d machines hold a seat and %d can work, after %d moves", seed, most, count(works, now), register.Moves())
			}
		}
		if most < quota || register.Moves() < movesMax/2 || register.Check() != nil {
			t.Errorf("seed %d: at most %d seats were taken, with %d moves; %v", seed, most, register.Moves(), register.Check())
		}
	}
}

// enter plans an order, and adds it to the register.
func (r *Register) enter(f *license.File, d Device) (Registered, error) {
	next, known, err := r.Plan(f, DeviceOrder{Device: d}, at)
	if err == nil && !known {
		*r = append(*r, next)
	}
	return next, err
}

func TestNewTermsForFewerSeats(t *testing.T) { // [ALONE-4] [OWN-1]
	f := draftOf(t, "ChargeWay", "device-yearly", "Quota", "3", "UpdatesUntil", "2027-12-31")
	var register Register
	for machine := range 3 {
		if _, err := register.enter(f, Device{Code: codeOf(machine)}); err != nil {
			t.Fatal(err)
		}
	}
	f.Items[0].Quota, f.Items[0].UpdatesUntil = 1, f.Items[0].UpdatesUntil+365*day
	for machine := range 3 {
		if _, err := register.enter(f, Device{Code: codeOf(machine)}); (err == nil) != (machine == 0) {
			t.Errorf("machine %d: %v", machine, err)
		}
	}
}

func TestEndOfDeviceLicenses(t *testing.T) { // [ALONE-3]
	f := draftOf(t, "ChargeWay", "device-yearly", "Quota", "3")
	var register Register
	short, err := register.enter(f, Device{Code: codeOf(1), Until: at + 30*day})
	if again, _ := register.enter(f, Device{Code: codeOf(1)}); err != nil || again.Until != f.Items[0].End() {
		t.Errorf("asked again without a last day, %+v became %+v: %v", short, again, err)
	}
	addOn := f.Items[0]
	addOn.ID, addOn.DependsOn, f.Items[0].Expiry = "add-on", f.Items[0].ID, at+100*day
	f.Items = append(f.Items, addOn)
	if l, err := register.enter(f, Device{Item: "add-on", Code: codeOf(1)}); err != nil || l.Until != f.Items[0].End() {
		t.Errorf("an add-on lasts until %d, its base until %d: %v", l.Until, f.Items[0].End(), err)
	}
	f.Items[0].Revoked = true
	if _, err := register.enter(f, Device{Item: "add-on", Code: codeOf(2)}); err == nil {
		t.Error("an add-on is licensed without its base")
	}
}

// draftWithAddOn has two seats of a base, and two of the add-on "fea".
func draftWithAddOn(t *testing.T) (*license.File, license.Item) {
	t.Helper()
	f := draftOf(t, "ChargeWay", "device-yearly", "Quota", "2", "Modules", "none")
	addOn := f.Items[0]
	addOn.ID, addOn.DependsOn, addOn.Modules = "fea", f.Items[0].ID, []string{"FEA"}
	f.Items = append(f.Items, addOn)
	return f, addOn
}

func TestMachineWithAnAddOnIsReplacedInOneMove(t *testing.T) { // [MOD-1] [ALONE-4]
	f, addOn := draftWithAddOn(t)
	var register Register
	for machine := range 2 {
		code := codeOf(machine)
		_, baseErr := register.enter(f, Device{Item: addOn.DependsOn, Code: code})
		code.Machine ^= 0x8000 // with another network card
		if _, err := register.enter(f, Device{Item: "fea", Code: code}); baseErr != nil || err != nil {
			t.Fatal(baseErr, err)
		}
	}
	order := DeviceOrder{Device: Device{Item: addOn.DependsOn, Code: codeOf(2)}, Replaces: 1, MovesLeft: 1}
	moved, _, err := register.Plan(f, order, at)
	if err != nil {
		t.Fatal(err)
	}
	register = append(register, moved)
	for machine, fits := range []bool{false, true, true} {
		if _, err := register.enter(f, Device{Item: "fea", Code: codeOf(machine)}); (err == nil) != fits {
			t.Errorf("machine %d: got %v, want a license: %v", machine, err, fits)
		}
	}
	if left, moves := register.Left(addOn, at), register.Moves(); left != 0 || moves != 1 {
		t.Errorf("got %d free seats after %d moves, want 0 after 1", left, moves)
	}
}

func TestAddOnNeedsTheSeatOfItsBase(t *testing.T) { // [MOD-1] [ALONE-4]
	f, addOn := draftWithAddOn(t)
	var register Register
	base, _ := register.enter(f, Device{Item: addOn.DependsOn, Code: codeOf(1), Until: at + 30*day})
	clone := license.DeviceCode{Client: codeOf(1).Client, Machine: codeOf(2).Machine}
	for d, want := range map[Device]string{
		{Item: "fea", Code: codeOf(2)}:                        "no device license for its base",
		{Item: "fea", Code: clone}:                            "no device license for its base",
		{Item: "fea", Code: codeOf(1), Until: base.Until + 1}: "extend that one first",
	} {
		if _, err := register.enter(f, d); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", d, err, want)
		}
	}
	if l, err := register.enter(f, Device{Item: "fea", Code: codeOf(1)}); err != nil || l.Until != base.Until {
		t.Errorf("the add-on lasts until %d, its base until %d: %v", l.Until, base.Until, err)
	}
	if end := register.EarlyEnd(f, addOn, codeOf(1), at); end != 0 {
		t.Errorf("got the early end %d, but the add-on can't last longer than its base", end)
	}
	base, _ = register.enter(f, Device{Item: addOn.DependsOn, Code: codeOf(1)})
	if l, err := register.enter(f, Device{Item: "fea", Code: codeOf(1)}); err != nil || l.Until != base.Until {
		t.Errorf("the add-on lasts until %d, its extended base until %d: %v", l.Until, base.Until, err)
	}
}

func TestUsesOfDevices(t *testing.T) { // [ALONE-3] [ALONE-4] [PER-1]
	f := draftOf(t, "ChargeWay", "scan", "Quota", "100", "Every", "month")
	var register Register
	for i, c := range []struct {
		after   int64
		uses    uint32
		serial  uint32
		refusal string
	}{
		{0, 60, 1, ""},
		{10, 60, 1, ""}, // a double click
		{3600, 60, 0, "has 40 scans left"},
		{3600, 0, 0, "how many scans"},
		{3600, 40, 2, ""},
		{31 * day, 100, 3, ""},
	} {
		next, known, err := register.Plan(f, DeviceOrder{Device: Device{Code: codeOf(1), Uses: c.uses}}, at+c.after)
		if err != nil {
			if c.refusal == "" || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("order %d: %v", i, err)
			}
			continue
		}
		if next.Serial != c.serial || next.Until != f.Items[0].PeriodAt(at+c.after).To {
			t.Errorf("order %d: %+v", i, next)
		}
		if !known {
			register = append(register, next)
		}
	}
}

// A machine that has its seat gets a new license on request, or if its own is from the future. [CLI-11]
func TestLicenseReissue(t *testing.T) {
	f := draftOf(t, "ChargeWay", "device-yearly", "Quota", "1")
	order := DeviceOrder{Device: Device{Code: codeOf(1)}}
	first, _, err := Register{}.Plan(f, order, at+400*day)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		at             int64
		reissue, known bool
	}{{at + 401*day, false, true}, {at + 401*day, true, false}, {at, false, false}} {
		order.Reissue = c.reissue
		next, known, err := Register{first}.Plan(f, order, c.at)
		if err != nil || known != c.known || !known && (next.Serial != 2 || next.Issued != c.at) {
			t.Errorf("%+v: %+v, known %v, %v", c, next, known, err)
		}
	}
}
