package usage

import (
	"slices"
	"strconv"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/quota"
	"muster/internal/words"
	"muster/license"
)

// labeled is a record with the label of its device.
func (r *Reader) labeled(p *catalog.Project, kind engine.RecordKind, rec *engine.Record) Record {
	view := recordView(r.cat, p.ID, kind, rec)
	r.Do(func(c *engine.Core) { view.Label = DeviceLabel(c, rec.UUID) })
	return view
}

// DeviceLabel is the name by which people know a device, also one that was never served.
func DeviceLabel(c *engine.Core, uuid [16]byte) string {
	if d, err := c.Device(uuid); err == nil {
		return d.Name()
	}
	return c.RefusedLabel(uuid)
}

// Record is one of the latest reports, check-ins or refusals of a project
// and day; about 1,000 of each are kept, for 35 days [STAT-1], [STAT-4].
type Record struct {
	Time    time.Time `json:"time"`             // when the server got the request
	Kind    string    `json:"kind"`             // one of report, authorization and denial
	Project string    `json:"project"`          // the project's id, such as 200001-100001
	Device  string    `json:"device"`           // the client UUID; it may be unknown after a refused handshake
	Label   string    `json:"label,omitempty"`  // what people call the device
	Item    string    `json:"item,omitempty"`   // the item, as LicenseId/ItemId
	Slot    time.Time `json:"slot,omitzero"`    // the beginning of the 3 minutes in which a report's first use happened
	Count   uint32    `json:"count,omitempty"`  // scans or pages of a report, instances of a check-in
	Tokens  bool      `json:"tokens,omitempty"` // the check-in is for a token pool, and count is all that the device then held
	Module  string    `json:"module,omitempty"` // the module that a report names; missing if it has several
	Code    int       `json:"code,omitempty"`   // the error code of a refusal, such as 120
	State   string    `json:"state,omitempty"`  // for a report: disputed, or rejected after it was counted
	Text    string    `json:"text,omitempty"`   // what the code means

	// The reason behind the code: quota, cap, reserve, waiters, loans, set-aside, idle or revoked [SOLD-2].
	Cause     string `json:"cause,omitempty"`
	CauseText string `json:"causeText,omitempty"` // the cause in words, such as "Lab has reached its cap of 3"
}

// RecordList is the answer to GET records, newest first.
type RecordList struct {
	Label   string   `json:"label,omitempty"` // the label of a device that was never served
	Records []Record `json:"records"`         // the matching records, newest first
	// Records before this day (YYYY-MM-DD) were deleted, so there may have been more; missing if none is lost [SOLD-5].
	KnownFrom string `json:"knownFrom,omitempty"`
	More      int    `json:"more,omitempty"` // the number of records that the parameter limit leaves out
	// For disputed reports: the disputed uses whose records are gone. The use by device has them all.
	Unlisted uint64 `json:"unlisted,omitempty"`
}

// RecordKinds maps the names in API paths to the kinds of records.
var RecordKinds = map[string]engine.RecordKind{
	"reports": engine.ReportRecords, "authorizations": engine.AuthorizationRecords, "denials": engine.DenialRecords,
}

// deviceKinds is the order of a device's records within a second. Newest first, a report comes before its check-in.
var deviceKinds = []engine.RecordKind{engine.ReportRecords, engine.AuthorizationRecords, engine.DenialRecords}

// DayRecords lists up to limit records of a project on a day. item narrows them, unless it is 0.
func (r *Reader) DayRecords(p *catalog.Project, kind engine.RecordKind, day, item uint32, limit int) RecordList {
	answer := RecordList{Records: []Record{}, KnownFrom: r.knownFromText(day, kind)}
	for _, rec := range r.records(kind, p.Ordinal, day) {
		switch {
		case item != 0 && rec.Item != item:
		case len(answer.Records) < limit:
			answer.Records = append(answer.Records, r.labeled(p, kind, &rec))
		default:
			answer.More++
		}
	}
	answer.noteLost(r, kind, p, day)
	return answer
}

// noteLost moves KnownFrom behind a day that lacks records.
func (l *RecordList) noteLost(r *Reader, kind engine.RecordKind, p *catalog.Project, day uint32) {
	if r.lacksRecords(kind, p, day) {
		l.KnownFrom = max(l.KnownFrom, dayText(day+1))
	}
}

// DeviceRecords lists the records of a device in some projects over the last days, newest first.
func (r *Reader) DeviceRecords(uuid [16]byte, projects []*catalog.Project, days uint32) RecordList {
	first := r.today() + 1 - days
	answer := RecordList{Records: []Record{}, KnownFrom: r.knownFromText(first, deviceKinds...)}
	for _, project := range projects {
		answer.addDevice(r, project, uuid, first)
	}
	r.Do(func(c *engine.Core) { answer.Label = c.RefusedLabel(uuid) })
	r.EndTurn()
	answer.sort()
	return answer
}

