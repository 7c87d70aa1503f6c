package usage

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
)

// Statistics is a measure over time [STAT-1]. It reads the same counters
// that enforce quotas [STAT-3].
type Statistics struct {
	Measure     string     `json:"measure"`           // what is counted; see the parameter measure
	Grain       string     `json:"grain"`             // the length of an interval: day, hour or slot (3 minutes)
	Project     string     `json:"project,omitempty"` // the project that the request named
	Item        string     `json:"item,omitempty"`    // the item that the request named
	Zone        string     `json:"zone"`              // the time zone of the days
	Accumulated bool       `json:"accumulated"`       // each value includes all earlier ones
	Times       []int64    `json:"times"`             // the beginning of each interval, in unix seconds
	Series      []DataLine `json:"series"`            // the lines of the chart, the largest first
	// Unmetered is the part of the uses on items that are not charged by use.
	Unmetered uint64 `json:"unmetered,omitempty"`
	// NotKnown are the times whose history is lost. Their values are not reliable, nor are the totals [SOLD-5].
	NotKnown []TimeRange `json:"notKnown,omitempty"`
}

// TimeRange names some of a statistic's times. Both ends are included.
type TimeRange struct {
	First int64 `json:"first"` // the beginning of the first interval, in unix seconds
	Last  int64 `json:"last"`  // the beginning of the last interval, in unix seconds
}

// Known says whether the values at an index of Times can be relied on.
func (s *Statistics) Known(i int) bool {
	at := s.Times[i]
	return !slices.ContainsFunc(s.NotKnown, func(r TimeRange) bool { return r.First <= at && at <= r.Last })
}

// DataLine is one line of a statistic.
type DataLine struct {
	// The module for uses and tokens, the error code for denials, the item for a project's concurrency, and otherwise the measure.
	// Only the modules that a license lists are counted separately; all other uses are under "(none)".
	Name   string   `json:"name"`
	Text   string   `json:"text,omitempty"` // what the error code means
	Values []uint64 `json:"values"`         // one count for each entry of times
	// Total is the sum of the values, or the highest one if they are peaks. For the measure devices, a device counts
	// once for each day on which it reported use, so the sum is not a number of distinct devices.
	Total uint64 `json:"total"`
	// A permanent number of the module, code or item, so that all charts can give it the same color.
	Number uint32 `json:"number,omitempty"`
}

// measures by the names that the API has for them.
var measures = map[string]engine.Measure{
	"uses": engine.Uses, "devices": engine.Devices, "new-devices": engine.NewDevices,
	"concurrency": engine.Concurrency, "authorizations": engine.Authorizations, "denials": engine.Denials,
	"rejected": engine.Rejected, "not-reported": engine.NotReported, "tokens": engine.Tokens,
}

var grains = map[string]engine.Grain{"slot": engine.Slot, "hour": engine.Hour, "day": engine.Day}

// intervalsMax bounds the intervals of one answer: 35 days of slots.
const intervalsMax = 35 * 480

// span is what a statistic covers.
type span struct {
	measure     engine.Measure
	grain       engine.Grain // of the counters that are read
	scope       engine.Scope
	items       func(ordinal uint32) bool // narrows the scope; may be nil
	metered     bool                      // only uses on items that are charged by use
	first, last uint32                    // intervals that are read
	zone        *time.Location
	times       []int64 // begin of each interval that is answered, unix seconds
}

// Query asks for a statistic.
type Query struct {
	span
	head Statistics // the answer without its lines
}

// ParseQuery reads the parameters of a statistic, at a unix second.
func ParseQuery(cat *catalog.Catalog, q url.Values, now int64) (*Query, error) {
	s, err := spanOf(cat, q, now)
	if err != nil {
		return nil, err
	}
	accumulated, err := web.Flag(q, "accumulated")
	if err != nil {
		return nil, err
	}
	return &Query{s, Statistics{
		Measure: cmp.Or(q.Get("measure"), "uses"), Grain: cmp.Or(q.Get("grain"), "day"),
		Project: q.Get("project"), Item: q.Get("item"), Zone: s.zone.String(), Accumulated: accumulated && !s.byItem(),
		Times: s.times, Series: []DataLine{},
	}}, nil
}

// byItem reports whether the statistic has a line for each item.
func (s *span) byItem() bool { return s.measure == engine.Concurrency && s.scope.Item == 0 }

