package hosted

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"muster/activation/api"
	"muster/activation/hostedtest"
	"muster/activation/signer"
	"muster/client"
	"muster/license"
	"muster/license/issue"
	"muster/protocol"
)

// The terms of each license, with the defaults that docs/sell/license-models.md names.
const (
	seats         = 2    // for three devices
	scans         = 1000 // of a pack
	servedPercent = 105
	graceDays     = 7
	freeingPause  = 30 // days
	never         = math.MaxInt32
)

// seatDays is for how many days a seat lasts after the device's last contact. Floating seats are free on the next day.
var seatDays = map[license.ChargeWay]int{license.DeviceYearly: 365, license.DeviceMonthly: 30, license.ConcurrentDevice: 1}

// buyer has one license. All his counts come from what he did, and none from a server. Times are numbers of days.
type buyer struct {
	run    *Run
	random *rand.Rand
	number int
	model  issue.Model

	license, code, key string

	lastDay, renewal, refund int
	nextUse, nextFreeing     int
	scans, renewals          uint64
	devices                  [seats + 1]device
}

type device struct {
	state   client.State
	seatEnd int // the first day without a seat
}

func newBuyer(r *Run, number int) *buyer {
	b := &buyer{
		run: r, random: rand.New(rand.NewPCG(r.Seed, uint64(number))), number: number,
		model: issue.Models[number%len(issue.Models)], lastDay: never, renewal: never, refund: never, nextUse: r.today,
	}
	switch b.model.Name {
	case issue.Perpetual:
	case issue.TrialModel:
		b.lastDay = r.today + license.TrialDays - 1
	default:
		b.lastDay = b.someDay()
		b.planRenewal()
	}
	if b.random.IntN(10) == 0 {
		b.refund = b.someDay()
	}
	return b
}

// someDay is a later day, no further away than the measurement is long.
func (b *buyer) someDay() int { return b.run.today + 1 + b.random.IntN(b.run.Days) }

// planRenewal renews two of three licenses, on their last day.
func (b *buyer) planRenewal() {
	if b.random.IntN(3) > 0 {
		b.renewal = b.lastDay
	}
}

func (b *buyer) metered() bool { return b.model.ChargeWay.Metered() }

func (b *buyer) quota() uint64 {
	if b.metered() {
		return scans * (1 + b.renewals)
	}
	return seats
}

func (b *buyer) terms() signer.Terms { return signer.Terms{"Quota": fmt.Sprint(b.quota())} }

// end is the first day after the grace.
func (b *buyer) end() int {
	if b.model.Name == issue.TrialModel {
		return b.lastDay + 1
	}
	return min(b.lastDay, never-graceDays-1) + 1 + graceDays
}

// seatEnd is the end of a seat that is taken today. It lasts no longer than the license, or in the grace than that [DEV-1].
func (b *buyer) seatEnd() int {
	end := b.run.today + seatDays[b.model.ChargeWay]
	if b.run.today > b.lastDay {
		return min(end, b.end())
	}
	return min(end-1, b.lastDay) + 1
}

func (b *buyer) refunded() bool { return b.run.today >= b.refund }

// holders are the devices that have a seat.
func (b *buyer) holders() (list []*device) {
	for i := range b.devices {
		if b.devices[i].seatEnd > b.run.today {
			list = append(list, &b.devices[i])
		}
	}
	return list
}

func (b *buyer) buy(context.Context) error {
	order := api.Order{
		Customer: api.Customer{Contacts: []string{fmt.Sprintf("buyer%d@example.org", b.number)}},
		Template: b.model.Name, Terms: b.terms(),
	}
	if b.lastDay != never && b.model.Name != issue.TrialModel {
		order.LastDay = b.run.dateOf(b.lastDay)
	}
	var sold api.Entitlement
	err := b.run.vendor.Call(http.MethodPost, "entitlements", order, &sold)
	b.license, b.code = sold.License, sold.Code
	return err
}

func (b *buyer) isBusy() bool {
	return slices.Contains([]int{b.nextUse, b.renewal, b.refund, b.end()}, b.run.today)
}

func (b *buyer) liveDay(ctx context.Context) (err error) {
	switch today := b.run.today; {
	case today == b.refund:
		b.run.count("refunds")
		err = b.run.vendor.SetState(b.license, api.Revoked)
	case today == b.renewal && !b.refunded():
		err = b.renew()
	case today == b.end() && !b.refunded():
		b.run.count("expiries")
	}
	if err != nil {
		return err
	}
	return b.useProgram(ctx)
}

