package usage

import (
	"cmp"
	"net/url"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/words"
)

// DeviceQuery asks for the use of devices in a day, or in whole months.
type DeviceQuery struct {
	Limit uint64 // the most rows to list; 0: all

	name        string
	first, last engine.UsePeriod
	scope       engine.Scope
	order       func(UseSums) uint64
}

var deviceOrders = map[string]func(UseSums) uint64{
	"uses":     func(s UseSums) uint64 { return s.Uses },
	"held":     func(s UseSums) uint64 { return s.HeldSeconds },
	"waited":   func(s UseSums) uint64 { return s.WaitedSeconds },
	"refusals": func(s UseSums) uint64 { return s.Refusals },
	"disputed": func(s UseSums) uint64 { return s.Disputed },
}

// ParseDeviceQuery reads the parameters period, project, item and sort, at a unix second.
func ParseDeviceQuery(cat *catalog.Catalog, values url.Values, now int64) (*DeviceQuery, error) {
	q := &DeviceQuery{
		name:  cmp.Or(values.Get("period"), words.UnixTime(now).Format("2006-01")),
		order: deviceOrders[cmp.Or(values.Get("sort"), "uses")],
	}
	if q.order == nil {
		return nil, web.BadParameter("sort", values.Get("sort"), "uses, held, waited, refusals or disputed")
	}
	var err error
	if q.scope, err = ScopeOf(cat, values); err != nil {
		return nil, err
	}
	if day, err := ParseDay("period", q.name); err == nil {
		q.first = engine.DayPeriod(engine.Day.At(day))
		q.last = q.first
		return q, nil
	}
	p, err := ParsePeriod(q.name, now)
	if err != nil {
		return nil, web.BadParameter("period", q.name,
			"a day such as 2026-11-24, a month such as 2026-11, a quarter such as 2026-Q4, a year, or term; none to come")
	}
	q.first, q.last = p.useMonths(beginning(cat, now))
	return q, nil
}

// useMonths are the first and the last month of a period, on a server that began at a unix second.
func (p Period) useMonths(beginning int64) (first, last engine.UsePeriod) {
	last = engine.MonthPeriod(dayAt(p.to) - 1)
	return min(last, engine.MonthPeriod(max(dayAt(p.from), engine.Day.At(beginning)))), last
}

// days are the first and the last day of the query.
func (q *DeviceQuery) days() (first, last uint32) {
	return engine.Day.At(q.first.Start()), engine.Day.At((q.last + 1).Start()) - 1
}

// periodName is a day such as 2026-11-24, or a month such as 2026-11.
func periodName(p engine.UsePeriod) string {
	if p.IsMonth() {
		return words.UnixTime(p.Start()).Format("2006-01")
	}
	return words.UnixTime(p.Start()).Format(time.DateOnly)
}