// Statistics reads a statistic.
func (r *Reader) Statistics(q *Query) *Statistics {
	answer := q.head
	answer.setGaps(q.grain, r.gaps(q.measure.In(q.scope), q.grain, q.first, q.last))
	if q.byItem() {
		answer.readPeaks(r, q.span)
	} else {
		answer.readLines(r, q.span)
	}
	if len(answer.Series) == 0 && (q.byItem() || answer.NotKnown != nil) { // a table needs a column
		answer.Series = append(answer.Series, DataLine{Name: answer.Measure, Values: make([]uint64, len(q.times))})
	}
	return &answer
}

// setGaps marks the times that a gap touches. Accumulated values depend on all times before them.
func (s *Statistics) setGaps(g engine.Grain, gaps []engine.Gap) {
	timeOf := func(interval uint32) int64 {
		after, _ := slices.BinarySearch(s.Times, int64(interval)*g.Seconds()+1)
		return s.Times[max(after-1, 0)]
	}
	for _, gap := range gaps {
		if s.Accumulated {
			s.NotKnown = []TimeRange{{timeOf(gap.First), s.Times[len(s.Times)-1]}}
			return
		}
		s.NotKnown = append(s.NotKnown, TimeRange{timeOf(gap.First), timeOf(gap.Last)})
	}
}

func (s *Statistics) readLines(r *Reader, of span) {
	var lines []engine.Series
	if of.measure == engine.Uses {
		lines, s.Unmetered = r.uses(of)
	} else {
		lines = r.series(of)
	}
	r.EndTurn()
	of.fold(lines)
	for _, line := range lines {
		shown := dataLine(r.cat, s.Measure, of.measure, &line, s.Accumulated)
		if shown.Total > 0 || !hasSeveralLines(of.measure) {
			s.Series = append(s.Series, shown)
		}
	}
}

// uses reads the uses of a span, and the sum of those on items that are not charged by use.
func (r *Reader) uses(s span) (lines []engine.Series, unmetered uint64) {
	isUnmetered := func(ordinal uint32) bool {
		item := r.cat.ItemAt(ordinal)
		return item != nil && !item.ChargeWay.Metered()
	}
	if !s.metered {
		s.items = isUnmetered
		lines = r.series(s)
	}
	for _, line := range lines {
		unmetered += sum(line.Values)
	}
	s.items = func(ordinal uint32) bool { return !isUnmetered(ordinal) }
	return r.addSeries(lines, s), unmetered
}

// readPeaks reads one line of concurrent use for each of a project's items. The lines are not summed, because each
// item has its own quota.
func (s *Statistics) readPeaks(r *Reader, of span) {
	project := r.cat.ProjectAt(of.scope.Project)
	for item := range catalog.All(r.cat.Items) {
		if item.License.File.OrganizationID != project.Organization && item.Product != "" {
			continue // the project can never have had it
		}
		of.scope.Item = item.Ordinal
		lines := []engine.Series{{Values: r.values(of.scope, of.measure, of.grain, of.first, of.last)}}
		of.fold(lines)
		if line := dataLine(r.cat, item.Name(), of.measure, &lines[0], false); line.Total > 0 {
			line.Number = item.Ordinal
			s.Series = append(s.Series, line)
		}
	}
}