// addDevice adds the records of a device in a project, from the day first on.
func (l *RecordList) addDevice(r *Reader, p *catalog.Project, uuid [16]byte, first uint32) {
	for day := r.today(); day >= first; day-- {
		for _, kind := range deviceKinds {
			l.noteLost(r, kind, p, day)
			var records []engine.Record
			r.Do(func(c *engine.Core) { records = c.DeviceRecords(kind, p.Ordinal, day, uuid) })
			r.AfterTurn(func() {
				for i := range records {
					l.Records = append(l.Records, recordView(r.cat, p.ID, kind, &records[i]))
				}
			})
		}
	}
}

// Disputed lists the disputed reports of an item, newest first.
func (r *Reader) Disputed(item *catalog.Item) RecordList {
	answer := RecordList{Records: []Record{}, KnownFrom: r.knownFromText(r.today()-HistoryDays, engine.ReportRecords)}
	for p := range catalog.All(r.cat.Projects) {
		var reports []engine.Record
		r.Do(func(c *engine.Core) {
			reports = c.DisputedReports(p.Ordinal, item.Ordinal)
			answer.Unlisted += c.Disputes(engine.Scope{Project: p.Ordinal, Item: item.Ordinal}).Open
		})
		for i := range reports {
			answer.Unlisted = quota.Above(answer.Unlisted, uint64(reports[i].Count))
			answer.Records = append(answer.Records, r.labeled(p, engine.ReportRecords, &reports[i]))
		}
	}
	r.EndTurn()
	answer.sort()
	return answer
}

func (l *RecordList) sort() {
	slices.SortStableFunc(l.Records, func(a, b Record) int { return b.Time.Compare(a.Time) })
}

// ChosenReport names one report by the fields that the device's history shows.
type ChosenReport struct {
	Time   time.Time `json:"time"`   // when the report arrived, from its record
	Item   string    `json:"item"`   // the item, as LicenseId/ItemId
	Slot   time.Time `json:"slot"`   // the slot of the use, from its record
	Count  uint32    `json:"count"`  // the number of scans or pages, from its record
	Module string    `json:"module"` // the module that was used, from its record
}

// Choice names the report of a record.
func (r *Record) Choice() ChosenReport {
	return ChosenReport{r.Time, r.Item, r.Slot, r.Count, r.Module}
}

// ChoiceOf names the report of one of the engine's records.
func ChoiceOf(cat *catalog.Catalog, rec *engine.Record) ChosenReport {
	view := recordView(cat, "", engine.ReportRecords, rec)
	return view.Choice()
}

func recordView(cat *catalog.Catalog, project string, kind engine.RecordKind, rec *engine.Record) Record {
	view := Record{
		Time: words.UnixTime(rec.Time), Project: project, Count: rec.Count, Slot: words.UnixTime(int64(rec.Slot) * engine.Slot.Seconds()),
		Kind: map[engine.RecordKind]string{engine.ReportRecords: "report", engine.AuthorizationRecords: "authorization", engine.DenialRecords: "denial"}[kind],
	}
	if rec.UUID != ([16]byte{}) {
		view.Device = license.UUID(rec.UUID).String()
	}
	if item := cat.ItemAt(rec.Item); item != nil {
		view.Item, view.Tokens = item.Name(), kind == engine.AuthorizationRecords && item.IsTokenPool()
	}
	if kind == engine.ReportRecords {
		if rec.Module != engine.SeveralModules {
			view.Module = moduleName(cat, rec.Module)
		}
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

// Rows gives the list as a table.
func (l *RecordList) Rows(row func(...string)) {
	row("time", "kind", "project", "device", "item", "slot", "count", "module", "code", "text", "label", "cause", "list")
	for _, rec := range l.Records {
		slot, code := "", ""
		if !rec.Slot.IsZero() {
			slot = rec.Slot.Format(time.RFC3339)
		}
		if rec.Code != 0 {
			code = strconv.Itoa(rec.Code)
		}
		row(rec.Time.Format(time.RFC3339), rec.Kind, rec.Project, rec.Device, rec.Item, slot,
			strconv.FormatUint(uint64(rec.Count), 10), rec.Module, code, rec.Text, rec.Label, rec.Cause,
			completeness(l.KnownFrom, l.More))
	}
}

// completeness is the column "list" of a table: a file has no other place to say that rows are missing [STAT-5].
func completeness(knownFrom string, more int) string {
	if knownFrom != "" || more > 0 {
		return "only the latest"
	}
	return "complete"
}
