package admin

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
	"muster/protocol"
)

// allowLimit is for the operator whose change of a project is too large.
var allowLimit = "an allow list may have " + words.Number(catalog.AllowMax) + " entries; use patterns with *"

// allowDevice adds the change's device to the allow list of an edit.
func (in *ProjectChange) allowDevice(c *engine.Core, p *catalog.Project, edit *catalog.ProjectEdit) error {
	if in.AllowDevice == nil {
		return nil
	}
	list := []string(p.Allow)
	if in.Allow != nil {
		list = edit.Allow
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