// spanOf parses the parameters of a statistic.
func spanOf(cat *catalog.Catalog, q url.Values, now int64) (s span, err error) {
	var ok bool
	if s.measure, ok = measures[cmp.Or(q.Get("measure"), "uses")]; !ok {
		return s, web.BadParameter("measure", q.Get("measure"),
			"uses, devices, new-devices, concurrency, tokens, authorizations, denials, rejected or not-reported")
	}
	if s.grain, ok = grains[cmp.Or(q.Get("grain"), "day")]; !ok {
		return s, web.BadParameter("grain", q.Get("grain"), "day, hour or slot")
	}
	if s.scope, err = ScopeOf(cat, q); err != nil {
		return s, err
	}
	if s.metered, err = web.Flag(q, "metered"); err != nil {
		return s, err
	}
	if s.zone, err = LocationOf(q.Get("zone")); err != nil {
		return s, web.RefuseField(http.StatusBadRequest, "bad-parameter", "zone", "%s", err.Error())
	}
	daily := s.measure == engine.Devices || s.measure == engine.NewDevices
	dated := s.measure == engine.Rejected || s.measure == engine.NotReported
	switch {
	case dated && (s.zone != time.UTC || s.grain != engine.Day):
		return s, web.BadParameter("measure", q.Get("measure"), "with days of UTC: such use is counted by these")
	case daily && s.zone != time.UTC:
		return s, web.BadParameter("zone", q.Get("zone"), "UTC: distinct devices are counted by days of UTC")
	case daily && s.grain != engine.Day:
		return s, web.BadParameter("grain", q.Get("grain"), "day: distinct devices are counted by day")
	case s.measure == engine.Tokens && (s.scope.Item == 0 || s.scope.Project != 0):
		return s, web.RefuseField(http.StatusBadRequest, "bad-parameter", "item",
			"tokens are counted for a token pool as a whole: give its item, and no project")
	case s.measure == engine.Tokens && s.grain == engine.Slot:
		return s, web.BadParameter("grain", q.Get("grain"), "day or hour: tokens are counted by these")
	case (daily || s.measure == engine.Concurrency) && s.scope == engine.Scope{}:
		return s, web.RefuseField(http.StatusBadRequest, "bad-parameter", "project", "%s is counted for a project or an item: give one of them", q.Get("measure"))
	}
	from, to, err := periodOf(cat, q, s.zone, now)
	if err != nil {
		return s, err
	}
	if s.zone != time.UTC && s.grain == engine.Day && from < midnight(now, s.zone, 1-hoursKept) {
		return s, web.RefuseField(http.StatusBadRequest, "bad-parameter", "zone", "days of %s reach back %d days, for as long as hours are kept; take a shorter period, or UTC", s.zone, hoursKept)
	}
	return s, s.setIntervals(from, to)
}

// ScopeOf reads which project and item are asked about.
func ScopeOf(cat *catalog.Catalog, q url.Values) (s engine.Scope, err error) {
	if id := q.Get("project"); id != "" {
		p, err := cat.FindProject(id)
		if err != nil {
			return s, err
		}
		s.Project = p.Ordinal
	}
	if name := q.Get("item"); name != "" {
		item, err := ItemNamed(cat, name, "item")
		if err != nil {
			return s, err
		}
		s.Item = item.Ordinal
	}
	return s, nil
}

func dataLine(cat *catalog.Catalog, name string, m engine.Measure, s *engine.Series, accumulated bool) DataLine {
	line := DataLine{Name: name, Values: s.Values}
	switch m {
	case engine.Uses, engine.Tokens:
		line.Name, line.Number = moduleName(cat, s.Module), uint32(s.Module)
	case engine.Denials:
		line.Name, line.Text, line.Number = strconv.Itoa(int(s.Code)), codeText(s.Code), uint32(s.Code)
	}
	for i, v := range line.Values {
		if m.IsPeak() {
			line.Total = max(line.Total, v)
			continue
		}
		line.Total += v
		if accumulated {
			line.Values[i] = line.Total
		}
	}
	return line
}

// hasSeveralLines reports whether a measure has a line for each module or code. Empty ones are then left out.
func hasSeveralLines(m engine.Measure) bool {
	return m == engine.Uses || m == engine.Tokens || m == engine.Denials
}

// codeText is what a code means, without its number.
func codeText(code engine.Code) string {
	_, text, _ := strings.Cut(code.String(), " ")
	return text
}

// noModule names uses that were reported for no module in particular.
const noModule = "(none)"

// IsPeak says whether the values are the most at a time, which don't add up over days or lines.
func (s *Statistics) IsPeak() bool { return measures[s.Measure].IsPeak() }

// HasUnlistedModules says whether some uses were counted without a module.
func (s *Statistics) HasUnlistedModules() bool {
	return slices.ContainsFunc(s.Series, func(line DataLine) bool { return line.Name == noModule })
}

func moduleName(cat *catalog.Catalog, ordinal uint16) string {
	return cmp.Or(cat.ModuleName(ordinal), noModule)
}

// ItemNamed is the item that a field of a request names, by its id or its name.
func ItemNamed(cat *catalog.Catalog, name, field string) (*catalog.Item, error) {
	item, err := cat.FindItem(name)
	if err != nil {
		return nil, web.RefuseField(http.StatusUnprocessableEntity, "unknown-item", field, "%s", err.Error())
	}
	return item, nil
}
