package usage

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"muster/engine"
	"muster/engine/catalog"
	"muster/protocol"
)

// mismatch describes the field of a check-in that a code objects to.
type mismatch struct {
	field    string
	licensed func(*catalog.Item) []string // nil if no item lists the values
}

var mismatches = map[engine.Code]mismatch{
	protocol.ProductMismatch:    {"product", func(i *catalog.Item) []string { return []string{i.Product} }},
	protocol.VersionMismatch:    {"version", versionsOf},
	protocol.EditionMismatch:    {"edition", func(i *catalog.Item) []string { return []string{i.Edition} }},
	protocol.DeploymentMismatch: {"deployment type", func(i *catalog.Item) []string { return []string{i.Deployment} }},
	protocol.ChargeWayMismatch:  {"charge way", func(i *catalog.Item) []string { return []string{i.ChargeWay.String()} }},
	protocol.NothingFits:        {"modules", func(i *catalog.Item) []string { return i.NamedModules() }},
	protocol.DomainMismatch:     {"domain", func(i *catalog.Item) []string { return i.Domains }},
	protocol.ValidationMismatch: {"process name or application id", nil},
}

func versionsOf(i *catalog.Item) (list []string) {
	for _, v := range i.Versions {
		list = append(list, strconv.Itoa(int(v)))
	}
	return list
}

// askedText says what a refused device asked for, and what its project has now.
func askedText(cat *catalog.Catalog, x *engine.Refusal) string {
	m, mismatched := mismatches[x.Code]
	switch {
	case x.FromRecords, !mismatched && x.Asked == "", x.Code == protocol.NothingFits && x.Item == 0:
		return ""
	case x.Code == protocol.MoreThanQuota && cat.ItemAt(x.Item) != nil && cat.ItemAt(x.Item).IsTokenPool():
		return "asked for more tokens than it can have at a time"
	case x.Code == protocol.MoreThanQuota:
		return "asked for " + x.Asked + " instances"
	case !mismatched:
		return "asked for product “" + x.Asked + "”"
	case x.Asked == "", x.Code == protocol.VersionMismatch && x.Asked == "0":
		return "sent no " + m.field + m.licensedText(cat, x)
	case x.Code == protocol.VersionMismatch:
		return "asked for version " + x.Asked + m.licensedText(cat, x)
	case m.licensed == nil:
		return fmt.Sprintf("sent the %s “%s”", m.field, x.Asked)
	}
	return fmt.Sprintf("asked for %s “%s”%s", m.field, x.Asked, m.licensedText(cat, x))
}

// licensedText lists the values of the project's items with the refused product, or all its products.
func (m mismatch) licensedText(cat *catalog.Catalog, x *engine.Refusal) string {
	const shown = 10
	nearest := cat.ItemAt(x.Item)
	if m.licensed == nil || nearest == nil {
		return ""
	}
	var values []string
	for _, i := range cat.ProjectAt(x.Project).Items {
		if i.Removed || i.Revoked || i.Product != nearest.Product && x.Code != protocol.ProductMismatch {
			continue
		}
		for _, v := range m.licensed(i) {
			if v != "" && len(values) <= shown && !slices.Contains(values, v) {
				values = append(values, v)
			}
		}
	}
	switch {
	case len(values) == 0:
		return ""
	case len(values) > shown:
		values[shown] = "…"
	}
	return "; licensed: " + strings.Join(values, ", ")
}
