package admin

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"muster/internal/forecast"
	"muster/internal/testing/proof"
	"muster/license"
)

// Each advice is replayed: the same demand meets the advised quota [STAT-7].

// seatSite is a workload on one of several kinds of licenses.
type seatSite struct {
	name    string
	runs    []run
	terms   itemTerms
	quota   uint64
	second  itemTerms // of another item in the project, or nil
	quiet   bool      // five weeks with one run each follow
	orderly bool      // the advice has to be exact
}

func newSeatSite(seed uint64) *seatSite {
	r, w := rand.New(rand.NewPCG(seed, 7)), workloads[seed%uint64(len(workloads))]
	seats := 3 + r.IntN(6)
	s := &seatSite{
		name: fmt.Sprintf("seed %d, %s", seed, w.name), runs: w.draw(r, seats), orderly: w.orderly,
		terms: floatingSeats(0), quota: uint64(seats),
	}
	switch seed / uint64(len(workloads)) % 7 {
	case 1:
		s.name, s.quota = s.name+", instances", 3*s.quota
		s.terms["ChargeWay"], s.terms["Deployment"] = "concurrent-instance", "server"
		for n := range s.runs {
			s.runs[n].instances = 1 + (s.runs[n].device*7+int(seed))%5
		}
	case 2:
		s.name, s.quota, s.second = s.name+", two equal items", s.quota-2, floatingSeats(2)
	case 3:
		s.name, s.quota, s.second, s.orderly = s.name+", a wider item", s.quota-2, floatingSeats(2), false
		s.terms["Versions"] = "3"
	case 4:
		s.name, s.quiet, s.orderly = s.name+", a quiet last month", true, false
	case 5:
		s.name, s.orderly = s.name+", server seats", false
		s.terms = itemTerms{"Product": "CAD", "ChargeWay": "server", "ActiveTime": "4m", "Tolerance": "0"}
	case 6:
		s.name, s.quota, s.orderly = s.name+", enough seats", 200, true
	}
	return s
}

// play plays the site with a quota for the item L/a, which lasts longer than the second item.
func (s *seatSite) play(t *testing.T, quota uint64) (b *bed, late int) {
	b = newWideBed(t)
	s.terms["Quota"] = fmt.Sprint(quota)
	project := b.purchase("L", "", s.terms)
	if s.second != nil {
		s.second["Expiry"] = "2028-12-31"
		b.purchase("M", project, s.second)
	}
	runs := s.runs
	for week := 1; s.quiet && week <= 5; week++ {
		runs = append(runs, run{device: 999, start: week * 7 * 86400, length: 600})
	}
	late = b.play(project, runs)
	b.Time = b.Time.Add(time.Hour)
	return b, late
}

func replaySeatAdvice(t *testing.T, seed uint64) forecast.Kind {
	s := newSeatSite(seed)
	b, late := s.play(t, s.quota)
	row := b.reportRow("term", "L/a")
	n, kind := row.Suggested, row.SuggestedKind
	if n == 0 {
		t.Fatalf("%s: got %+v, want a suggestion", s.name, row)
	}
	servesAll := func(quota uint64) bool {
		_, late := s.play(t, quota)
		return late == 0
	}
	if (kind == forecast.Exact || kind == forecast.AtMost) && !servesAll(n) {
		t.Errorf("%s: %s are advised, but runs are late with %d", s.name, kind.Of(n), n)
	}
	if (kind == forecast.Exact || kind == forecast.AtLeast) && servesAll(n-1) {
		t.Errorf("%s: %s are advised, but %d serve all", s.name, kind.Of(n), n-1)
	}
	if kind == "" || s.orderly && kind != forecast.Exact {
		t.Errorf("%s: %s are advised; want an exact number", s.name, kind.Of(n))
	}
	orders := false
	for _, row := range answerOf[Report](b, "report?period=term").Items {
		if strings.Contains(row.Advice, "larger quota") {
			orders = true
			if row.Suggested <= row.Quota || row.Suggested < row.Needed && s.second == nil {
				t.Errorf("%s: the row contradicts itself: %+v", s.name, row)
			}
		}
	}
	if orders != (late > 0) {
		t.Errorf("%s: %d runs were late, and the advice to order more is %v", s.name, late, orders)
	}
	return kind
}

