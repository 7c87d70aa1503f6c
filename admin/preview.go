package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/engine/catalog"
	"muster/internal/chain"
	"muster/internal/web"
	"muster/license"
)

// ImportPreview is what an import of a file would do [IMP-1].
type ImportPreview struct {
	Outcome     string      `json:"outcome"` // imported, updated, unchanged
	LicenseFile LicenseFile `json:"licenseFile"`
	// Before is the revision that is here, for an update.
	Before *LicenseFile `json:"before,omitempty"`
	// Items are those of the file; their usage is what was counted so far.
	Items []PreviewItem `json:"items"`
	// Removed are the names of items that the file no longer has: they answer 113.
	Removed []string `json:"removed"`
	// Projects are those that the file's items may be added to.
	Projects []string `json:"projects"`
	// Losses say in sentences what devices lose by the import: an item that ends early, or a quota below its use.
	Losses []string `json:"losses,omitempty"`
	// NewKey is the key of the file, if the import has to trust it first.
	NewKey *NewKey `json:"newKey,omitempty"`
}

// PreviewItem is an item as an import would leave it.
type PreviewItem struct {
	Item
	New     bool         `json:"new"`
	Changes []TermChange `json:"changes"`        // against the revision that is here
	Loss    string       `json:"loss,omitempty"` // its sentence among the losses
}

// TermChange is a term that a newer revision changes. Name, Was and Is say it in
// words; they are empty where another change says it already.
type TermChange struct {
	Field  string          `json:"field"`
	Before json.RawMessage `json:"before"`
	After  json.RawMessage `json:"after"`
	Name   string          `json:"name,omitempty"`
	Was    string          `json:"was,omitempty"`
	Is     string          `json:"is,omitempty"`
}

func (a *licenseFileAPI) previewLicenseFile(r *http.Request) (ImportPreview, error) {
	newKey, err := flagOf(r, "newKey")
	if err != nil {
		return ImportPreview{}, err
	}
	in, err := a.requestedLicense(r)
	if err == nil && !newKey {
		err = in.newKey.Confirm("")
	}
	if err != nil {
		return ImportPreview{}, err
	}
	cat, err := a.catalog()
	if err != nil {
		return ImportPreview{}, err
	}
	preview, err := cat.PreviewImport(in.ParsedLicense)
	if err != nil {
		return ImportPreview{}, err
	}
	view, err := previewView(cat, in.ParsedLicense, preview, a.now())
	view.NewKey = in.newKey
	return view, err
}

func previewView(cat *catalog.Catalog, file *catalog.ParsedLicense, p *catalog.ImportPreview, now int64) (ImportPreview, error) {
	items := file.Items()
	view := ImportPreview{
		Outcome: string(p.Outcome), LicenseFile: licenseFileView(items[0].License), Items: []PreviewItem{}, Removed: []string{},
		Projects: projectIDs(cat, file.File.OrganizationID),
	}
	if p.Before != nil {
		before := licenseFileView(p.Before)
		view.Before = &before
	}
	for _, item := range items {
		item, err := previewItem(cat, item, now)
		if err != nil {
			return view, err
		}
		if view.Items = append(view.Items, item); item.Loss != "" {
			view.Losses = append(view.Losses, item.Loss)
		}
	}
	for _, old := range cat.Items {
		if old != nil && old.License == p.Before && p.Before != nil && !old.Removed && !slices.Contains(view.LicenseFile.Items, old.Name()) {
			view.Removed = append(view.Removed, old.Name())
			view.Losses = append(view.Losses, ended(new(itemView(cat, old, now)), "no longer in the license"))
		}
	}
	return view, nil
}

// projectIDs are the ids of an organization's projects.
func projectIDs(cat *catalog.Catalog, organization string) []string {
	ids := []string{}
	for project := range catalog.All(cat.Projects) {
		if project.Organization == organization {
			ids = append(ids, project.ID)
		}
	}
	return ids
}

func previewItem(cat *catalog.Catalog, item *catalog.Item, now int64) (PreviewItem, error) {
	view := PreviewItem{Item: itemView(cat, item, now), New: true, Changes: []TermChange{}}
	old, known := cat.ItemByName(item.Name())
	if !known {
		return view, nil
	}
	before := itemView(cat, old, now)
	view.New, view.Projects = false, before.Projects
	view.Loss = lossOf(old, &before, &view.Item)
	termsBefore, termsAfter := before.Terms(), view.Terms()
	view.Usage.Uses, view.Usage.Held, view.Usage.Authorizations, view.Usage.Reports = before.Usage.Uses, before.Usage.Held, before.Usage.Authorizations, before.Usage.Reports
	before.Usage, before.DeviceLicenses = view.Usage, view.DeviceLicenses // their changes follow from the terms
	was, is, err := chain.Changes(before, view.Item)
	fields := slices.AppendSeq(slices.Collect(maps.Keys(was)), maps.Keys(is))
	slices.Sort(fields)
	for _, field := range slices.Compact(fields) {
		view.Changes = append(view.Changes, TermChange{Field: field, Before: was[field], After: is[field]}.inWords(termsBefore, termsAfter))
	}
	return view, err
}