// renew buys more time, and for pay per use another pack.
func (b *buyer) renew() error {
	b.run.count("renewals")
	b.renewals++
	b.lastDay = b.someDay()
	b.planRenewal()
	renewal := api.Amendment{LastDay: b.run.dateOf(b.lastDay), Terms: b.terms()}
	if err := b.run.vendor.Call(http.MethodPatch, "entitlements/"+b.license, renewal, nil); err != nil {
		return err
	}
	return b.run.vendor.Arrived(b.license)
}

// call makes a request of the customers' API with the code. It tries again while the host is away.
func (b *buyer) call(ctx context.Context, method, path string, in, out any) error {
	for began := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		err := b.run.vendor.Buyer(b.code)(method, path, in, out)
		var problem interface{ Kind() string }
		if !errors.As(err, &problem) || problem.Kind() != "not-ready" || ctx.Err() != nil || time.Since(began) > time.Minute {
			return err
		}
		b.run.count("requests that the portal asked a buyer to repeat")
	}
}

// useProgram runs the program on one device. With floating seats, it runs on up to three.
func (b *buyer) useProgram(ctx context.Context) error {
	b.nextUse = b.run.today + 1 + b.random.IntN(2*b.run.Pause-1)
	if b.key == "" {
		var answer api.CodeKey
		if err := b.call(ctx, http.MethodPost, "license-key", api.Opening{Code: b.code}, &answer); err != nil {
			return err
		}
		b.key = answer.LicenseKey
	}
	last := b.random.IntN(len(b.devices))
	first := last
	if b.model.ChargeWay.BySlot() {
		first = 0
	}
	for i := first; i <= last; i++ {
		if err := b.useDevice(ctx, &b.devices[i]); err != nil {
			return fmt.Errorf("device %d: %w", i, err)
		}
	}
	return nil
}

func (b *buyer) useDevice(ctx context.Context, d *device) error {
	c, err := client.New(client.Options{LicenseKey: b.key, Vendor: b.run.ring, State: d.state, Machine: b.run.machine})
	if err != nil {
		return err
	}
	defer func() { d.state = c.State() }()
	defer c.Close()
	granted, err := b.checkIn(ctx, c, d)
	if err == nil && !granted && b.mayFree() {
		if err = b.freeSeat(ctx); err == nil {
			granted, err = b.checkIn(ctx, c, d)
		}
	}
	if err != nil || !granted {
		return err
	}
	b.run.count("reports")
	count := 1 + b.random.Uint32N(scans/4)
	b.scans += uint64(count)
	return c.Report(ctx, client.Count{Count: count})
}

// predict is the answer that a device has to get to a check-in, and the name under which that is counted.
func (b *buyer) predict(d *device) (protocol.Code, string) {
	full := len(b.holders()) >= seats && d.seatEnd <= b.run.today
	switch {
	case b.refunded():
		return protocol.InvalidItem, "refusals after a refund"
	case b.run.today >= b.end():
		return protocol.Expired, "refusals after an expiry"
	case full || b.metered() && b.scans >= b.quota()*servedPercent/100:
		return protocol.LimitExceeded, "refusals of a full license"
	}
	return protocol.OK, "grants"
}

func (b *buyer) checkIn(ctx context.Context, c *client.Client, d *device) (granted bool, err error) {
	want, event := b.predict(d)
	_, err = c.CheckIn(ctx, client.Use{Product: hostedtest.Product})
	if client.CodeOf(err) != want || want == protocol.OK && err != nil {
		return false, fmt.Errorf("the check-in gets %v; want code %d, as one of the %s", err, want, event)
	}
	b.run.count(event)
	if want == protocol.OK {
		d.seatEnd = b.seatEnd()
	}
	return want == protocol.OK, nil
}

func (b *buyer) mayFree() bool {
	served := !b.refunded() && b.run.today < b.end()
	return served && !b.metered() && !b.model.ChargeWay.BySlot() && b.run.today >= b.nextFreeing
}

// freeSeat retires a device, and a new one takes its place. One that came back would give way to others [SEAT-2].
func (b *buyer) freeSeat(ctx context.Context) error {
	b.run.count("freed seats")
	old := b.holders()[b.random.IntN(seats)]
	seat := api.SeatToFree{Item: hostedtest.Item, Device: old.state.UUID}
	*old, b.nextFreeing = device{}, b.run.today+freeingPause
	return b.call(ctx, http.MethodPost, "licenses/"+b.license+"/free-seat", seat, nil)
}
