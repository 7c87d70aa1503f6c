package judge

import (
	"maps"
	"time"

	"muster/admin"
	"muster/client/spool"
	"muster/engine"
)

// revise imports the next revision, after a look at its preview.
func (w *world) revise(args []string) bool {
	it := w.item(args[0])
	if it == nil {
		return false
	}
	before, served := it.terms, w.served(it)
	it.terms = maps.Clone(before).set(args[1:])
	text, err := w.nextRevision()
	var preview admin.ImportPreview
	if err != nil || !w.call("POST", "/api/v1/license-file-preview", text, &preview) {
		it.terms = before
		return false
	}
	w.mustCall("POST", "/api/v1/license-files", text, nil)
	w.revision, w.edited = w.revision+1, time.Now()
	it.noteTerms()
	it.converted = it.converted || (before["Tokens"] == "") != (it.terms["Tokens"] == "")
	for _, name := range []string{"Quota", "Tolerance", "Credit", "Every", "Start", "Expiry"} {
		it.revised = it.revised || it.terms[name] != before[name]
	}
	for what, still := range w.served(it) {
		if served[what] && !still && len(preview.Losses) == 0 {
			w.breach("[SOLD-4] the preview names what a revision takes away", "item %s loses %s", it.id, what)
		}
	}
	for _, p := range w.programs() {
		p.borrowed = nil // the revision may end the loan
	}
	return true
}

// served is what an item offers to devices now.
func (w *world) served(it *item) map[string]bool {
	return map[string]bool{
		"cad": w.permits(it, useOf("cad")), "viewer": w.permits(it, useOf("viewer")),
		"base":      w.permits(it, useOf("base")),
		"borrowing": it.inForce() && it.terms["Borrow"] != "",
		"its room":  it.inForce() && it.is(metered) && int(w.usages()[it.id].Charged) < it.limit(),
	}
}

// share sets a project's cap or reserve: P a cap 2. Of scans and pages, the unit is five.
func (w *world) share(args []string) bool {
	project, it, n := args[0], w.item(args[1]), number(args[3])
	if it == nil {
		return false
	}
	if it.is(metered) {
		n *= 5
	}
	share, book := admin.Share{Item: it.name(), Reserve: uint64(n)}, it.reserve
	if args[2] == "cap" {
		share, book = admin.Share{Item: it.name(), Cap: new(uint64(n))}, it.caps
	}
	if !w.editProject(project, admin.ProjectChange{Shares: &[]admin.Share{share}}) {
		return false
	}
	for _, it := range w.items {
		delete(it.caps, project)
		delete(it.reserve, project)
	}
	book[project], w.edited = n, time.Now()
	return true
}

func (w *world) editProject(name string, change admin.ProjectChange) bool {
	return w.call("PATCH", "/api/v1/projects/"+projectID(name), change, nil)
}

func (w *world) forbidBorrowing(args []string) bool {
	w.forbidden[args[0]] = true
	return w.editProject(args[0], admin.ProjectChange{Borrowing: new(false)})
}

func (w *world) editDevice(d *device, action string, in any) bool {
	return w.call("POST", "/api/v1/devices/"+d.uuid.String()+"/"+action, in, nil)
}

func (w *world) block(args []string) bool {
	d := w.device(args[0])
	d.blocked = w.editDevice(d, "block", nil)
	return d.blocked
}

// reject rejects what a device has reported in the last day.
func (w *world) reject(args []string) bool {
	d, from := w.device(args[0]), time.Now().Add(-day).Truncate(time.Second)
	if !w.editDevice(d, "reject-use", admin.UseToReject{From: from}) {
		return false
	}
	recordsFrom := int64(w.Core.History().RecordsFrom(engine.ReportRecords)) * 86400
	for _, it := range w.items {
		for _, r := range it.reports {
			if r.device == d && !r.arrived.Before(from) && !r.rejected {
				r.rejected = true
				it.made -= r.n
				it.vague = it.vague || r.used.Month() != r.arrived.Month() || r.earlierCredits ||
					r.arrived.Unix() < recordsFrom
			}
		}
	}
	return true
}

// license issues a device license, and starts its machine: m1 a 9d.
func (w *world) license(args []string) bool {
	it := w.item(args[1])
	if it == nil {
		return false
	}
	p := w.device(args[0]).program("cad-" + it.id)
	order := admin.NewDeviceLicense{
		Code: must(spool.DeviceCode("CAD", w.options(p))).String(), Item: it.name(), Project: projectID(p.project),
		LastDay: time.Now().Add(duration(args[2])).UTC().Format(time.DateOnly),
	}
	if it.is(metered) {
		order.Uses = 5
	}
	var issued admin.DeviceLicense
	if !w.call("POST", "/api/v1/device-licenses", order, &issued) {
		return false
	}
	w.noteSuccessor(it, p.device)
	w.judgeDeviceLicense(p, it, order, issued)
	p.stop()
	p.key = issued.Text
	_ = w.launch(p) // the item may not be for this program
	return true
}

// wrongClock starts the server with a clock that is ahead, and corrects it as the manual says.
func (w *world) wrongClock([]string) bool {
	const ahead = 190 * day // twice of it is within what a server accepts
	w.wrongClocks++
	if w.wrongClocks > 2 {
		return false
	}
	w.ahead = ahead
	w.restart()
	w.tick()
	w.mustCall("POST", "/api/v1/server/clock", nil, nil)
	return true
}

// fillTable restarts the server with room for one more stream, and for hardly any history [SOLD-5].
func (w *world) fillTable([]string) bool {
	w.config.DevicesMax, w.config.CountersMax, w.config.RecordsMax = w.Core.Streams()+1, 1, 4
	w.restart()
	return true
}