// inWords adds the words. The end of the grace follows from the last day and the
// grace, and has none.
func (c TermChange) inWords(before, after []Term) TermChange {
	was, is := termNamed(before, c.Field), termNamed(after, c.Field)
	if c.Name = cmp.Or(is.Name, was.Name); c.Name != "" {
		c.Was, c.Is = was.Value, is.Value
	}
	return c
}

// Term is a term of an item in words: the same in the portal, in the CLI and in
// what an import would change.
type Term struct {
	Field string // of Item
	Name  string // "Last day"
	Value string // "2027-12-31"
}

// Terms are the terms that an item has, in the order in which people read them.
func (i *Item) Terms() []Term {
	var list []Term
	add := func(field, name, value string, there bool) {
		if there {
			list = append(list, Term{field, name, value})
		}
	}
	add("state", "State", i.State, true)
	add("suspended", "Suspended", i.Suspended, i.Suspended != "")
	add("description", "Description", i.Description, i.Description != "")
	add("chargeWay", "Charge way", i.ChargeWay, true)
	add("quota", "Quota", web.Number(i.Quota), true)
	add("start", "First day", FirstDay(i.Start), true)
	add("expiry", "Last day", LastDay(i.Expiry), true)
	add("revoked", "Revoked", "yes", i.Revoked)
	add("removed", "Removed from its license file", "yes", i.Removed)
	return append(list, i.FurtherTerms()...)
}

// FurtherTerms are the terms that an item has beyond quota and time.
func (i *Item) FurtherTerms() []Term {
	any := func(words []string) string { return cmp.Or(strings.Join(words, ", "), "any") }
	var versions []string
	for _, v := range i.Versions {
		versions = append(versions, strconv.Itoa(int(v)))
	}
	list := []Term{
		{"product", "Product", i.Product}, {"versions", "Versions", any(versions)}, {"edition", "Edition", cmp.Or(i.Edition, "any")},
		{"deployment", "Deployment", cmp.Or(i.Deployment, "any")}, {"modules", "Modules", any(i.Modules)},
	}
	add := func(field, name, value string, there bool) {
		if there {
			list = append(list, Term{field, name, value})
		}
	}
	tolerance := fmt.Sprintf("%d %%", i.TolerancePercent)
	if i.Usage.Limit > 0 {
		tolerance += ", up to " + web.Number(i.Usage.Limit)
	}
	add("tolerancePercent", "Tolerance", tolerance, i.TolerancePercent > 0)
	add("activeTimeSeconds", "Active time", web.Length(i.ActiveTimeSeconds), i.ActiveTimeSeconds > 0)
	add("activeFromFirstUse", "Active time starts", "at first use", i.ActiveFromFirstUse)
	add("offlineForSeconds", "Offline use", web.Length(i.OfflineForSeconds), strings.Contains(" scan page domain ", " "+i.ChargeWay+" ") || strings.HasPrefix(i.ChargeWay, "device-") && i.OfflineForSeconds > 0)
	add("graceSeconds", "Grace after expiry", cmp.Or(web.Length(i.GraceSeconds), "none"), true)
	add("overuseBudget", "Overuse budget", web.Number(i.OveruseBudget)+" device-slots", strings.HasPrefix(i.ChargeWay, "concurrent-"))
	add("seatsFreedByHandMax", "Seats freed early", web.Number(i.SeatsFreedByHandMax)+" in 30 days", i.SeatsFreedByHandMax > 0)
	add("slotCeiling", "One device, in three minutes", "up to "+web.Number(i.SlotCeiling), i.SlotCeiling > 0)
	add("credit", "One device, before it reports", "up to "+web.Number(uint64(i.Credit)), i.Credit > 0)
	add("machineBound", "Grants hold", "on the machine that they were given to", i.MachineBound)
	add("every", "The quota starts again", "every "+i.Every, i.Every != "")
	add("borrowSeconds", "A seat can be borrowed", "for up to "+web.Length(i.BorrowSeconds), i.BorrowSeconds > 0)
	add("updatesUntil", "Last day of updates", i.UpdatesUntil, i.UpdatesUntil != "")
	add("values", "The vendor's values", valuesText(i.Values), len(i.Values) > 0)
	add("dependsOn", "Depends on", i.DependsOn, i.DependsOn != "")
	add("networks", "Networks", strings.Join(i.Networks, ", "), len(i.Networks) > 0)
	add("domains", "Domains", strings.Join(i.Domains, ", "), len(i.Domains) > 0)
	add("extraSuffixes", "Multi-tenant suffixes", strings.Join(i.ExtraSuffixes, ", "), len(i.ExtraSuffixes) > 0)
	return list
}

func valuesText(values map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		pairs = append(pairs, name+"="+values[name])
	}
	return strings.Join(pairs, ", ")
}

// termNamed is the term of a field; one that the item does not have is "none".
func termNamed(terms []Term, field string) Term {
	for _, t := range terms {
		if t.Field == field {
			return t
		}
	}
	return Term{Value: "none"}
}

// FirstDay is the first day from a start on, as [license.FirstDay] says it; "" without one.
func FirstDay(start time.Time) string {
	if start.IsZero() {
		return ""
	}
	return license.FirstDay(start.Unix())
}

// LastDay is the last day before an expiry, as [license.LastDay] says it; "" without one.
func LastDay(expiry time.Time) string {
	if expiry.IsZero() {
		return ""
	}
	return license.LastDay(expiry.Unix())
}
