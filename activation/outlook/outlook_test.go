package outlook

import (
	"fmt"
	"testing"
	"time"

	"muster/internal/calendar"
	"muster/license"
	"muster/license/ledger"
)

const daySeconds = calendar.DaySeconds

const today = 20_000 // days since 1970

// item is an item that was used for so many days, by so much on each.
func item(way license.ChargeWay, quota uint64, days int, use func(day int) uint64) *ledger.Statement {
	u := ledger.Use{Peak: !way.Metered(), First: today - int64(days), Days: make([]uint64, days+1)}
	for i := range days {
		u.Days[i] = use(i)
		if u.Peak {
			u.Total = max(u.Total, u.Days[i])
		} else {
			u.Total += u.Days[i]
		}
	}
	i := ledger.Item{Name: "L1/scan", ChargeWay: way, Quota: quota, Uses: []ledger.Use{u}}
	if way.Metered() {
		i.Totals.Uses = u.Total
	}
	return &ledger.Statement{Made: today*daySeconds + 3600, Items: []ledger.Item{i}}
}

func steady(n uint64) func(int) uint64 { return func(int) uint64 { return n } }

func TestJudge(t *testing.T) { // [PLAN-5]
	for _, c := range []struct {
		name      string
		statement *ledger.Statement
		since     int64 // days since it was activated
		left      int64 // days until it ends
		want      Fit
		renewal   uint64
	}{
		{"used up", item(license.Scan, 10_000, 100, steady(100)), 200, 200, Full, 67_000},
		{"used up in 50 days", item(license.Scan, 15_000, 100, steady(100)), 200, 200, Outgrows, 67_000},
		{"lasts longer than the license", item(license.Scan, 15_000, 100, steady(100)), 200, 40, Fits, 51_000},
		{"hardly used", item(license.Scan, 1_000_000, 100, steady(100)), 200, 200, Unused, 67_000},
		{"two weeks of use", item(license.Scan, 1_000_000, 14, steady(100)), 200, 200, Unknown, 0},
		{"no use yet", item(license.Scan, 1_000, 0, steady(0)), 89, 200, Unknown, 0},
		{"no use for 90 days", item(license.Scan, 1_000, 0, steady(0)), 90, 200, Unused, 0},
		{"seats as many as there are", item(license.ConcurrentDevice, 20, 100, steady(20)), 200, 200, Full, 20},
		{"seats that grow", item(license.ConcurrentDevice, 50, 140, func(day int) uint64 { return 10 + uint64(day)/7 }), 200, 300, Outgrows, 81},
		{"few seats", item(license.ConcurrentDevice, 50, 140, steady(7)), 200, 300, Unused, 7},
		{"a domain, without a limit", item(license.Domain, 1, 140, steady(7)), 200, 300, Fits, 0},
		{"enough seats", item(license.ConcurrentDevice, 10, 140, steady(7)), 200, 300, Fits, 7},
	} {
		items := Read(c.statement, nil)
		if len(items) != 1 || items[0].License != "L1" || items[0].Item != "scan" {
			t.Fatalf("%s: %+v", c.name, items)
		}
		got := &items[0]
		if fit := got.Judge(c.statement.Made-c.since*daySeconds, c.statement.Made+c.left*daySeconds); fit != c.want || got.Renewal(c.statement.Made+(c.left+year)*daySeconds) != c.renewal {
			t.Errorf("%s: %s and %d for a year, want %s and %d: %+v", c.name, fit, got.Renewal(c.statement.Made+(c.left+year)*daySeconds), c.want, c.renewal, got)
		}
	}
}

// The day of the statement is not over, and its uses count as no whole day's.
func TestDailyLeavesOutToday(t *testing.T) {
	s := item(license.Scan, 10, 3, steady(5))
	s.Items[0].Uses[0].Days[3] = 1
	if got := daily(&s.Items[0], today, nil); len(got) != 3 || got[2] != 5 {
		t.Errorf("%v", got)
	}
}

// Seats that were first used on the day of the statement count too.
func TestSeatsOfToday(t *testing.T) {
	s := item(license.DeviceYearly, 25, 0, steady(0))
	s.Items[0].Uses[0].Days[0] = 28
	if got := Read(s, nil)[0]; got.Used != 28 || got.Judge(s.Made, s.Made+year*daySeconds) != Full {
		t.Errorf("%+v", got)
	}
}

func TestAllActiveItemsAreListed(t *testing.T) { // [SOLD-5]
	s, active := item(license.Scan, 15_000, 100, steady(100)), map[string]bool{"L1/scan": true}
	for n := range ForecastsMax {
		s.Items = append(s.Items, ledger.Item{Name: fmt.Sprint("L2/", n), ChargeWay: license.Scan, Quota: 10})
		active[s.Items[n+1].Name] = true
	}
	got := Read(s, active)
	if len(got) != ForecastsMax+1 || got[0].License != "L1" || !got[0].Known || !got[ForecastsMax].Skipped {
		t.Errorf("%d items, from %+v to %+v", len(got), got[0], got[len(got)-1])
	}
}

func TestDaysThatAreNotKnownAreNotUnused(t *testing.T) { // [SOLD-5]
	for _, way := range []license.ChargeWay{license.ConcurrentDevice, license.Scan} {
		s := item(way, 10_000, 200, func(day int) uint64 { return uint64(9 * (1 - day/100)) })
		s.NotKnown = ledger.Gaps{{First: today - 100, Last: today}}
		if fit := Read(s, nil)[0].Judge(0, s.Made+year*daySeconds); fit != Unknown {
			t.Errorf("%s: %s, want %s", way, fit, Unknown)
		}
	}
}

func TestCutOffUseIsNotTheNeed(t *testing.T) { // [STAT-7]
	until := func(last int) func(int) uint64 {
		return func(day int) uint64 { return 1000 * uint64(min(1, max(0, last-day))) }
	}
	monthly := func(days int) *ledger.Statement { // from 2 July to 3 October 2024
		s := item(license.Scan, 1000*uint64(days), 94, func(day int) uint64 {
			return until(days + 1)(time.Unix((today-94+int64(day))*daySeconds, 0).UTC().Day())
		})
		s.Items[0].Every, s.Items[0].Period = license.EveryMonth, (today-3)*daySeconds
		return s
	}
	for name, c := range map[string]struct {
		statement *ledger.Statement
		want      string
	}{
		"a monthly quota":           {monthly(10), "about 31,000"},
		"a pack":                    {item(license.Scan, 20_000, 60, until(20)), "about 390,000"},
		"a month's quota for a day": {monthly(1), "at least 1,000"},
		"all seats":                 {item(license.ConcurrentDevice, 20, 100, steady(20)), "at least 20"},
		"seats that are enough":     {item(license.ConcurrentDevice, 30, 100, steady(20)), "about 20"},
	} {
		i := Read(c.statement, nil)[0]
		if got := i.RenewalKind().Of(i.Renewal(i.Made + year*daySeconds)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
