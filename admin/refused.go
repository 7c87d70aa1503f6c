package admin

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/license"
)

// RefusedDevices is the answer to GET refused-devices, newest first.
type RefusedDevices struct {
	Days    int             `json:"days"` // that were looked at
	Devices []RefusedDevice `json:"devices"`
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
	list, err := a.allRefused(r.Context(), cat, scope)
	if err != nil {
		return err
	}
	answer := RefusedDevices{Days: refusedDays, Devices: []RefusedDevice{}}
	search := strings.ToLower(strings.TrimSpace(r.URL.Query().Get("search")))
	for _, d := range list {
		name := strings.ToLower(d.Label + "\n" + d.Device + "\n" + strings.ReplaceAll(d.Device, "-", ""))
		if len(answer.Devices) < int(limit) && strings.Contains(name, search) {
			answer.Devices = append(answer.Devices, d)
		}
	}
	return web.WriteTable(w, r, &answer, "muster-refused-devices", true, answer.rows)
}

// allRefused are the devices that are refused, newest first.
func (a *deviceAPI) allRefused(ctx context.Context, cat *catalog.Catalog, scope engine.Scope) ([]RefusedDevice, error) {
	var all []RefusedDevice
	for p := range catalog.All(cat.Projects) {
		if scope.Project != 0 && scope.Project != p.Ordinal {
			continue
		}
		list, err := a.refusedBy(ctx, cat, p, scope.Item)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	slices.SortStableFunc(all, func(a, b RefusedDevice) int { return b.Time.Compare(a.Time) })
	for some := range slices.Chunk(all, 1000) { // decisions go on
		if err := a.addLabels(ctx, some); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (d *RefusedDevices) rows(row func(...string)) {
	row("device", "label", "project", "item", "code", "text", "since", "last", "times", "cause")
	for _, x := range d.Devices {
		row(x.Device, x.Label, x.Project, x.Item, strconv.Itoa(x.Code), x.Text,
			x.Since.Format(time.RFC3339), x.Time.Format(time.RFC3339), strconv.Itoa(x.Times), x.Cause)
	}
}

// refusedBy are the devices that a project refuses, by its latest records.
func (a *deviceAPI) refusedBy(ctx context.Context, cat *catalog.Catalog, p *catalog.Project, item uint32) (list []RefusedDevice, err error) {
	denied, served, busy := map[[16]byte]*RefusedDevice{}, map[[16]byte]int64{}, false
	today := uint32(a.now() / 86400)
	for _, kind := range []engine.RecordKind{engine.DenialRecords, engine.AuthorizationRecords} {
		err := a.Do(ctx, func(c *engine.Core) error { // a project at a time: decisions go on
			for day := today - refusedDays + 1; day <= today; day++ {
				records := c.Records(kind, p.Ordinal, day)
				busy = busy || kind == engine.AuthorizationRecords && len(records) >= busyDay
				for _, rec := range slices.Backward(records) {
					switch {
					case kind == engine.AuthorizationRecords:
						served[rec.UUID] = rec.Time
					case rec.UUID != [16]byte{}:
						denied[rec.UUID] = denied[rec.UUID].again(recordView(cat, p.ID, kind, &rec))
					}
				}
			}
			return nil
		})
		if err != nil || len(denied) == 0 {
			return nil, err
		}
	}
	for uuid, d := range denied {
		if at, ok := served[uuid]; (!ok || at < d.Time.Unix()) && (item == 0 || d.Item == cat.Items[item].Name()) {
			list = append(list, *d)
		}
	}
	if busy {
		err = a.Do(ctx, func(c *engine.Core) error {
			list = slices.DeleteFunc(list, func(d RefusedDevice) bool { return seenSince(c, &d) })
			return nil
		})
	}
	return list, err
}

// busyDay is from how many authorizations on the records of a day may lack some.
const busyDay = 1000

// seenSince says whether a device was here again after it was refused last. Then it was served: a refusal would be
// among the records.
func seenSince(c *engine.Core, d *RefusedDevice) bool {
	uuid, err := license.ParseUUID(d.Device)
	if err != nil {
		return false
	}
	device, err := c.Device(uuid)
	return err == nil && slices.ContainsFunc(device.Streams, func(s engine.StreamView) bool { return s.LastSeen > d.Time.Unix() })
}

// again is a device that is refused once more; another reason begins again.
func (d *RefusedDevice) again(rec Record) *RefusedDevice {
	next := &RefusedDevice{Record: rec, Since: rec.Time, Times: 1}
	if d != nil && d.Code == rec.Code {
		next.Since, next.Times = d.Since, d.Times+1
	}
	return next
}

// addLabels adds the names by which people know devices.
func (a *deviceAPI) addLabels(ctx context.Context, list []RefusedDevice) error {
	return a.Do(ctx, func(c *engine.Core) error {
		for i := range list {
			uuid, err := license.ParseUUID(list[i].Device)
			if err != nil {
				return err
			}
			list[i].Label = deviceLabel(c, uuid)
			if item, ok := c.Edit.Current().ItemByName(list[i].Item); ok {
				list[i].QueuePosition = c.QueuePosition(uuid, item.Ordinal)
			}
		}
		return nil
	})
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

	// Cause tells the reasons behind a code apart: quota, cap, reserve, waiters, loans, set-aside or revoked [SOLD-2].
	Cause     string `json:"cause,omitempty"`
	CauseText string `json:"causeText,omitempty"` // such as "Lab has reached its cap of 3"
}

// RecordList is the answer to GET records, newest first.
type RecordList struct {
	Label   string   `json:"label,omitempty"` // that a device sent which was refused each time
	Records []Record `json:"records"`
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
	err = a.Do(r.Context(), func(c *engine.Core) error {
		for _, rec := range c.Records(kind, p.Ordinal, uint32(day/86400)) {
			if (scope.Item == 0 || rec.Item == scope.Item) && uint64(len(answer.Records)) < limit {
				view := recordView(cat, p.ID, kind, &rec)
				view.Label = deviceLabel(c, rec.UUID)
				answer.Records = append(answer.Records, view)
			}
		}
		return nil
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
