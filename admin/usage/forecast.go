package usage

import (
	"fmt"
	"sync"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/forecast"
	"muster/internal/itemwords"
	"muster/internal/quota"
	"muster/internal/words"
)

// Forecast says when the quota or the overuse budget of an item is used up, or all of its seats are held, if things go
// on as before [PLAN-1].
type Forecast struct {
	Text   string `json:"text"`             // the forecast in a sentence
	Method string `json:"method,omitempty"` // how it was calculated, in words [PLAN-6]
	// The day on which the quota is used up, as YYYY-MM-DD; missing if it lasts until the license ends, or with too
	// little history.
	Day string `json:"day,omitempty"`
	// The first day of the range that is right in four of five cases, as YYYY-MM-DD.
	Early string `json:"early,omitempty"`
	// The last day of the range that is right in four of five cases, as YYYY-MM-DD.
	Late         string `json:"late,omitempty"`
	BeforeExpiry bool   `json:"beforeExpiry"` // the quota ends before the license does, or before it starts again
}

// Forecast reads the forecast of an item, and gives it to use after the reader's turn.
func (r *Reader) Forecast(i *catalog.Item, use func(*Forecast)) {
	past := r.past(i, r.today())
	r.AfterTurn(func() { use(past.forecast()) })
}

// forecast is nil for items of which nothing runs out, or that are over.
func (p *itemPast) forecast() *Forecast {
	i, now := p.item, p.now
	if !canRunOut(i) || now < i.Start || now >= i.Expiry || i.Removed || i.Revoked {
		return nil
	}
	if remaining(i) == 0 {
		return &Forecast{Text: usedUpText(i, now), BeforeExpiry: true}
	}
	if o, enough := extrapolate(i, pace(p), i.Level()); enough {
		return forecastView(i, catalog.Cover{}, o, now)
	}
	days, grain := uint32(forecast.HistoryMin), engine.Day
	if i.ChargeWay.BySlot() {
		grain = engine.Slot
	} else if i.TakesSeats() {
		days = forecast.LevelHistoryMin
	}
	f := &Forecast{Text: fmt.Sprintf("there is no forecast yet: it needs %d days of use", days)}
	if from := p.knownFrom(grain, p.today()-days, p.today()); from > p.today()-days {
		f.Text += ", and the use before " + words.Date(dayText(from)) + " is " + NotKnown
	}
	return f
}

// usedUpText describes an item that has nothing left.
func usedUpText(i *catalog.Item, now int64) string {
	held := i.Usage.Held.Load()
	switch {
	case restIsSetAside(i):
		return "the rest of the quota is set aside for devices"
	case i.NextPeriod(now) != 0:
		return "the quota is used up; it starts again on " + itemwords.FirstDay(i.NextPeriod(now))
	case i.ChargeWay.Metered():
		return "the quota is used up"
	case i.ChargeWay.BySlot():
		return "the overuse budget is spent: " + fmt.Sprintf(spentBudgetFormat, words.Number(i.Quota))
	case held < i.Limit():
		return fmt.Sprintf("the quota is held, and the license tolerates %s more", words.Plural(int(i.Limit()-held), "seat", "seats"))
	}
	return "all seats are held"
}

// forecastWords are the phrases of a forecast for one kind of limit: a quota, seats or an overuse budget.
type forecastWords struct{ method, lasts, barelyLasts, ends string }

// spentBudgetFormat describes the result of a spent overuse budget. Its argument is the quota.
const spentBudgetFormat = "no more than %s can be used at a time, and further devices are refused"

var (
	quotaWords = forecastWords{
		"this follows from what was used on each day before, by weekday, trend and season; in four of five cases, the day lies within the range",
		"the quota lasts", "the quota just lasts until %s; it may be used up from %s on", "the quota is used up",
	}
	seatWords = forecastWords{
		"this follows from the most seats that were held in each week before; in four of five cases, the day lies within the range",
		"there are seats left", "there are just seats left until %s; all may be held from %s on", "all seats are held",
	}
	overuseWords = forecastWords{
		fmt.Sprintf("this follows from what was in use above the quota on each of the last %d days; that is a short time, so the range is wide", overuseDays),
		"the overuse budget lasts", "the overuse budget just lasts until %s; it may be spent from %s on", "the overuse budget is spent",
	}
)

func wordsOf(i *catalog.Item) *forecastWords {
	switch {
	case i.ChargeWay.Metered():
		return &quotaWords
	case i.ChargeWay.BySlot():
		return &overuseWords
	}
	return &seatWords
}

// forecastView puts an outlook into words. now is the unix second at which the outlook was computed.
func forecastView(i *catalog.Item, cover catalog.Cover, o forecast.Outlook, now int64) *Forecast {
	items := supplyOf(i, cover).Counted
	f := describeOutlook(i, o, horizonOf(i, cover, now), now)
	if wordsOf(i) == &overuseWords && f.Day != "" {
		f.Text += "; from then on, " + fmt.Sprintf(spentBudgetFormat, words.Number(sumOfQuotas(items)))
	}
	if len(items) > 1 {
		f.Text = fmt.Sprintf("across %d items and %s", len(items), f.Text)
	}
	return f
}

func sumOfQuotas(items []*catalog.Item) (total uint64) {
	for _, i := range items {
		total += i.Quota
	}
	return total
}