func TestSeatAdviceSurvivesItsReplay(t *testing.T) { // [STAT-7]
	for seed, want := range map[uint64]forecast.Kind{
		0: forecast.AtLeast, 12: forecast.Exact, 25: forecast.AtMost, 9: forecast.AtMost, 5: forecast.Estimate, 8: forecast.Estimate,
		44: forecast.AtLeast,
	} {
		if got := replaySeatAdvice(t, seed); got != want {
			t.Errorf("%s: the advice is %q, want %q", newSeatSite(seed).name, got, want)
		}
	}
}

func TestSeatAdviceOfManySites(t *testing.T) { // [STAT-7]
	proof.Long(t)
	kinds := map[forecast.Kind]int{}
	for seed := range uint64(231) {
		kinds[replaySeatAdvice(t, seed)]++
	}
	t.Log(kinds)
}

// depot has five scanners with a steady need.
type depot struct {
	*bed
	scanners []*application
	each     uint32 // scans of a scanner on a working day
	weekends bool
}

func (d depot) open(t *testing.T, every string, quotas ...uint64) *depot {
	d.bed = newBed(t)
	project := ""
	for n, quota := range quotas {
		terms := itemTerms{"Quota": fmt.Sprint(quota), "Tolerance": "0"}
		if every != "" {
			terms["Every"] = every
		}
		project = d.purchase(fmt.Sprint("L", n), project, terms)
	}
	for n := range 5 {
		d.scanners = append(d.scanners, d.application(project, n, "DBR"))
	}
	return &d
}

func (d *depot) work(days int) (refusals int) {
	for range days {
		for _, a := range d.scanners {
			switch day := d.Time.Weekday(); {
			case !d.weekends && (day == time.Saturday || day == time.Sunday):
			case a.checkIn(0):
				a.use(d.each)
			default:
				refusals++
			}
		}
		d.Time = d.Time.AddDate(0, 0, 1)
	}
	return refusals
}

func (d *depot) topUp() {
	d.call(localToken, "POST", "/api/v1/license-files", text(d.licenseText("L0", "2001", func(f *license.File) {
		f.Revision, f.Items = 2, []license.Item{d.Catalog().Items[1].Item}
		f.Items[0].Quota *= 2
	})), ok, nil)
}

func replayScanAdvice(t *testing.T, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 8))
	need := depot{each: uint32(20 + r.IntN(400)), weekends: r.IntN(2) == 0}
	every, period, days := []string{"month", ""}[seed%2], []int{31, 365}[seed%2], 15+r.IntN(100)
	quotas := []uint64{uint64(need.each) * uint64(5+r.IntN(140))}
	if seed%6 >= 4 {
		quotas = append(quotas, quotas[0]/2)
	}
	d := need.open(t, every, quotas...)
	d.work(days)
	if seed%6 >= 2 && r.IntN(2) == 0 {
		d.topUp()
		d.work(r.IntN(3))
	}
	suggested := uint64(0)
	for _, row := range answerOf[Report](d.bed, "report?period=term").Items {
		suggested += row.Suggested
		if strings.Contains(row.Advice, "seat") || row.Suggested > 0 && row.SuggestedKind != forecast.Estimate {
			t.Errorf("seed %d: got %s and %q, want an estimate of scans", seed, row.SuggestedKind.Of(row.Suggested), row.Advice)
		}
	}
	refusals, most := need.open(t, every, suggested).work(365), uint64(period)*5*uint64(need.each)
	if refusals > 0 || suggested > most*11/10 {
		t.Errorf("seed %d: after %d days on %v, %d are suggested; that leaves %d refusals, and %d are enough",
			seed, days, quotas, suggested, refusals, most)
	}
}

func TestScanAdviceSurvivesItsReplay(t *testing.T) { // [STAT-7]
	for seed := range uint64(6) {
		replayScanAdvice(t, seed)
	}
}

func TestScanAdviceOfManySites(t *testing.T) { // [STAT-7]
	proof.Long(t)
	for seed := range uint64(200) {
		replayScanAdvice(t, seed)
	}
}
