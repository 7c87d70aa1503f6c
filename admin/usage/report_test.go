package usage

import (
	"fmt"
	"testing"
	"time"
)

func TestPeriodOfAReport(t *testing.T) {
	s := newSite(t)
	for period, want := range map[string]string{
		"":        "October 2026: 2026-10-01 to 2026-10-31",
		"2026-02": "February 2026: 2026-02-01 to 2026-02-28",
		"2026-11": "November 2026: 2026-11-01 to 2026-11-23",
		"2026-q3": "Q3 2026: 2026-07-01 to 2026-09-30",
		"2025":    "2025: 2025-01-01 to 2025-12-31",
		"term":    "since each license began: 0001-01-01 to 2026-11-23",
	} {
		r := s.report(period)
		got := fmt.Sprintf("%s: %s to %s", r.Title, r.From.Format(time.DateOnly), r.To.Format(time.DateOnly))
		wantEqual(t, period, got, want)
	}
	for _, period := range []string{"2026-12", "2026-Q5", "2026-Q11", "1970", "November"} {
		_, err := ParsePeriod(period, s.Time.Unix())
		wantPart(t, period, err, "a month such as 2026-11")
	}
}

func TestReportSaysUntilWhenUseCanArrive(t *testing.T) { // [SLOT-1]
	s := newSite(t)
	wantEqual(t, "October", s.report("2026-10").LateText(),
		"devices that were offline can still report use of this period until 30 Nov 2026")
	wantEqual(t, "September", s.report("2026-09").LateText(), "")
}

func TestReportAsATable(t *testing.T) { // [STAT-2]
	s := newSite(t)
	s.buy("L", "Description: Scanner")
	s.buyFor("shop", "M", floating, "Quota: 1; Start: 2026-12-01")
	s.device(1).use(30)
	s.passDays(8)
	s.device(1).use(5)
	s.deviceIn("shop", 1).checkIn()
	wantEqual(t, "rows", table(s.report("2026-12").Rows), ""+
		"L/a|Scanner|P|scan|1000|5|30|0|2027-12-31 UTC||nothing to do||0|0|0|0||\n"+
		"M/a||P|concurrent-device|1|1||0|2027-12-31 UTC||nothing to do||0|0|0|0|1|exact")
}

func TestRefusedText(t *testing.T) { // [STAT-5]
	for want, row := range map[string]ItemReport{
		"1,200":      {Refused: 1200},
		"about 9":    {Refused: 9, NotKnown: []string{"refused"}},
		"at least 3": {Refused: 3, RefusedSince: "2026-11-24"},
		NotKnown:     {RefusedSince: "2026-11-24"},
	} {
		wantEqual(t, "refused devices", row.RefusedText(), want)
	}
}
