package lab

import (
	"context"
	"fmt"
	"math"
	"time"

	"muster/client"
	"muster/internal/spending"
	"muster/internal/words"
)

// Cost is what a load spends of the licenses of a running server [ACT-7].
type Cost struct {
	Lines  []string // one for each item that may serve it
	UsesUp bool     // one of them would have nothing left
}

// Cost asks the server of [Run.Key] what is free, and takes no seat.
func (r *Run) Cost(ctx context.Context) (cost Cost, err error) {
	list, err := client.Seats(ctx, client.SeatsOptions{LicenseKey: r.Key, Product: r.Use.Product})
	if err != nil {
		return cost, err
	}
	devices, uses := r.Plan.demand()
	for _, it := range spending.Candidates(list.Items) {
		switch {
		case it.ChargeWay.Metered():
			cost.add(uses, &it, "counts up to %s uses on %s for good; %s are left")
		case it.HasSeats():
			cost.add(devices, &it, "holds up to %s seats of %s "+heldFor(&it)+"; %s are free")
		}
	}
	return cost, nil
}

func (c *Cost) add(needed uint64, it *client.ItemSeats, format string) {
	c.Lines = append(c.Lines, "This load "+fmt.Sprintf(format, words.Number(needed), it.Name, words.Number(it.Free))+".")
	c.UsesUp = c.UsesUp || needed > 0 && needed >= it.Free
}

func heldFor(it *client.ItemSeats) string {
	if period := spending.Period(it.ChargeWay); period != "" {
		return "for " + period
	}
	return "while it runs, and until their grants end"
}

// A load without a schedule goes as fast as the server answers. These bounds are above what one load tool reaches.
const (
	rateMax     = 5e6
	findTimeMax = 10 * time.Minute
)

// demand is the most devices and uses that a plan brings. The mix is drawn at random, so it allows for four standard
// deviations.
func (p *Plan) demand() (devices, uses uint64) {
	requests := p.requests()
	most := func(weight float64) float64 {
		mean := requests * weight
		return math.Ceil(min(requests, mean+4*math.Sqrt(mean)))
	}
	shares := p.Mix.Shares()
	return uint64(p.Devices) + uint64(most(shares.New)), uint64(most(shares.Report) + most(shares.Late)*float64(max(p.LateSlots, 1)))
}

func (p *Plan) requests() (sum float64) {
	switch {
	case p.Find != nil:
		return rateMax * findTimeMax.Seconds()
	case p.Depth > 0:
		return rateMax * p.Hold.Seconds()
	}
	before := 0.0
	for _, s := range p.Stages {
		sum += (before+s.Rate)/2*s.Ramp.Seconds() + s.Rate*s.Hold.Seconds()
		before = s.Rate
	}
	return sum
}
