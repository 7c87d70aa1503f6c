package usage

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func (s *site) statistics(query string) (answer *Statistics) {
	s.t.Helper()
	q, err := ParseQuery(s.Catalog(), s.query(query), s.Time.Unix())
	s.must(err)
	s.read(func(r *Reader) { answer = r.Statistics(q) })
	return answer
}

// lines describes each line with its values and its total, such as "QR [1 2] 3".
func lines(s *Statistics) string {
	var list []string
	for _, line := range s.Series {
		list = append(list, fmt.Sprint(line.Name, " ", line.Values, " ", line.Total))
	}
	return strings.Join(list, ", ")
}

// busySite has two days of use: scans with two modules in the project lab, and floating seats in the project shop.
func busySite(t *testing.T) *site {
	const qr, ocr = 1, 2
	s := newSite(t)
	s.buy("L", "Modules: QR, OCR; Description: Scanner")
	s.buyFor("shop", "M", floating)
	s.device(1).useModule(qr, 10)
	for n := range 3 {
		s.deviceIn("shop", n).use(1)
	}
	s.pass(2 * time.Hour)
	s.deviceIn("shop", 0).use(1)
	s.passDays(1)
	s.device(1).useModule(qr, 5)
	s.device(2).useModule(ocr, 20)
	s.deviceIn("shop", 0).use(1)
	return s
}

func TestStatistics(t *testing.T) { // [STAT-1]
	s := busySite(t)
	for query, want := range map[string]string{
		"":                                          "(none) [3 1] 4, QR [10 5] 15, OCR [0 20] 20",
		"metered=true":                              "QR [10 5] 15, OCR [0 20] 20",
		"project=shop":                              "(none) [3 1] 4",
		"item=Scanner&accumulated=true":             "QR [10 15] 15, OCR [0 20] 20",
		"item=Scanner&zone=Pacific/Auckland":        "QR [10 5] 15, OCR [0 20] 20",
		"measure=devices&project=lab":               "devices [1 2] 3",
		"measure=denials":                           "120 [1 0] 1",
		"measure=denials&project=lab":               "",
		"measure=rejected":                          "rejected [0 0] 0",
		"measure=concurrency&item=M/a":              "concurrency [2 1] 2",
		"measure=concurrency&project=shop":          "M/a [2 1] 2",
		"measure=concurrency&project=lab":           "concurrency [0 0] 0",
		"measure=concurrency&item=M/a&zone=Etc/GMT": "concurrency [2 1] 2",
	} {
		wantEqual(t, query, lines(s.statistics("days=2&"+query)), want)
	}
	wantEqual(t, "uses that are not charged", s.statistics("").Unmetered, 4)
	wantEqual(t, "uses without a module", s.statistics("").HasUnlistedModules(), true)
}

func TestParseQueryRefuses(t *testing.T) {
	s := newSite(t)
	s.buy("L")
	for query, want := range map[string]string{
		"measure=money":               "uses, devices, new-devices",
		"grain=week":                  "day, hour or slot",
		"project=none":                `no project "none"`,
		"item=none":                   `no item "none"`,
		"zone=Local":                  `there is no time zone "Local"`,
		"zone=Mars":                   `there is no time zone "Mars"`,
		"measure=rejected&grain=hour": "with days of UTC",
		"measure=devices&item=L/a&zone=Asia/Tokyo": "counted by days of UTC",
		"measure=devices&item=L/a&grain=hour":      "counted by day",
		"measure=concurrency":                      "counted for a project or an item",
		"days=7&from=2026-11-01":                   "not both",
		"days=0":                                   "a number of days such as 7",
		"from=1.11.2026":                           "a day such as 2026-11-24",
		"to=2100-01-01":                            "a day such as 2026-11-24",
		"from=2026-11-02&to=2026-11-01":            "the period ends before it begins",
		"days=36&grain=slot":                       "the period has 17280 intervals",
		"days=401&zone=Asia/Tokyo":                 "reach back 400 days",
	} {
		_, err := ParseQuery(s.Catalog(), s.query(query), s.Time.Unix())
		wantPart(t, query, err, want)
	}
}

func TestLostDaysOfAStatisticAreMarked(t *testing.T) { // [SOLD-5]
	s := newSite(t, fewCounters)
	s.buy("L")
	s.device(1).use(7)
	s.loseHistory()
	for query, want := range map[string][2]bool{
		"from=2026-11-23&to=2027-06-01":                  {false, true},
		"from=2026-11-23&to=2027-06-01&accumulated=true": {false, false},
		"from=2026-01-01&to=2026-06-01":                  {true, true}, // before the server began
	} {
		got := s.statistics(query)
		wantEqual(t, query+": first and last day known", [2]bool{got.Known(0), got.Known(len(got.Times) - 1)}, want)
	}
	_, got := s.download("from=2026-11-23&to=2026-11-23&format=csv")
	wantPart(t, "table", got, "2026-11-23T00:00:00Z,not known")
}
