package admin

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
)

// RefusedDevices is the answer to GET refused-devices, newest first.
type RefusedDevices struct {
	Days    int             `json:"days"` // that were looked at
	Devices []RefusedDevice `json:"devices"`
	// KnownFrom is given if records of earlier days were given up: there may have been more [SOLD-5].
	KnownFrom string `json:"knownFrom,omitempty"`
}

// RefusedDevice is a device that was refused, and not authorized since through the same project.
type RefusedDevice struct {
	Record           // the newest refusal
	Since  time.Time `json:"since"` // for the same reason
	Times  int       `json:"times"`
	// QueuePosition is where it waits for a seat of the item now, from 1 [WAIT-1].
	QueuePosition int `json:"queuePosition,omitempty"`
}

// refusedDays is how far back devices are listed that are refused.
const refusedDays = 7

func (a *deviceAPI) showRefused(w http.ResponseWriter, r *http.Request) error {
	cat, err := a.catalog()
	if err != nil {
		return err
	}
	scope, err := scopeOf(cat, r)
	if err != nil {
		return err
	}
	_, limit, err := web.PageOf(r, 50, 500)
	if err != nil {
		return err
	}
	answer := RefusedDevices{Days: refusedDays, Devices: []RefusedDevice{}}
	search := strings.ToLower(strings.TrimSpace(r.URL.Query().Get("search")))
	err = a.read(r.Context(), cat, func(rd *reader) {
		list, knownFrom := rd.allRefused(scope)
		answer.KnownFrom = dayText(knownFrom)
		for i := 0; i < len(list) && len(answer.Devices) < int(limit); i++ {
			d := rd.refusedView(list[i])
			name := strings.ToLower(d.Label + "\n" + d.Device + "\n" + strings.ReplaceAll(d.Device, "-", ""))
			if strings.Contains(name, search) {
				answer.Devices = append(answer.Devices, d)
			}
		}
	})
	if err != nil {
		return err
	}
	return web.WriteTable(w, r, &answer, "muster-refused-devices", true, answer.rows)
}

// refusalRun is the latest denials of a device in a project, all for the same reason.
type refusalRun struct {
	project *catalog.Project
	last    engine.Record
	since   int64 // unix seconds
	times   int
}

// allRefused are the devices that are refused, newest first. knownFrom is the day after the last lost record, or 0.
func (r *reader) allRefused(scope engine.Scope) (all []*refusalRun, knownFrom uint32) {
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
	r.endTurn()
	slices.SortStableFunc(all, func(a, b *refusalRun) int { return cmp.Compare(b.last.Time, a.last.Time) })
	return all, knownFrom
}

func (d *RefusedDevices) rows(row func(...string)) {
	row("device", "label", "project", "item", "code", "text", "since", "last", "times", "cause")
	for _, x := range d.Devices {
		row(x.Device, x.Label, x.Project, x.Item, strconv.Itoa(x.Code), x.Text,
			x.Since.Format(time.RFC3339), x.Time.Format(time.RFC3339), strconv.Itoa(x.Times), x.Cause)
	}
}