func describeOutlook(i *catalog.Item, o forecast.Outlook, h horizon, now int64) *Forecast {
	w := wordsOf(i)
	f := &Forecast{Method: w.method}
	day := func(days int) string {
		return words.UnixTime(now + int64(days)*calendar.DaySeconds).Format(time.DateOnly)
	}
	date := func(days int) string { return words.Date(day(days)) }
	until, event := h.at, h.event
	switch end := int((until - now) / calendar.DaySeconds); {
	case fullAtPeaks(i, o):
		f.Text, f.BeforeExpiry = "at the busiest times, all seats are held already", true
		return f
	case o.Early >= end:
		f.Text = "at this pace, " + w.lasts + " until " + event
		return f
	case o.Days >= forecast.DaysMax: // the forecast ends there
		f.Text = "at this pace, " + w.lasts + " for three years at least"
		return f
	case o.Days >= end:
		f.Text = "at this pace, " + fmt.Sprintf(w.barelyLasts, event, date(o.Early))
	default:
		f.BeforeExpiry = true
		f.Text = fmt.Sprintf("at this pace, %s on %s (%s to %s), before %s", w.ends, date(o.Days), date(o.Early), date(o.Late), event)
	}
	f.Day, f.Early, f.Late = day(o.Days), day(o.Early), day(o.Late)
	return f
}

// outlook is a computed forecast of an item, with the inputs that decide how long it stays valid.
type outlook struct {
	at int64 // unix seconds
	forecast.Outlook
	enoughHistory bool
	terms         *catalog.Terms // the item's terms at that time
	level         quota.Level    // of its supply at that time
}

// stillValid reports whether a new outlook would differ by a day at most. An outlook depends only on the past days,
// the terms and the remaining quota.
func (o *outlook) stillValid(s *catalog.Supply, now int64) bool {
	before, left := o.level.Left(), s.Left()
	return o.at/calendar.DaySeconds == now/calendar.DaySeconds && o.terms == s.Lead.Terms && o.level.Quota == s.Quota &&
		left <= before && before-left <= before/forecast.DaysMax
}

// outlookSeconds is how long an outlook is shown. In a cluster, only the leader renews them, every day.
const outlookSeconds = 2 * calendar.DaySeconds

// Outlooks keeps the outlook of each item from one evaluation of alerts to the next. The zero value is empty.
type Outlooks struct {
	byItem sync.Map // *outlook, by the item's ordinal
	joint  sync.Map // *outlook of a supply, by the ordinal of its lead
}

// Forecast is the forecast of an item by the last evaluation of alerts, nil if there is
// none: lists of items have no time to make them all.
func (all *Outlooks) Forecast(i *catalog.Item, now int64) *Forecast {
	last, ok := all.byItem.Load(i.Ordinal)
	if !ok || i.Removed || i.Revoked || now >= i.Expiry {
		return nil
	}
	o := last.(*outlook)
	if !o.isCurrent(i, now) || remaining(i) == 0 {
		return nil
	}
	return forecastView(i, catalog.Cover{}, o.Outlook, o.at)
}

// JointForecast is like Forecast, for an item together with its cover.
func (all *Outlooks) JointForecast(i *catalog.Item, cover catalog.Cover, now int64) *Forecast {
	last, ok := all.storeFor(cover).Load(i.Ordinal)
	if !ok || !hasJointForecast(i, cover, now) {
		return nil
	}
	o := last.(*outlook)
	if !o.isCurrent(i, now) || o.level.Quota != supplyOf(i, cover).Quota {
		return nil
	}
	return forecastView(i, cover, o.Outlook, o.at)
}

// RunsOut is the unix second at which the forecast day begins on which an item is used up, together with its cover.
// It is 0 if the quota lasts, or if there is no forecast.
func (all *Outlooks) RunsOut(i *catalog.Item, cover catalog.Cover, now int64) int64 {
	f := all.JointForecast(i, cover, now)
	if cover.Supply == nil && !renewalStartsEarly(i, cover, now) {
		f = all.Forecast(i, now)
	}
	if f == nil || !f.BeforeExpiry || f.Day == "" {
		return 0
	}
	day, _ := time.Parse(time.DateOnly, f.Day) // describeOutlook wrote it
	return day.Unix()
}

func (all *Outlooks) storeFor(cover catalog.Cover) *sync.Map {
	if cover.Supply != nil {
		return &all.joint
	}
	return &all.byItem
}

// isCurrent reports whether the outlook can still be shown.
func (o *outlook) isCurrent(i *catalog.Item, now int64) bool {
	return o.enoughHistory && now-o.at <= outlookSeconds && o.at >= i.PeriodAt(now).From
}

// canRunOut says whether something of an item can run out. Floating seats come back every day.
func canRunOut(i *catalog.Item) bool {
	return i.ChargeWay.Metered() || i.TakesSeats() && !itemwords.IsFloating(&i.Item)
}

// remaining is an item's unused quota, without tolerance: uses that are not set aside, seats, or slots of the overuse
// budget. A floating item has no budget.
func remaining(i *catalog.Item) uint64 {
	if itemwords.IsFloating(&i.Item) {
		return 0
	}
	return i.Level().Left()
}

// restIsSetAside reports whether a quota is not used up yet, but devices hold all of its remaining uses [SCAN-4].
func restIsSetAside(i *catalog.Item) bool {
	return i.ChargeWay.Metered() && remaining(i) == 0 && i.Usage.Use().Used() < i.Quota
}

// seatHistoryDays is the history that a forecast of seats reads.
const seatHistoryDays = 400

// extrapolate says when a level of an item's kind runs out; enough is false if there is too little history.
func extrapolate(i *catalog.Item, daily []uint64, level quota.Level) (o forecast.Outlook, enough bool) {
	switch {
	case i.ChargeWay.Metered():
		return forecast.RunOut(daily, level.Left())
	case i.ChargeWay.BySlot():
		return forecast.Spent(daily, level.Left())
	}
	return forecast.Full(daily, level.Quota)
}

// fullAtPeaks says that all seats of an item are held at the busiest times already.
func fullAtPeaks(i *catalog.Item, o forecast.Outlook) bool {
	return wordsOf(i) == &seatWords && o.Days == 0
}
