package usage

import (
	"fmt"
	"slices"

	"muster/engine/catalog"
	"muster/internal/itemwords"
)

// Forecasts for items that serve the same requests [STAT-8].

// Covers finds the covers of items. It ends the reader's turn first, so ask for all items at once.
func (r *Reader) Covers(items []*catalog.Item) []catalog.Cover {
	r.EndTurn()
	succession, covers := r.cat.SuccessionAt(r.now), make([]catalog.Cover, len(items))
	for n, i := range items {
		covers[n] = succession.Of(i)
	}
	return covers
}

// supplyOf is the supply of an item, which may consist of the item alone.
func supplyOf(i *catalog.Item, cover catalog.Cover) *catalog.Supply {
	if cover.Supply != nil {
		return cover.Supply
	}
	alone := []*catalog.Item{i}
	return &catalog.Supply{Level: i.Level(), Items: alone, Counted: alone, Lead: i}
}

// leads reports whether the warnings about an item's supply are its own.
func leads(i *catalog.Item, cover catalog.Cover) bool {
	return cover.Supply == nil || cover.Supply.Lead.Ordinal == i.Ordinal
}

// renewalStartsEarly reports whether a renewal will add to an item's quota before the item expires.
func renewalStartsEarly(i *catalog.Item, cover catalog.Cover, now int64) bool {
	return cover.Renewed() && now < cover.Successor.Item.Start && cover.Successor.Item.Start < i.Expiry
}

// hasJointForecast reports whether the item carries a forecast that includes other items.
func hasJointForecast(i *catalog.Item, cover catalog.Cover, now int64) bool {
	return (cover.Supply != nil || renewalStartsEarly(i, cover, now)) && leads(i, cover) && canRunOut(i) &&
		i.State(now) == itemwords.Active && supplyOf(i, cover).Left() > 0
}

// horizon is the next change of a supply. A forecast looks no further.
type horizon struct {
	at    int64  // unix seconds
	event string // such as "the license ends"
}

func horizonOf(i *catalog.Item, cover catalog.Cover, now int64) horizon {
	h := horizon{i.Expiry, "the license ends"}
	if again := i.NextPeriod(now); again != 0 {
		h = horizon{again, "it starts again on " + itemwords.FirstDay(again)}
	}
	consider := func(other *catalog.Item, at int64, verb string, day func(int64) string) {
		if at != 0 && at < h.at {
			h = horizon{at, fmt.Sprintf("item %s %s on %s", other.Name(), verb, day(at))}
		}
	}
	for _, other := range supplyOf(i, cover).Counted {
		consider(other, other.Expiry, "ends", itemwords.LastDay)
		consider(other, other.NextPeriod(now), "starts again", itemwords.FirstDay)
	}
	if renewalStartsEarly(i, cover, now) {
		consider(cover.Successor.Item, cover.Successor.Item.Start, "starts", itemwords.FirstDay)
	}
	return h
}

// JointForecast reads the forecast of an item together with its cover, and gives it to use after the reader's turn.
// Without such a forecast, use is not called.
func (r *Reader) JointForecast(i *catalog.Item, cover catalog.Cover, use func(*Forecast)) {
	if !hasJointForecast(i, cover, r.now) {
		return
	}
	o := r.outlook(supplyOf(i, cover))
	r.AfterTurn(func() {
		if o.enoughHistory {
			use(forecastView(i, cover, o.Outlook, r.now))
		}
	})
}

// outlook reads the history of a supply. The result is ready after the reader's turn.
func (r *Reader) outlook(s *catalog.Supply) *outlook {
	o := &outlook{at: r.now, terms: s.Lead.Terms, level: s.Level}
	pasts := make([]*itemPast, len(s.Items))
	for n, i := range s.Items {
		pasts[n] = r.past(i, r.today())
	}
	r.AfterTurn(func() {
		o.Outlook, o.enoughHistory = extrapolate(s.Lead, pace(pasts...), s.Level)
	})
	return o
}

// pace is the daily use on which a forecast of some items with one charge way is based, until yesterday.
func pace(pasts ...*itemPast) (daily []uint64) {
	if len(pasts) > 0 && pasts[0].item.ChargeWay.Metered() {
		daily, _ = dailyNeed(pasts, false)
		return daily
	}
	for _, p := range pasts {
		if p.item.ChargeWay.BySlot() {
			daily = addAligned(daily, p.overuse)
		} else {
			daily = addAligned(daily, p.daily(seatHistoryDays))
		}
	}
	return daily
}

// addAligned adds two series that end with the same interval.
func addAligned(a, b []uint64) []uint64 {
	if len(a) < len(b) {
		a, b = b, a
	}
	total := slices.Clone(a)
	for n, value := range b {
		total[len(a)-len(b)+n] += value
	}
	return total
}
