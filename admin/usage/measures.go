package usage

import (
	"cmp"

	"muster/admin/alerts"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/itemwords"
	"muster/license"
)

// The measures that alerts look at.

// floatingAlertsSince is the first release that has words for the rule [alerts.Floating].
const floatingAlertsSince = license.Release5

// ItemMeasures reads the measures of an item, and gives them to use after the reader's turn. It renews the item's outlook.
func (r *Reader) ItemMeasures(i *catalog.Item, outlooks *Outlooks, use func(...alerts.Measure)) {
	o, peak := outlooks.renew(r, i), r.floatingPeak(i)
	r.AfterTurn(func() {
		measures := itemMeasures(i, r.titles()(i), peak, r.now)
		if measures[0].Rule == alerts.Floating && r.agreed < floatingAlertsSince {
			measures[0].Paused = true
		}
		if canRunOut(i) {
			measures = append(measures, runsOut(i, measures[0], o, r.now))
		}
		if n := r.cat.Surplus(i, r.now); n > 0 {
			measures = append(measures, alerts.Measure{Rule: alerts.Surplus, Subject: i.Name(), Title: measures[0].Title, Value: n})
		}
		use(measures...)
	})
}

// renew returns an item's outlook, which is ready after the reader's turn. It is empty for an item that cannot
// run out at present.
func (all *Outlooks) renew(r *Reader, i *catalog.Item) *outlook {
	o := &outlook{at: r.now, terms: i.Terms, left: remaining(i)}
	if !canRunOut(i) || o.left == 0 || i.License.Suspended != "" || r.now < i.Start || r.now >= i.Expiry {
		return o
	}
	if last, ok := all.byItem.Load(i.Ordinal); ok && last.(*outlook).stillValid(i, r.now) {
		return last.(*outlook)
	}
	past := r.past(i, r.today())
	r.AfterTurn(func() {
		o.Outlook, o.enoughHistory = past.outlook()
		all.byItem.Store(i.Ordinal, o)
	})
	return o
}

// runsOut turns the measure of an item's use into when it will run out [PLAN-1]. Without a forecast, no alert begins
// or ends.
func runsOut(i *catalog.Item, m alerts.Measure, o *outlook, now int64) alerts.Measure {
	m.Watched, m.Rule, m.Expiry, m.Paused = m.Rule, alerts.RunsOut, cmp.Or(m.Again, i.Expiry), true
	if o.enoughHistory {
		after := func(days int) int64 { return now + int64(days)*calendar.DaySeconds }
		m.UsedUp, m.Early, m.Late = after(o.Days), after(o.Early), after(o.Late)
		m.Paused = fullAtPeaks(i, o.Outlook) // the alerts for seats cover this case
	}
	return m
}

// Copies measures the other copies of this server's data that have served devices in the last day.
func (r *Reader) Copies() alerts.Measure {
	m := alerts.Measure{Rule: alerts.Copied, Subject: "server"}
	r.Do(func(c *engine.Core) {
		for _, other := range c.Copies() {
			if r.now-max(other.Served, other.Found) < calendar.DaySeconds {
				m.Value++
			}
		}
	})
	return m
}

// floatingPeak is the most seats of a floating item that were in use within 24 hours; 0 for other items. With it, an
// item that is full every day causes one alert, and a short peak between two evaluations is seen.
func (r *Reader) floatingPeak(i *catalog.Item) uint64 {
	if !itemwords.IsFloating(&i.Item) {
		return 0
	}
	hour := engine.Hour.At(r.now)
	return highest(r.values(engine.Scope{Item: i.Ordinal}, engine.Concurrency, engine.Hour, hour-24, hour))
}

// itemMeasures are an item's use, and its time [ALRT-1], [ALRT-2], [ALRT-3], [ALRT-5], [SCAN-3].
func itemMeasures(i *catalog.Item, title string, floatingPeak uint64, now int64) []alerts.Measure {
	suspended := i.License.Suspended != ""
	m := alerts.Measure{
		Subject: i.Name(), Title: title, Of: i.Quota, Value: i.Usage.Held.Load(),
		Note: gaugeOf(i, now).Text(), Paused: suspended || now < i.Start || now >= i.End(),
	}
	switch i.ChargeWay {
	case license.DeviceYearly, license.DeviceQuarterly, license.DeviceMonthly, license.Server:
		m.Rule = alerts.Seats
	case license.DeviceDaily:
		m.Rule = alerts.DailySeats
	case license.Scan, license.Page:
		m.Rule, m.Again = alerts.Uses, i.NextPeriod(now)
		m.Value, m.SetAside = i.Usage.Use().Used(), i.Usage.SetAside.Load()
	case license.ConcurrentDevice, license.ConcurrentInstance:
		m.Rule, m.Of, m.Value = alerts.Overuse, i.OveruseSlots(), i.Usage.Overuse.Load()
	}
	if itemwords.IsFloating(&i.Item) {
		m.Rule, m.Of, m.Value = alerts.Floating, i.Quota, i.Usage.Held.Load()
		if floatingPeak > m.Value {
			m.Value, m.Note = floatingPeak, itemwords.UseInPeriod(&i.Item, floatingPeak)+" within the last 24 hours"
		}
	}
	expiry := alerts.Measure{Rule: alerts.Expiry, Subject: i.Name(), Title: m.Title, Expiry: i.Expiry, End: i.End(), Paused: suspended || now >= i.End()}
	if i.Ceiling > 0 {
		disputed := alerts.Measure{Rule: alerts.Disputed, Subject: i.Name(), Title: m.Title, Value: i.Usage.Disputed.Load()}
		return []alerts.Measure{m, disputed, expiry}
	}
	if m.Rule == "" { // domain: unlimited
		return []alerts.Measure{expiry}
	}
	return []alerts.Measure{m, expiry}
}

func gaugeOf(i *catalog.Item, now int64) itemwords.Gauge {
	f := itemwords.Facts{
		State: i.State(now), Used: i.Usage.Held.Load(), Waiting: i.Usage.Waiting.Load(), Overuse: i.Usage.Overuse.Load(),
	}
	if i.ChargeWay.Metered() {
		f.Used = i.Usage.Use().Used()
	}
	return itemwords.StatusOf(&i.Item, f).Gauge
}
