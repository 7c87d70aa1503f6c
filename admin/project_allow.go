package admin

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
	"muster/protocol"
)

// allowLimit is for the operator whose change of a project is too large.
var allowLimit = "an allow list may have " + words.Number(catalog.AllowMax) + " entries; use patterns with *"

// editAllowList adds to an edit who may have seats.
func (in *ProjectChange) editAllowList(c *engine.Core, p *catalog.Project, edit *catalog.ProjectEdit) error {
	list := []string(p.Allow)
	if in.Allow != nil {
		list = append([]string{}, *in.Allow...)
		edit.Allow = list
	}
	if in.AllowDevice == nil {
		return nil
	}
	if len(list) == 0 { // a first entry would refuse all others
		return web.RefuseField(http.StatusConflict, "conflict", "allowDevice",
			"project %s has no allow list, so every device is allowed already", p.ID)
	}
	edit.Allow = append(slices.Clone(list), allowEntry(c, p, *in.AllowDevice))
	return nil
}

// allowEntry is the entry that admits a device: its label, or a user on any machine. A label with a * would admit others
// too, so the client UUID stands for it.
func allowEntry(c *engine.Core, p *catalog.Project, uuid license.UUID) string {
	label := c.RefusedLabel(uuid)
	if d, err := c.Device(uuid); err == nil {
		label = cmp.Or(label, d.OwnLabel)
	}
	entries := catalog.AllowEntries(label)
	if label == "" || strings.Contains(label, "*") || !slices.Equal(entries, []string{strings.ToLower(label)}) {
		return uuid.String()
	}
	if at := strings.LastIndexByte(label, '@'); at > 0 && protocol.UserUUID(p.Organization, label[:at]) == uuid {
		return label[:at] + "@*"
	}
	return label
}

// allowWarnings follow a change of the allow list. The change is made, so nothing here is an error.
func (a *shared) allowWarnings(ctx context.Context, p *catalog.Project) (list []string) {
	if odd := p.Allow.Doubtful(); len(odd) > 0 {
		list = append(list, "the allow list takes commas, semicolons, quotes, <, >, ? and # as they are, so these "+
			"entries may fit nobody: "+someOf(odd, len(odd))+
			"; give each name as an entry of its own, with * for any text")
	}
	if out := a.holdersShutOut(ctx, p); len(out) > 0 {
		list = append(list, "the allow list shuts out devices that work now: "+someOf(out, len(out))+
			"; add those that should go on")
	}
	return list
}

// validationWarnings name the entries that no SDK sends by default. They are accepted, because an application can
// pass any text as its validation value.
func validationWarnings(v catalog.Validation) []string {
	plain := func(entry string) bool { return !strings.ContainsAny(entry, `/\*,;"<>`) }
	odd := slices.DeleteFunc(slices.Concat(v.Applications, v.Processes), plain)
	if len(odd) == 0 {
		return nil
	}
	return []string{"application ids and process names must match exactly, so these entries may fit nobody: " +
		someOf(odd, len(odd)) + "; give each name as a separate entry, without a path or *"}
}

// checkedHoldersMax is how many holders are compared with a new allow list.
const checkedHoldersMax = 1000

// holdersShutOut names the holders that an allow list lacks. A device that has not sent its label yet is left out.
func (a *shared) holdersShutOut(ctx context.Context, p *catalog.Project) (names []string) {
	var holders []engine.DeviceView
	filter, next := &engine.DeviceFilter{Project: p.Ordinal, Held: true}, uint32(0)
	_ = a.read(ctx, a.Catalog(), func(r *usage.Reader) {
		r.Steps(func(c *engine.Core) bool {
			var found []engine.DeviceView
			found, next = c.FindDevices(filter, next, devicesPage)
			holders = append(holders, found...)
			return next == 0 || len(holders) >= checkedHoldersMax
		})
	})
	for _, d := range holders {
		if d.OwnLabel != "" && !p.Allow.Admits(d.UUID, d.OwnLabel, d.Label) {
			names = append(names, d.OwnLabel)
		}
	}
	return names
}
