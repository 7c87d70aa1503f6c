package usage

import (
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
)

// Shortened history is shown as "not known", never as zero [SOLD-5].

// NotKnown replaces a number whose history the server no longer has.
const NotKnown = "not known"

// HistoryDays is for how many days single records are kept.
const HistoryDays = 35

// HistoryDaysMax counts today too. Reports of all these days can be rejected.
const HistoryDaysMax = HistoryDays + 1

// timeline says which part of the past is known at a moment.
type timeline struct {
	now, beginning int64 // unix seconds; nothing was counted before the beginning
	history        history
}

// history is an [engine.History].
type history interface {
	Gaps(m engine.Measure, g engine.Grain, first, last uint32) []engine.Gap
	RecordsFrom(kind engine.RecordKind) uint32
	CountedFrom() int64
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
	return t.history.Gaps(m, g, max(first, g.At(t.beginning)), min(last, g.At(t.now)))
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

// lacksRecords says whether a project's day has lost records of a kind, to newer ones or to a full table.
func (r *Reader) lacksRecords(kind engine.RecordKind, p *catalog.Project, day uint32) (lost bool) {
	r.Do(func(c *engine.Core) { lost = c.LostRecord(kind, p.Ordinal, day) != 0 })
	return lost || r.recordsFrom(day, kind) != 0
}

// knownFromText is the field knownFrom of an answer with records of some kinds since the day first.
func (t *timeline) knownFromText(first uint32, kinds ...engine.RecordKind) string {
	return dayText(t.recordsFrom(first, kinds...))
}

// RejectableFrom is the day after the last one on which a withdrawal may miss reports without saying how many, or "".
// Such a day has neither all its records nor the device's sum. It is for edits in the decider.
func RejectableFrom(c *engine.Core, w *engine.Withdrawal) string {
	past := timeline{c.Unix(), beginning(c.Edit.Current(), c.Unix()), c.History()}
	device, err := c.Device(w.UUID)
	if err != nil {
		return ""
	}
	first := engine.Day.At(max(w.From, past.beginning))
	for day := engine.Day.At(max(0, min(w.To-1, past.now))); day >= first; day-- {
		if c.UseGapIn(engine.DayPeriod(day)).HasAllServed() {
			continue
		}
		if from := past.recordsFrom(day, engine.ReportRecords); from != 0 {
			return dayText(from)
		}
		for _, seat := range device.Seats {
			if c.LostRecord(engine.ReportRecords, seat.Project, day) >= max(w.From, 1) {
				return dayText(day + 1)
			}
		}
	}
	return ""
}
