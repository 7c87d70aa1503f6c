package usage

import (
	"fmt"
	"strings"
	"testing"

	"muster/engine"
)

func (s *site) useByDevice(query string, limit uint64) (answer *UseByDevice) {
	s.t.Helper()
	q, err := ParseDeviceQuery(s.Catalog(), s.query(query), s.Time.Unix())
	s.must(err)
	q.Limit = limit
	s.read(func(r *Reader) { answer = r.UseByDevice(q) })
	return answer
}

// usesOf describes each row by the number of its device, its project and its uses, such as "01 acme-lab 15".
func usesOf(answer *UseByDevice) string {
	var list []string
	for _, d := range answer.Devices {
		list = append(list, fmt.Sprintf("%.2s %s %d", d.Device, d.Project, d.Uses))
	}
	return strings.Join(list, ", ")
}

func TestUseByDevice(t *testing.T) { // [STAT-6]
	s := busySite(t)
	for query, want := range map[string]string{
		"project=lab":                "02 acme-lab 20, 01 acme-lab 15",
		"item=L/a&period=2026-11-23": "01 acme-lab 10",
		"item=L/a&period=2026":       "02 acme-lab 20, 01 acme-lab 15",
		"item=M/a&sort=refusals":     "02 acme-shop 0, 00 acme-shop 3, 01 acme-shop 1",
	} {
		wantEqual(t, query, usesOf(s.useByDevice(query, 0)), want)
	}
	first := s.useByDevice("", 1)
	if first.More != 4 || first.Total.Uses != 39 || first.Total.Refusals != 1 || first.Others != nil {
		t.Errorf("got %+v, want 4 more rows, and all 39 uses and 1 refusal in the total", first)
	}
}

func TestUseOfOneDeviceByMonthAndDay(t *testing.T) { // [STAT-6]
	s := busySite(t)
	var answer *UseByDevice
	s.read(func(r *Reader) { answer = r.UseOfDevice(s.device(1).uuid(), true, true) })
	of := "|" + s.device(1).id() + "||L/a|acme-lab|"
	wantEqual(t, "table", table(answer.Rows),
		"2026-11"+of+"15|0|0|0|0||lab\n2026-11-24"+of+"5|0|0|0|0||lab\n2026-11-23"+of+"10|0|0|0|0||lab")
	wantEqual(t, "total", answer.Total.Uses, 15)
}

func TestOthersKeepTheSumEqualToWhatIsCharged(t *testing.T) { // [STAT-6]
	s := newSite(t)
	s.buy("L")
	s.do(func(c *engine.Core) error { return c.Separate(func() error { return nil }) })
	s.device(1).use(10)
	s.do(func(c *engine.Core) error {
		total := engine.Counted{Item: "L/a", Project: "acme-lab", Uses: 7}
		ofToday := total
		ofToday.Day = dayAt(s.Time)
		c.Merge([]engine.Counted{total, ofToday}, 0)
		return nil
	})
	answer := s.useByDevice("", 0)
	wantEqual(t, "total", answer.Total.Uses, 17)
	wantPart(t, "table", table(answer.Rows), "2026-11|others||L/a||7|not known|not known|0|not known|"+
		"some uses have no device, such as those imported from a separated node")
}

func TestTableWithoutDevicesSaysWhy(t *testing.T) { // [STAT-5]
	s := newSite(t)
	s.buy("L")
	s.work(1)
	s.passDays(40)
	wantPart(t, "an old day", table(s.useByDevice("period=2026-11-24", 0).Rows), "use by device is kept for 35 days")
	s.do(func(c *engine.Core) error { return c.CountUseByDevice(false) })
	wantPart(t, "switched off", table(s.useByDevice("", 0).Rows), "counting by device is switched off")
}

func TestParseDeviceQueryRefuses(t *testing.T) {
	s := newSite(t)
	for query, want := range map[string]string{
		"sort=name":      "uses, held, waited, refusals or disputed",
		"period=2027-01": "a day such as 2026-11-24, a month such as 2026-11",
		"project=none":   `no project "none"`,
	} {
		_, err := ParseDeviceQuery(s.Catalog(), s.query(query), s.Time.Unix())
		wantPart(t, query, err, want)
	}
}