// refusedBy are the devices that a project refuses, by its latest records, and the days that lack some.
func (r *reader) refusedBy(p *catalog.Project) (runs map[[16]byte]*refusalRun, lost []uint32) {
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
		incomplete = incomplete || len(records) >= busyDay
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

// seenSince says whether a device was here again after it was refused last. Then it was served: a refusal would be
// among the records.
func (r *reader) seenSince(denial *engine.Record) bool {
	d := r.device(denial.UUID)
	return d != nil && slices.ContainsFunc(d.Streams, func(s engine.StreamView) bool { return s.LastSeen > denial.Time })
}

// refusedView adds the device's label and its place in the queue.
func (r *reader) refusedView(run *refusalRun) RefusedDevice {
	d := RefusedDevice{
		Record: r.labeled(run.project, engine.DenialRecords, &run.last),
		Since:  web.UnixTime(run.since), Times: run.times,
	}
	if d.Item != "" {
		r.do(func(c *engine.Core) { d.QueuePosition = c.QueuePosition(run.last.UUID, run.last.Item) })
	}
	return d
}

// labeled is a record with the label of its device.
func (r *reader) labeled(p *catalog.Project, kind engine.RecordKind, rec *engine.Record) Record {
	view := recordView(r.cat, p.ID, kind, rec)
	r.do(func(c *engine.Core) { view.Label = deviceLabel(c, rec.UUID) })
	return view
}

// deviceLabel is the name by which people know a device, also one that was never served.
func deviceLabel(c *engine.Core, uuid [16]byte) string {
	if d, err := c.Device(uuid); err == nil {
		return d.Name()
	}
	return c.RefusedLabel(uuid)
}

// Record is one of the latest reports, authorizations or denials of a project
// and day; about 1,000 of each are kept, for 35 days [STAT-1], [STAT-4].
type Record struct {
	Time    time.Time `json:"time"`
	Kind    string    `json:"kind"` // report, authorization, denial
	Project string    `json:"project"`
	Device  string    `json:"device"`          // client UUID; of a refused handshake it may be unknown
	Label   string    `json:"label,omitempty"` // by which people know the device
	Item    string    `json:"item,omitempty"`
	Slot    time.Time `json:"slot,omitzero"`    // of a report's first line
	Count   uint32    `json:"count,omitempty"`  // scans or pages of a report, instances of an authorization
	Module  string    `json:"module,omitempty"` // of a report
	Code    int       `json:"code,omitempty"`   // of a denial
	State   string    `json:"state,omitempty"`  // of a report: disputed, or rejected after it was counted
	Text    string    `json:"text,omitempty"`   // what the code means

	// Cause tells the reasons behind a code apart: quota, cap, reserve, waiters, loans, set-aside, idle or revoked [SOLD-2].
	Cause     string `json:"cause,omitempty"`
	CauseText string `json:"causeText,omitempty"` // such as "Lab has reached its cap of 3"
}

// RecordList is the answer to GET records, newest first.
type RecordList struct {
	Label   string   `json:"label,omitempty"` // that a device sent which was refused each time
	Records []Record `json:"records"`
	// KnownFrom is given if records of earlier days were given up: there may have been more [SOLD-5].
	KnownFrom string `json:"knownFrom,omitempty"`
}

// recordKinds by the names that paths have for them.
var recordKinds = map[string]engine.RecordKind{
	"reports": engine.ReportRecords, "authorizations": engine.AuthorizationRecords, "denials": engine.DenialRecords,
}

func (a *statisticAPI) showRecords(w http.ResponseWriter, r *http.Request) error {
	cat, p, err := a.project(r)
	if err != nil {
		return err
	}
	name := r.PathValue("kind")
	kind, ok := recordKinds[name]
	if !ok {
		return web.Refuse(http.StatusNotFound, "not-found", "there are no records %q; there are reports, authorizations and denials", name)
	}
	day := a.now() / 86400 * 86400
	if text := r.URL.Query().Get("day"); text != "" {
		if day, err = dayOf("day", text, time.UTC, 0); err != nil {
			return err
		}
	}
	scope, err := scopeOf(cat, r)
	if err != nil {
		return err
	}
	_, limit, err := web.PageOf(r, 100, 2000)
	if err != nil {
		return err
	}
	answer := RecordList{Records: []Record{}}
	err = a.read(r.Context(), cat, func(rd *reader) {
		answer.KnownFrom = dayText(rd.recordsFrom(engine.Day.At(day), kind))
		for _, rec := range rd.records(kind, p.Ordinal, engine.Day.At(day)) {
			if (scope.Item == 0 || rec.Item == scope.Item) && uint64(len(answer.Records)) < limit {
				answer.Records = append(answer.Records, rd.labeled(p, kind, &rec))
			}
		}
	})
	if err != nil {
		return err
	}
	return web.WriteTable(w, r, &answer, "muster-"+name, true, answer.rows)
}

func recordView(cat *catalog.Catalog, project string, kind engine.RecordKind, rec *engine.Record) Record {
	view := Record{
		Time: web.UnixTime(rec.Time), Project: project, Count: rec.Count, Slot: web.UnixTime(int64(rec.Slot) * engine.Slot.Seconds()),
		Kind: map[engine.RecordKind]string{engine.ReportRecords: "report", engine.AuthorizationRecords: "authorization", engine.DenialRecords: "denial"}[kind],
	}
	if rec.UUID != ([16]byte{}) {
		view.Device = uuidText(rec.UUID)
	}
	if item := numbered(cat.Items, rec.Item); item != nil {
		view.Item = item.Name()
	}
	if kind == engine.ReportRecords {
		view.Module = moduleName(cat, rec.Module)
		switch {
		case rec.Disputed:
			view.State = "disputed"
		case rec.Withdrawn:
			view.State = "rejected"
		}
	}
	if rec.Code != 0 {
		view.Code, view.Text = int(rec.Code), codeText(rec.Code)
		view.Cause, view.CauseText = rec.Cause.String(), causeText(cat, project, rec)
	}
	return view
}

func (l *RecordList) rows(row func(...string)) {
	row("time", "kind", "project", "device", "item", "slot", "count", "module", "code", "text", "label", "cause")
	for _, rec := range l.Records {
		slot, code := "", ""
		if !rec.Slot.IsZero() {
			slot = rec.Slot.Format(time.RFC3339)
		}
		if rec.Code != 0 {
			code = strconv.Itoa(rec.Code)
		}
		row(rec.Time.Format(time.RFC3339), rec.Kind, rec.Project, rec.Device, rec.Item, slot,
			strconv.FormatUint(uint64(rec.Count), 10), rec.Module, code, rec.Text, rec.Label, rec.Cause)
	}
}
