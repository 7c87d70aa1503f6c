package admin

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/license"
	"muster/protocol"
)

// editSeatRules adds to an edit who may have seats, and for how long without use.
func (in *ProjectChange) editSeatRules(c *engine.Core, p *catalog.Project, edit *catalog.ProjectEdit) error {
	edit.IdleSeconds, edit.ShowHolders = in.IdleSeconds, in.ShowHolders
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
	if label == "" || strings.Contains(label, "*") || label != strings.TrimSpace(label) {
		return uuid.String()
	}
	if at := strings.LastIndexByte(label, '@'); at > 0 && protocol.UserUUID(p.Organization, label[:at]) == uuid {
		return label[:at] + "@*"
	}
	return label
}
