package admin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/forecast"
	"muster/internal/quota"
	"muster/internal/web"
)

// Forecast says when the quota or the overuse budget of an item is used up, or all of its seats are held, if things go
// on as before [PLAN-1].
type Forecast struct {
	Text   string `json:"text"`             // the whole in a sentence
	Method string `json:"method,omitempty"` // how it was made [PLAN-6]
	// Day is when the quota is used up, between Early and Late in four of five cases. None of them
	// is given if the quota lasts until the license ends, or with too little history.
	Day          string `json:"day,omitempty"`
	Early        string `json:"early,omitempty"`
	Late         string `json:"late,omitempty"`
	BeforeExpiry bool   `json:"beforeExpiry"` // the quota ends before the license does, or before it starts again
}

// forecastOf is nil for items of which nothing runs out, or that are over.
func (a *shared) forecastOf(ctx context.Context, i *catalog.Item) (*Forecast, error) {
	now := a.now()
	if !canRunOut(i) || now < i.Start || now >= i.Expiry || i.Removed || i.Revoked {
		return nil, nil
	}
	if leftOf(i) == 0 {
		return &Forecast{Text: usedUp(i, now), BeforeExpiry: true}, nil
	}
	o, enough, err := a.outlookOf(ctx, i)
	if err != nil {
		return nil, err
	}
	if !enough {
		days := forecast.HistoryMin
		if i.TakesSeats() && !i.ChargeWay.BySlot() {
			days = forecast.LevelHistoryMin
		}
		return &Forecast{Text: fmt.Sprintf("there is no forecast yet: it needs %d days of use", days)}, nil
	}
	return forecastView(i, o, now), nil
}

// usedUp says what is used up of an item, and what follows.
func usedUp(i *catalog.Item, now int64) string {
	held := i.Usage.Held.Load()
	switch {
	case restIsSetAside(i):
		return "the rest of the quota is set aside for devices"
	case i.NextPeriod(now) != 0:
		return "the quota is used up; it starts again on " + FirstDay(web.UnixTime(i.NextPeriod(now)))
	case i.ChargeWay.Metered():
		return "the quota is used up"
	case i.ChargeWay.BySlot() && i.OveruseSlots() == 0:
		return fmt.Sprintf(atMost, web.Number(i.Quota))
	case i.ChargeWay.BySlot():
		return "the overuse budget is spent: " + fmt.Sprintf(atMost, web.Number(i.Quota))
	case held < i.Limit():
		return fmt.Sprintf("the quota is held, and the license tolerates %s more", web.Plural(int(i.Limit()-held), "seat", "seats"))
	}
	return "all seats are held"
}

// words are those of a forecast.
type words struct{ method, lasts, barely, ends string }

// atMost is what a spent overuse budget means.
const atMost = "no more than %s can be used at a time, and further devices are refused"

var (
	quotaWords = words{
		"this follows from what was used on each day before, by weekday, trend and season; in four of five cases, the day lies within the range",
		"the quota lasts", "the quota just lasts until %s; it may be used up from %s on", "the quota is used up",
	}
	seatWords = words{
		"this follows from the most seats that were held in each week before; in four of five cases, the day lies within the range",
		"there are seats left", "there are just seats left until %s; all may be held from %s on", "all seats are held",
	}
	overuseWords = words{
		fmt.Sprintf("this follows from what was in use above the quota on each of the last %d days; that is a short time, so the range is wide", overuseDays),
		"the overuse budget lasts", "the overuse budget just lasts until %s; it may be spent from %s on", "the overuse budget is spent",
	}
)

func wordsOf(i *catalog.Item) *words {
	switch {
	case i.ChargeWay.Metered():
		return &quotaWords
	case i.ChargeWay.BySlot():
		return &overuseWords
	}
	return &seatWords
}

// forecastView says when an item runs out, by an outlook that was made at a time.
func forecastView(i *catalog.Item, o forecast.Outlook, now int64) *Forecast {
	w := wordsOf(i)
	f := &Forecast{Method: w.method}
	day := func(days int) string { return web.UnixTime(now + int64(days)*86400).Format(time.DateOnly) }
	until, event := i.Expiry, "the license ends"
	if again := i.NextPeriod(now); again != 0 {
		until, event = again, "it starts again on "+FirstDay(web.UnixTime(again))
	}
	switch end := int((until - now) / 86400); {
	case fullAtPeaks(i, o):
		f.Text, f.BeforeExpiry = "at the busiest times, all seats are held already", true
		return f
	case o.Early >= end:
		f.Text = "at this pace, " + w.lasts + " until " + event
		return f
	case o.Days >= forecast.DaysMax: // it looks no further
		f.Text = "at this pace, " + w.lasts + " for three years at least"
		return f
	case o.Days >= end:
		f.Text = "at this pace, " + fmt.Sprintf(w.barely, event, day(o.Early))
	default:
		f.BeforeExpiry = true
		f.Text = fmt.Sprintf("at this pace, %s on %s (%s to %s), before %s", w.ends, day(o.Days), day(o.Early), day(o.Late), event)
	}
	if w == &overuseWords {
		f.Text += "; from then on, " + fmt.Sprintf(atMost, web.Number(i.Quota))
	}
	f.Day, f.Early, f.Late = day(o.Days), day(o.Early), day(o.Late)
	return f
}

