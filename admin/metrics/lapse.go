package metrics

import (
	"slices"

	"muster/engine/catalog"
	"muster/protocol"
)

// lapse says why an item needs a replacement: "expired" or "revoked". It is empty if the item needs none. An expiry
// lasts from the grace until the operator acts, so its alert stays on while devices are refused [OBS-1].
func lapse(cat *catalog.Catalog, i *catalog.Item, cover catalog.Cover, now int64) string {
	inGrace := !i.Revoked && now < i.End()
	needs := func(project uint32) bool {
		p := cat.ProjectAt(project)
		return !p.Disabled && (inGrace || !replaces(p, i, now))
	}
	switch {
	case !i.Revoked && now < i.Expiry, inGrace && cover.Renewed():
		return ""
	case i.License.Archived, !slices.ContainsFunc(cat.ItemProjects(i), needs):
		return ""
	case i.Revoked:
		return "revoked"
	}
	return "expired"
}

// replaces reports whether a project serves the requests of an ended item with another item. Unlike a successor, that
// item may have another charge way, as a purchase has after a trial.
func replaces(p *catalog.Project, ended *catalog.Item, now int64) bool {
	return slices.ContainsFunc(p.Items, func(other *catalog.Item) bool {
		return other.Validity(now) == protocol.OK && other.Covers(ended) && p.HasRequirement(other, now)
	})
}
