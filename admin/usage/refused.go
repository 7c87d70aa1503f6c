package usage

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/words"
)

// RefusedDevices is the answer to GET refused-devices, newest first.
type RefusedDevices struct {
	Days    int             `json:"days"`    // how many days the list covers
	Devices []RefusedDevice `json:"devices"` // each device with its latest refusal, newest first
	// Records before this day (YYYY-MM-DD) were deleted, so there may have been more; missing if none is lost [SOLD-5].
	KnownFrom string `json:"knownFrom,omitempty"`
}

// RefusedDevice is a device that was refused, and not authorized since through the same project.
type RefusedDevice struct {
	Record           // the newest refusal
	Since  time.Time `json:"since"` // when the present series of refusals with this code began
	Times  int       `json:"times"` // how many refusals that series has
	// QueuePosition is where it waits for a seat of the item now, from 1 [WAIT-1].
	QueuePosition int `json:"queuePosition,omitempty"`
}

// refusedDays is how many days the list of refused devices covers.
const refusedDays = 7

// Refused lists up to limit devices that are refused, and whose label or UUID contains a text.
func (r *Reader) Refused(scope engine.Scope, search string, limit int) RefusedDevices {
	search = strings.ToLower(strings.TrimSpace(search))
	list, knownFrom := r.allRefused(scope)
	answer := RefusedDevices{Days: refusedDays, Devices: []RefusedDevice{}, KnownFrom: dayText(knownFrom)}
	for i := 0; i < len(list) && len(answer.Devices) < limit; i++ {
		d := r.refusedView(list[i])
		name := strings.ToLower(d.Label + "\n" + d.Device + "\n" + strings.ReplaceAll(d.Device, "-", ""))
		if strings.Contains(name, search) {
			answer.Devices = append(answer.Devices, d)
		}
	}
	return answer
}

// refusalRun is the latest denials of a device in a project, all for the same reason.
type refusalRun struct {
	project *catalog.Project
	last    engine.Record
	since   int64 // unix seconds
	times   int
}

// allRefused are the devices that are refused, newest first. knownFrom is the day after the last lost record, or 0.
func (r *Reader) allRefused(scope engine.Scope) (all []*refusalRun, knownFrom uint32) {
	for p := range catalog.All(r.cat.Projects) {
		if scope.Project != 0 && scope.Project != p.Ordinal {
			continue
		}
		runs, lost := r.refusedBy(p)
		for _, run := range runs {
			if scope.Item == 0 || run.last.Item == scope.Item {
				all = append(all, run)
			}
		}
		if len(lost) > 0 && (scope.Item == 0 || slices.Contains(p.Items, r.cat.ItemAt(scope.Item))) {
			knownFrom = max(knownFrom, slices.Max(lost)+1)
		}
	}
	r.EndTurn()
	slices.SortStableFunc(all, func(a, b *refusalRun) int { return cmp.Compare(b.last.Time, a.last.Time) })
	return all, knownFrom
}

// Rows gives the list as a table.
func (d *RefusedDevices) Rows(row func(...string)) {
	row("device", "label", "project", "item", "code", "text", "since", "last", "times", "cause")
	for _, x := range d.Devices {
		row(x.Device, x.Label, x.Project, x.Item, strconv.Itoa(x.Code), x.Text,
			x.Since.Format(time.RFC3339), x.Time.Format(time.RFC3339), strconv.Itoa(x.Times), x.Cause)
	}
}

// refusedBy are the devices that a project refuses, by its latest records, and the days that lack some.
func (r *Reader) refusedBy(p *catalog.Project) (runs map[[16]byte]*refusalRun, lost []uint32) {
	runs = map[[16]byte]*refusalRun{}
	first := r.today() - refusedDays + 1
	lost = r.denials(p.Ordinal, 0, first, func(rec *engine.Record) {
		run := runs[rec.UUID]
		if run == nil || run.last.Code != rec.Code {
			run = &refusalRun{project: p, since: rec.Time}
			runs[rec.UUID] = run
		}
		run.last = *rec
		run.times++
	})
	delete(runs, [16]byte{}) // handshakes of unknown devices
	incomplete := r.recordsFrom(first, engine.AuthorizationRecords) != 0
	for day := first; day <= r.today() && len(runs) > 0; day++ {
		records := r.records(engine.AuthorizationRecords, p.Ordinal, day)
		incomplete = incomplete || len(records) >= fullDayRecords
		for _, rec := range records {
			if run := runs[rec.UUID]; run != nil && rec.Time >= run.last.Time {
				delete(runs, rec.UUID)
			}
		}
	}
	for uuid, run := range runs {
		if incomplete && r.seenSince(&run.last) {
			delete(runs, uuid)
		}
	}
	return runs, lost
}

// seenSince reports whether a device made contact after its last refusal. If so, it was served: another refusal would
// be among the records.
func (r *Reader) seenSince(denial *engine.Record) bool {
	d := r.device(denial.UUID)
	return d != nil && slices.ContainsFunc(d.Streams, func(s engine.StreamView) bool { return s.LastSeen > denial.Time })
}

// refusedView adds the device's label and its place in the queue.
func (r *Reader) refusedView(run *refusalRun) RefusedDevice {
	d := RefusedDevice{
		Record: r.labeled(run.project, engine.DenialRecords, &run.last),
		Since:  words.UnixTime(run.since), Times: run.times,
	}
	if d.Item != "" {
		r.Do(func(c *engine.Core) { d.QueuePosition = c.QueuePosition(run.last.UUID, run.last.Item) })
	}
	return d
}
