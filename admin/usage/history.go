package usage

import (
	"slices"
	"time"

	"muster/engine"
	"muster/internal/calendar"
)

// Shortened history is shown as "not known", never as zero [SOLD-5].

// NotKnown replaces a number whose history the server no longer has.
const NotKnown = "not known"

// HistoryDays is for how many days single records are kept.
const HistoryDays = 35

// fullDayRecords is the number of records from which a project's day may be incomplete.
const fullDayRecords = 1000

// timeline says which part of the past is known at a moment.
type timeline struct {
	now, beginning int64 // unix seconds; nothing was counted before the beginning
	history        history
}

// history is an [engine.History].
type history interface {
	Gaps(m engine.Measure, g engine.Grain, first, last uint32) []engine.Gap
	RecordsFrom(kind engine.RecordKind) uint32
}

func (t *timeline) today() uint32 { return engine.Day.At(t.now) }

// dayAt is the number of a moment's day of UTC.
func dayAt(at time.Time) uint32 { return engine.Day.At(max(at.Unix(), 0)) }

// dayText is a day such as 2026-11-24, and "" for day 0.
func dayText(day uint32) string {
	if day == 0 {
		return ""
	}
	return time.Unix(int64(day)*calendar.DaySeconds, 0).UTC().Format(time.DateOnly)
}

// gaps are the unknown intervals from first to last.
func (t *timeline) gaps(m engine.Measure, g engine.Grain, first, last uint32) []engine.Gap {
	first, last = max(first, g.At(t.beginning)), min(last, g.At(t.now))
	if first > last {
		return nil
	}
	return t.history.Gaps(m, g, first, last)
}

// recordsFrom is the first day with all records of some kinds. It is 0 if none are missing since the day first.
func (t *timeline) recordsFrom(first uint32, kinds ...engine.RecordKind) uint32 {
	from := t.today() - HistoryDays
	for _, kind := range kinds {
		from = max(from, t.history.RecordsFrom(kind))
	}
	if from <= max(first, engine.Day.At(t.beginning+engine.LateSeconds)) {
		return 0
	}
	return from
}

// denials visits the denials of a project from the day first until today, oldest first. code selects them; 0 selects
// all. It returns the days that have lost records. The counters reveal those days, and the days without denials.
func (r *Reader) denials(project uint32, code engine.Code, first uint32, visit func(*engine.Record)) (lost []uint32) {
	today, scope := r.today(), engine.Scope{Project: project}
	lines := r.series(span{scope: scope, measure: engine.Denials, grain: engine.Day, first: first, last: today})
	lines = slices.DeleteFunc(lines, func(l engine.Series) bool { return code != 0 && l.Code != code })
	if len(lines) == 0 { // there never was one
		return nil
	}
	gaps := r.gaps(engine.Denials, engine.Day, first, today)
	for day := first; day <= today; day++ {
		var counted, found uint64
		for _, line := range lines {
			counted += line.Values[day-first]
		}
		exact := !slices.ContainsFunc(gaps, func(g engine.Gap) bool { return g.First <= day && day <= g.Last })
		var records []engine.Record
		if (counted > 0 || !exact) && day >= today-HistoryDays {
			records = r.records(engine.DenialRecords, project, day)
		}
		for i := range slices.Backward(records) {
			if code == 0 || records[i].Code == code {
				found++
				visit(&records[i])
			}
		}
		if found < counted || !exact && (len(records) >= fullDayRecords || r.recordsFrom(day, engine.DenialRecords) != 0) {
			lost = append(lost, day)
		}
	}
	return lost
}

// knownFromText is the field knownFrom of an answer with records of some kinds since the day first.
func (t *timeline) knownFromText(first uint32, kinds ...engine.RecordKind) string {
	return dayText(t.recordsFrom(first, kinds...))
}

// ReportsKnownFrom is the field knownFrom of an answer about the reports since a moment. It is for edits in the decider.
func ReportsKnownFrom(c *engine.Core, since time.Time) string {
	past := timeline{c.Unix(), beginning(c.Edit.Current(), c.Unix()), c.History()}
	return past.knownFromText(dayAt(since), engine.ReportRecords)
}
