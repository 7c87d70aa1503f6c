package usage

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/engine"
	"muster/internal/words"
	"muster/license"
)

// RefusedDevices is the answer to GET refused-devices, newest first.
type RefusedDevices struct {
	Days    int             `json:"days"`    // how many days the list covers
	Devices []RefusedDevice `json:"devices"` // each device with its latest refusal, newest first
	// Records before this day (YYYY-MM-DD) were deleted, so there may have been more; missing if none is lost [SOLD-5].
	KnownFrom string `json:"knownFrom,omitempty"`
	More      int    `json:"more,omitempty"` // the number of devices that the parameter limit leaves out
}

// RefusedDevice is a device that was refused, and not authorized since through the same project.
type RefusedDevice struct {
	Record           // the newest refusal
	Since  time.Time `json:"since"` // when the current series of refusals with this code began
	Times  int       `json:"times"` // how many refusals that series has
	// QueuePosition is where it waits for a seat of the item now, from 1 [WAIT-1].
	QueuePosition int `json:"queuePosition,omitempty"`
	// The value of the check-in that the code objects to, such as its version, or else its product. It is the device's
	// own text, cut to 63 bytes.
	Asked     string `json:"asked,omitempty"`
	AskedText string `json:"askedText,omitempty"` // the request in words, such as "asked for version 4; licensed: 3"
}

// Refused lists up to limit devices that are refused, and whose label or UUID contains a text.
func (r *Reader) Refused(scope engine.Scope, search string, limit int) RefusedDevices {
	search = strings.ToLower(strings.TrimSpace(search))
	list, knownFrom := r.refusals(scope, r.refusedSince())
	list = r.current(list)
	answer := RefusedDevices{Days: engine.RefusalDays, Devices: []RefusedDevice{}, KnownFrom: dayText(knownFrom)}
	for i := range list {
		switch {
		case search != "" && !r.isCalled(list[i].UUID, search):
		case len(answer.Devices) < limit:
			answer.Devices = append(answer.Devices, r.refusedView(&list[i]))
		default:
			answer.More++
		}
	}
	return answer
}

// RefusalsOf returns the entries of [Reader.Refused] for one device. known reports whether it has an older one, too.
func (r *Reader) RefusalsOf(uuid [16]byte) (current []RefusedDevice, known bool) {
	var list []engine.Refusal
	r.Do(func(c *engine.Core) { list = c.RefusalsOf(uuid) })
	known = len(list) > 0
	for _, x := range r.current(list) {
		if r.cat.ProjectAt(x.Project) != nil { // it may be newer than the reader's catalog
			current = append(current, r.refusedView(&x))
		}
	}
	return current, known
}

// refusedSince is the unix second from which a refusal is current.
func (r *Reader) refusedSince() int64 {
	return engine.DayPeriod(r.today() - engine.RefusalDays + 1).Start()
}

// current keeps the refusals that are recent, and whose device was not served since, newest first.
func (r *Reader) current(list []engine.Refusal) []engine.Refusal {
	since := r.refusedSince()
	list = slices.DeleteFunc(list, func(x engine.Refusal) bool { return x.Served || x.Time < since })
	slices.SortStableFunc(list, func(a, b engine.Refusal) int { return cmp.Compare(b.Time, a.Time) })
	return list
}

// isCalled says whether a device's label or UUID contains a text in lower case.
func (r *Reader) isCalled(uuid [16]byte, text string) bool {
	label, id := "", license.UUID(uuid).String()
	r.Do(func(c *engine.Core) { label = DeviceLabel(c, uuid) })
	return strings.Contains(strings.ToLower(label+"\n"+id+"\n"+strings.ReplaceAll(id, "-", "")), text)
}

// Rows gives the list as a table.
func (d *RefusedDevices) Rows(row func(...string)) {
	row("device", "label", "project", "item", "code", "text", "since", "last", "times", "cause", "asked", "list")
	for _, x := range d.Devices {
		row(x.Device, x.Label, x.Project, x.Item, strconv.Itoa(x.Code), x.Text,
			x.Since.Format(time.RFC3339), x.Time.Format(time.RFC3339), strconv.Itoa(x.Times), x.Cause,
			x.AskedText, completeness(d.KnownFrom, d.More))
	}
}

// refusedView adds the device's label and its place in the queue.
func (r *Reader) refusedView(x *engine.Refusal) RefusedDevice {
	d := RefusedDevice{
		Record: r.labeled(r.cat.ProjectAt(x.Project), engine.DenialRecords, &x.Record),
		Since:  words.UnixTime(x.Since), Times: x.Times, Asked: x.Asked, AskedText: askedText(r.cat, x),
	}
	r.Do(func(c *engine.Core) { d.QueuePosition = c.QueuePosition(x.UUID, x.Item) })
	return d
}
