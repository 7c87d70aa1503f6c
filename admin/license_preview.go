package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"time"

	"muster/admin/usage"
	"muster/engine/catalog"
	"muster/internal/chain"
	"muster/internal/quota"
	"muster/internal/web"
	"muster/license"
)

// ImportPreview is what an import of a file would do [IMP-1].
type ImportPreview struct {
	Outcome     string      `json:"outcome"`     // what would happen: imported, updated or unchanged
	LicenseFile LicenseFile `json:"licenseFile"` // the file that was sent
	// Before is the revision that is here, for an update.
	Before *LicenseFile  `json:"before,omitempty"`
	Items  []PreviewItem `json:"items"` // the items of the file, with the use that was counted so far
	// The items that the file no longer has, as LicenseId/ItemId; they will answer error 113.
	Removed     []string `json:"removed"`
	Projects    []string `json:"projects"`    // the ids of the projects that the file's items may be added to
	ProjectName string   `json:"projectName"` // the name that a new project gets, unless the import gives one
	// The ids of the projects whose license this new one renews. The import joins it, and has to choose among several.
	Renews []string `json:"renews,omitempty"`
	// What devices lose by the import, in sentences: an item that ends early, or a quota below its use.
	Losses []string `json:"losses,omitempty"`
	// NewKey is the key of the file, if the import has to trust it first.
	NewKey *NewKey `json:"newKey,omitempty"`
}

// PreviewItem is an item as an import would leave it.
type PreviewItem struct {
	Item
	New     bool         `json:"new"`            // the server does not have this item yet
	Changes []TermChange `json:"changes"`        // the terms that differ from the imported revision
	Loss    string       `json:"loss,omitempty"` // what devices lose of this item, in a sentence
}

// TermChange is a term that a newer revision changes. Name, Was and Is say it in
// words; they are empty where another change says it already.
type TermChange struct {
	Field  string          `json:"field"`          // the changed field of the item, such as quota
	Before json.RawMessage `json:"before"`         // the old value, as JSON
	After  json.RawMessage `json:"after"`          // the new value, as JSON
	Name   string          `json:"name,omitempty"` // the term in words; missing if another change covers it
	Was    string          `json:"was,omitempty"`  // the old value in words
	Is     string          `json:"is,omitempty"`   // the new value in words
}

func (a *licenseFileAPI) previewLicenseFile(r *http.Request) (ImportPreview, error) {
	newKey, err := web.Flag(r.URL.Query(), "newKey")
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
	view, err := a.previewView(r.Context(), cat, in.ParsedLicense, preview)
	view.NewKey = in.newKey
	return view, err
}

func (a *shared) previewView(
	ctx context.Context, cat *catalog.Catalog, file *catalog.ParsedLicense, p *catalog.ImportPreview,
) (ImportPreview, error) {
	items, now := file.Items(), a.now()
	view := ImportPreview{
		Outcome: string(p.Outcome), LicenseFile: licenseFileView(items[0].License), Items: []PreviewItem{}, Removed: []string{},
		Projects: projectIDs(cat, file.File.OrganizationID), ProjectName: cat.ProjectNameFor(file.File),
	}
	if p.Before != nil {
		before := licenseFileView(p.Before)
		view.Before = &before
	} else {
		view.Renews = cat.ProjectsAwaiting(file.File)
	}
	for _, item := range items {
		item, err := a.previewItem(ctx, cat, item)
		if err != nil {
			return view, err
		}
		view.Items = append(view.Items, item)
		if item.Loss != "" {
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

func (a *shared) previewItem(ctx context.Context, cat *catalog.Catalog, item *catalog.Item) (PreviewItem, error) {
	now := a.now()
	view := PreviewItem{Item: itemView(cat, item, now), New: true, Changes: []TermChange{}}
	old, known := cat.ItemByName(item.Name())
	if !known {
		return view, nil
	}
	before := itemView(cat, old, now)
	view.New, view.Projects = false, before.Projects
	use, err := a.useUnder(ctx, cat, old, item.PeriodAt(now))
	if err != nil {
		return view, err
	}
	view.Usage.setUse(item, use)
	view.Usage.Surplus = cat.Surplus(old.RevisedTo(item), now)
	surplus := ""
	if view.Usage.Surplus > before.Usage.Surplus {
		if surplus, err = a.surplusText(ctx, cat, old.RevisedTo(item)); err != nil {
			return view, err
		}
	}
	view.Loss = lossOf(old, item, &before, &view.Item, surplus)
	termsBefore, termsAfter := before.Terms(), view.Terms()
	view.Usage.Held = before.Usage.Held
	view.Usage.Authorizations, view.Usage.Reports = before.Usage.Authorizations, before.Usage.Reports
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

// useUnder is what would count against an item's quota if a revision gave it another period.
func (a *shared) useUnder(
	ctx context.Context, cat *catalog.Catalog, i *catalog.Item, period license.QuotaPeriod,
) (use quota.Use, err error) {
	if period == i.PeriodAt(a.now()) {
		return i.Usage.Use(), nil
	}
	err = a.read(ctx, cat, func(r *usage.Reader) { use = r.UseIn(i, period) })
	return use, err
}
