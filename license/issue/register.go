package issue

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"muster/internal/deviceuses"
	"muster/license"
	"muster/protocol"
)

// RegisterMax bounds the device licenses of one license.
const RegisterMax = 20_000

// Register is the device licenses that were issued for one license, oldest first. It holds them against what was
// bought [ALONE-4]:
//
//   - A machine holds a seat until its last device license ends, or until another machine replaces it, which is a move.
//     The move of a base also frees that machine's seats of add-ons.
//   - Uses count from their issue, for good or for the period of the quota. A last day in the next period takes them
//     from that period.
//
// A device license can't be revoked. So a machine that was replaced could go on: that is what the limit on moves is for.
type Register []Registered

// Registered is one device license.
type Registered struct {
	Serial   uint32             `json:"serial"`
	Item     string             `json:"item"`
	Code     license.DeviceCode `json:"code"`
	Label    string             `json:"label,omitempty"`
	Uses     uint32             `json:"uses,omitempty"`
	Issued   int64              `json:"issued"` // unix seconds, like Until
	Until    int64              `json:"until"`
	Terms    string             `json:"terms"`              // fingerprint of the item at that time
	Replaces uint32             `json:"replaces,omitempty"` // serial number of a license of the machine before
	Ahead    int64              `json:"ahead,omitempty"`    // start of the next period, if its uses count there
	Base     string             `json:"base,omitempty"`     // of an add-on: the item whose move ends this seat too
}

// Device is what [Signer.DeviceLicense] needs to sign it.
func (r *Registered) Device() Device {
	return Device{Item: r.Item, Code: r.Code, Serial: r.Serial, Uses: r.Uses, Until: r.Until}
}

// HasTermsOf reports whether the license was issued with the terms that its item has in a file.
func (r *Registered) HasTermsOf(f *license.File) bool {
	it, err := r.Device().ItemOf(f)
	return err == nil && r.Terms == fingerprint(f, it)
}

// counted is the unix second at which its uses count.
func (r *Registered) counted() int64 { return cmp.Or(r.Ahead, r.Issued) }

func (r *Registered) order() deviceuses.Order {
	return deviceuses.Order{Code: r.Code, Item: r.Item, Uses: uint64(r.Uses), Issued: r.Issued, Until: r.Until}
}

// on reports whether the license is for an item on the machine of a code. A copy of an application's files has the
// same client UUID, and is another machine.
func (r *Registered) on(item string, code license.DeviceCode) bool {
	return r.Item == item && r.Code.Client == code.Client && protocol.SameDevice(r.Code.Machine, code.Machine)
}

// DeviceOrder asks for a device license. Its Serial is left out.
type DeviceOrder struct {
	Device
	Label     string
	Replaces  uint32 // serial number of a device license whose seat this machine takes over; 0: none
	MovesLeft int
	// Reissue makes a new license also for a machine that has the same one. It takes back the time of a device whose clock
	// was ahead.
	Reissue bool
}

// Plan checks an order against a license at a unix second, and returns the next entry of the register. known says that
// the register has that license already: the same machine has asked for the same again.
func (r Register) Plan(f *license.File, o DeviceOrder, at int64) (next Registered, known bool, err error) {
	it, err := o.ItemOf(f)
	if err != nil {
		return next, false, err
	}
	next = Registered{
		Serial: uint32(len(r) + 1), Item: it.ID, Code: o.Code, Label: o.Label, Uses: o.Uses, Issued: at,
		Terms: fingerprint(f, it), Replaces: o.Replaces,
	}
	if next.Until, err = r.end(f, it, o.Device, at); err != nil {
		return next, false, err
	}
	if base, _ := f.Required(it); it.LeavesTo(&base) {
		next.Base = base.ID
	}
	if err := protocol.CheckLabel(o.Label); err != nil {
		return next, false, fault(0, "label", "%v", err)
	}
	if it.ChargeWay.Metered() {
		known, err = r.planUses(it, &next)
	} else {
		known, err = r.planSeat(it, &next, o)
	}
	if err == nil && !known && len(r) >= RegisterMax {
		err = fault(0, "", "license %s has %d device licenses, which is the limit; issue a second license", f.LicenseID, len(r))
	}
	return next, known, err
}

// end is [Device.End], within the machine's seat of the base if the item is an add-on.
func (r Register) end(f *license.File, it license.Item, d Device, at int64) (int64, error) {
	end, err := d.End(f, it, at)
	base, here := f.Required(it)
	if err != nil || !here {
		return end, err
	}
	withBase, err := it.LatestDeviceEndWith(&base, r.seatEnd(base.ID, d.Code, at), d.Until)
	if err != nil {
		return 0, fault(0, "", "item %s: %v", it.ID, err)
	}
	return min(end, withBase), nil
}

func fingerprint(f *license.File, it license.Item) string {
	required, _ := f.Required(it)
	it.Quota = 0 // more seats are no reason for a new license
	sum := sha256.Sum256(fmt.Append(nil, it.Fields(), required.End()))
	return hex.EncodeToString(sum[:8])
}

func (r Register) planUses(it license.Item, next *Registered) (known bool, err error) {
	if next.Replaces != 0 {
		return false, fault(0, "replaces", "uses can't move to another machine; issue new ones")
	}
	for _, before := range slices.Backward(r) {
		if before.Terms == next.Terms && next.order().Repeats(before.order()) {
			*next = before
			return true, nil
		}
	}
	next.Ahead = deviceuses.Ahead(it, next.Issued, next.Until)
	if left := r.Left(it, next.counted()); uint64(next.Uses) > left {
		return false, fault(0, "uses", "item %s has %d %ss left; choose fewer, or buy more", it.ID, left, it.ChargeWay)
	}
	return false, nil
}

