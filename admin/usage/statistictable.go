package usage

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/engine/catalog"
	"muster/internal/web"
	"muster/license"
)

// Write answers with the statistic, its largest series first. CSV is for programs, and keeps the names and times of
// the API. A spreadsheet is for people. A raw spreadsheet has the cells of the CSV, for workbooks that name them.
func (s *Statistics) Write(w http.ResponseWriter, r *http.Request, cat *catalog.Catalog) error {
	slices.SortFunc(s.Series, func(a, b DataLine) int { return cmp.Or(-cmp.Compare(a.Total, b.Total), cmp.Compare(a.Name, b.Name)) })
	file, first, layout := "muster-"+s.Measure, "time", time.RFC3339
	column := func(line *DataLine) string { return line.Name }
	if r.URL.Query().Get("format") == "spreadsheet" {
		file, column = s.fileName(cat), func(line *DataLine) string { return s.heading(line, cat) }
		if s.Grain == "day" {
			first, layout = "day", time.DateOnly
		}
	}
	return web.WriteTable(w, r, s, file, true, func(row func(...string)) {
		head := []string{first}
		for i := range s.Series {
			head = append(head, column(&s.Series[i]))
		}
		row(head...)
		s.rows(layout, row)
	})
}

// rows has a row for each interval, and a column for each series.
func (s *Statistics) rows(layout string, row func(...string)) {
	zone := s.Location()
	for i, t := range s.Times {
		cells := []string{time.Unix(t, 0).In(zone).Format(layout)}
		for _, line := range s.Series {
			cell := NotKnown
			if s.Known(i) {
				cell = strconv.FormatUint(line.Values[i], 10)
			}
			cells = append(cells, cell)
		}
		row(cells...)
	}
}

// Location is the time zone of its days.
func (s *Statistics) Location() *time.Location {
	zone, err := LocationOf(s.Zone)
	if err != nil {
		return time.UTC
	}
	return zone
}

// measureLabels are for the measures that have a single line.
var measureLabels = map[string]string{
	"devices": "Devices", "new-devices": "New devices", "concurrency": "Concurrent use", "authorizations": "Check-ins",
	"rejected": "Rejected", "not-reported": "Not reported",
}

// Label is the name of a series as people read it; itemTitle gives that of an item.
func (s *Statistics) Label(line *DataLine, itemTitle func(name string) string) string {
	switch {
	case s.Measure == "denials":
		return line.Name + " " + line.Text
	case s.Measure == "uses" && line.Name == noModule:
		return "no module"
	case s.Measure == "uses":
		return line.Name
	case s.Measure == "tokens":
		return license.ModulesInWords(line.Name)
	case measureLabels[line.Name] != "":
		return measureLabels[line.Name]
	}
	return itemTitle(line.Name)
}

// heading is the title of a series in a spreadsheet. Workbooks refer to it, so it stays when the label changes.
func (s *Statistics) heading(line *DataLine, cat *catalog.Catalog) string {
	if s.Measure == "authorizations" {
		return "Authorizations"
	}
	return s.Label(line, DescriptionIn(cat))
}

// DescriptionIn returns a function that gives an item's description, or its name if it has none.
func DescriptionIn(cat *catalog.Catalog) func(name string) string {
	return func(name string) string {
		if item, ok := cat.ItemByName(name); ok && item.Description != "" {
			return item.Description
		}
		return name
	}
}

var notInFileName = regexp.MustCompile(`[^A-Za-z0-9]+`)

// fileName says what the statistic is about, and its period.
func (s *Statistics) fileName(cat *catalog.Catalog) string {
	parts := []string{"muster", s.Measure, DescriptionIn(cat)(s.Item)}
	if p, err := cat.FindProject(s.Project); err == nil {
		parts = append(parts, p.Name)
	}
	if len(s.Times) > 0 {
		day := func(i int) string { return time.Unix(s.Times[i], 0).In(s.Location()).Format(time.DateOnly) }
		parts = append(parts, day(0), "to", day(len(s.Times)-1))
	}
	return notInFileName.ReplaceAllString(strings.Join(parts, " "), "-")
}