// outlook is when an item runs out, as it looked at a time.
type outlook struct {
	at int64 // unix seconds
	forecast.Outlook
}

// outlookSeconds is how long an outlook counts. Of a cluster, the node that leads makes them, every day.
const outlookSeconds = 2 * 86400

// lastForecast is the forecast of an item by the last evaluation of alerts, nil if there is
// none: lists of items have no time to make them all.
func (a *shared) lastForecast(i *catalog.Item) *Forecast {
	last, ok := a.outlooks.Load(i.Ordinal)
	if !ok || i.Removed || i.Revoked || a.now() >= i.Expiry {
		return nil
	}
	o := last.(outlook)
	if leftOf(i) == 0 || a.now()-o.at > outlookSeconds || o.at < i.PeriodAt(a.now()).From {
		return nil
	}
	return forecastView(i, o.Outlook, o.at)
}

// canRunOut says whether something of an item can run out.
func canRunOut(i *catalog.Item) bool { return i.ChargeWay.Metered() || i.TakesSeats() }

// leftOf is what is left of an item without tolerance: uses that are not set aside, seats, or slots of the overuse
// budget.
func leftOf(i *catalog.Item) uint64 {
	switch {
	case i.ChargeWay.Metered():
		return quota.Above(i.Quota, i.Usage.Use().Used()+i.Usage.SetAside.Load())
	case i.ChargeWay.BySlot():
		return quota.Above(i.OveruseSlots(), i.Usage.Overuse.Load())
	}
	return quota.Above(i.Quota, i.Usage.Held.Load())
}

// restIsSetAside reports whether a quota is not used up yet, but devices hold all of its remaining uses [SCAN-4].
func restIsSetAside(i *catalog.Item) bool {
	return i.ChargeWay.Metered() && leftOf(i) == 0 && i.Usage.Use().Used() < i.Quota
}

// seatHistoryDays is the history that a forecast of seats reads.
const seatHistoryDays = 400

// outlookOf says when an item runs out; enough is false if there is too little history.
func (a *shared) outlookOf(ctx context.Context, i *catalog.Item) (o forecast.Outlook, enough bool, err error) {
	left := leftOf(i)
	switch {
	case i.ChargeWay.Metered():
		daily, err := a.dailyUses(ctx, i, forecast.DaysMax)
		o, enough = forecast.RunOut(daily, left)
		return o, enough, err
	case i.ChargeWay.BySlot():
		daily, err := a.overuse(ctx, i)
		o, enough = forecast.Spent(daily, left)
		return o, enough, err
	}
	daily, err := a.daily(ctx, i, engine.Concurrency, seatHistoryDays)
	o, enough = forecast.Full(daily, i.Quota)
	return o, enough, err
}

// fullAtPeaks says that all seats of an item are held at the busiest times already.
func fullAtPeaks(i *catalog.Item, o forecast.Outlook) bool {
	return wordsOf(i) == &seatWords && o.Days == 0
}

// daily is a measure of an item on each of so many days until yesterday.
func (a *shared) daily(ctx context.Context, i *catalog.Item, measure engine.Measure, days int) ([]uint64, error) {
	today := web.UnixTime(a.now())
	return a.dailyIn(ctx, i, measure, today.AddDate(0, 0, -days), today)
}

// dailyIn is a measure of an item on each day from one moment's until the day before another's.
func (a *shared) dailyIn(ctx context.Context, i *catalog.Item, measure engine.Measure, from, to time.Time) ([]uint64, error) {
	first, end := engine.Day.At(max(from.Unix(), 0)), engine.Day.At(to.Unix())
	if first >= end {
		return nil, nil
	}
	lines, err := a.series(ctx, span{measure: measure, grain: engine.Day, scope: engine.Scope{Item: i.Ordinal}, first: first, last: end - 1})
	daily := make([]uint64, end-first)
	for _, line := range lines { // uses have one for each module
		for day, n := range line.Values {
			daily[day] += n
		}
	}
	return daily, err
}

func sum(values []uint64) (total uint64) {
	for _, v := range values {
		total += v
	}
	return total
}

// overuseDays is for how many whole days single slots are known.
const overuseDays = historyDays - 1

// overuse is what an item used above its quota on each day until yesterday, since it was first used.
func (a *shared) overuse(ctx context.Context, i *catalog.Item) ([]uint64, error) {
	today, slots := engine.Day.At(a.now()), engine.Slot.At(86400)
	lines, err := a.series(ctx, span{measure: engine.Concurrency, grain: engine.Slot, scope: engine.Scope{Item: i.Ordinal}, first: (today - overuseDays) * slots, last: today*slots - 1})
	if err != nil {
		return nil, err
	}
	var daily []uint64
	for day := range slices.Chunk(lines[0].Values, int(slots)) {
		if daily == nil && slices.Max(day) == 0 {
			continue
		}
		over := uint64(0)
		for _, n := range day {
			over += max(n, i.Quota) - i.Quota
		}
		daily = append(daily, over)
	}
	return daily, nil
}
