package usage

import (
	"fmt"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/words"
	"muster/protocol"
)

// The causes of refusals, for the operator [SOLD-2].

// causeText says why a project refused a device; "" if the record has no cause.
func causeText(cat *catalog.Catalog, project string, rec *engine.Record) string {
	switch rec.Cause {
	case protocol.CauseQuota:
		return "the item's quota leaves no room"
	case protocol.CauseCap:
		return capText(cat, project, cat.ItemAt(rec.Item))
	case protocol.CauseReserve:
		return "the rest of the quota is reserved for other projects"
	case protocol.CauseWaiters:
		return "the free seats are kept for devices that wait"
	case protocol.CauseLoans:
		return "no more seats can be borrowed"
	case protocol.CauseSetAside:
		return "the rest of the quota is set aside for other devices"
	case protocol.CauseIdle:
		return "its seat was idle, and goes to a device that waits"
	case protocol.CauseRevoked:
		return "the vendor has revoked the item"
	}
	return ""
}

// capText names the cap only while it is reached: it may have been raised since the refusal.
func capText(cat *catalog.Catalog, project string, item *catalog.Item) string {
	p, err := cat.FindProject(project)
	if err != nil || item == nil || item.UsedBy(p) < p.CapOf(item) {
		return "the project's cap left no room"
	}
	return fmt.Sprintf("%s has reached its cap of %s", p.Name, words.Number(p.CapOf(item)))
}

// Capped reports whether the cap of its project refused the device.
func (r Record) Capped() bool { return r.Cause == protocol.CauseCap.String() }

// Reason is the text of a denial, with its cause if that is known.
func (r Record) Reason() string {
	if r.CauseText == "" {
		return r.Text
	}
	return r.Text + " (" + r.CauseText + ")"
}

// NotAllowed reports whether the allow list of its project refused the device [USER-2].
func (r Record) NotAllowed() bool { return r.Code == int(protocol.NotAllowed) }