func (r Register) planSeat(it license.Item, next *Registered, o DeviceOrder) (known bool, err error) {
	holders, from := r.Holders(it.ID, next.Issued), next.Issued
	if i := slices.IndexFunc(holders, func(h Registered) bool { return h.on(it.ID, next.Code) }); i >= 0 {
		own := holders[i]
		newest := r[own.Serial-1]
		postdated := newest.Issued > next.Issued+license.DeviceRepeatSeconds // the issuer's clock was ahead
		if newest.Terms == next.Terms && next.Until == newest.Until && !o.Reissue && !postdated {
			*next = newest
			return true, nil
		}
		// It keeps its first mark, so that a series of small changes does not lead to another machine.
		next.Code, next.Replaces, from, holders = own.Code, 0, own.Until, slices.Delete(holders, i, i+1)
		if next.Label == "" {
			next.Label = own.Label
		}
	}
	if next.Replaces != 0 {
		if holders, err = r.withoutReplaced(holders, next, o.MovesLeft); err != nil {
			return false, err
		}
	}
	// After a quota was lowered, more machines may hold a seat than it has. Only so many get more time, or other terms.
	var lasting, alike uint64
	for _, h := range holders {
		if h.Until > from {
			lasting++
		}
		if h.Terms == next.Terms {
			alike++
		}
	}
	if next.Until > from && lasting >= it.Quota || alike >= it.Quota {
		if it.Quota == 1 {
			return false, fault(0, "replaces", "the only seat of item %s is taken; "+
				"replace that machine, or buy more seats", it.ID)
		}
		return false, fault(0, "replaces", "all %d seats of item %s are taken; replace one of these machines, or buy more seats", it.Quota, it.ID)
	}
	return false, nil
}

func (r Register) withoutReplaced(holders []Registered, next *Registered, movesLeft int) ([]Registered, error) {
	i := -1
	if int(next.Replaces) <= len(r) {
		i = slices.IndexFunc(holders, func(h Registered) bool { return h.Item == r[next.Replaces-1].Item && h.Code == r[next.Replaces-1].Code })
	}
	switch {
	case i < 0:
		return nil, fault(0, "replaces", "device license %d holds no seat of item %s; choose one that does", next.Replaces, next.Item)
	case movesLeft <= 0:
		return nil, fault(0, "replaces", "replacing a machine takes a move, and none is left; the vendor can allow more")
	}
	return slices.Delete(holders, i, i+1), nil
}

// Holders are the machines that hold a seat of an item at a unix second: of each its newest license, with the latest end
// of its licenses.
func (r Register) Holders(item string, at int64) (list []Registered) {
	newest := map[license.DeviceCode]Registered{}
	for _, l := range r {
		if l.Item != item {
			r.dropAddOnsOfReplaced(newest, l)
			continue
		}
		if l.Replaces != 0 {
			delete(newest, r[l.Replaces-1].Code)
		}
		l.Until = max(l.Until, newest[l.Code].Until)
		newest[l.Code] = l
	}
	for _, l := range r {
		if h := newest[l.Code]; h.Serial == l.Serial && h.Until > at {
			list = append(list, h)
		}
	}
	return list
}

// dropAddOnsOfReplaced removes from the holders of an add-on the machine whose seat of the base has moved to l.
func (r Register) dropAddOnsOfReplaced(holders map[license.DeviceCode]Registered, l Registered) {
	if l.Replaces != 0 {
		replaced := &r[l.Replaces-1]
		maps.DeleteFunc(holders, func(code license.DeviceCode, h Registered) bool { return replaced.on(h.Base, code) })
	}
}

// Holds reports whether the machine of a code holds a seat of an item at a unix second.
func (r Register) Holds(item string, code license.DeviceCode, at int64) bool {
	return r.seatEnd(item, code, at) != 0
}

// seatEnd is the end of the seat that the machine of a code holds at a unix second, or 0.
func (r Register) seatEnd(item string, code license.DeviceCode, at int64) int64 {
	for _, h := range r.Holders(item, at) {
		if h.on(item, code) {
			return h.Until
		}
	}
	return 0
}

// EarlyEnd is the end of a machine's seat if its license has the present terms and could last longer, and else 0.
func (r Register) EarlyEnd(f *license.File, it license.Item, code license.DeviceCode, at int64) int64 {
	last, _ := r.end(f, it, Device{Code: code}, at) // 0 if the machine can get no seat
	for _, h := range r.Holders(it.ID, at) {
		if h.on(it.ID, code) && h.Until < last && h.HasTermsOf(f) {
			return h.Until
		}
	}
	return 0
}

// Left is how many seats or uses of an item can still be issued at a unix second.
func (r Register) Left(it license.Item, at int64) uint64 {
	if !it.ChargeWay.Metered() {
		return it.Quota - min(it.Quota, uint64(len(r.Holders(it.ID, at))))
	}
	used, period := uint64(0), it.PeriodAt(at)
	for _, l := range r {
		if l.Item == it.ID && it.PeriodAt(l.counted()) == period {
			used += uint64(l.Uses)
		}
	}
	return it.Quota - min(it.Quota, used)
}

// Moves is how often a machine has replaced another one.
func (r Register) Moves() (n int) {
	for _, l := range r {
		if l.Replaces != 0 {
			n++
		}
	}
	return n
}

// Check refuses a register that was not made by Plan, such as a file that somebody has edited.
func (r Register) Check() error {
	for i, l := range r {
		if int(l.Serial) != i+1 || l.Replaces >= l.Serial {
			return fmt.Errorf("entry %d is missing or was changed", i+1)
		}
	}
	return nil
}
