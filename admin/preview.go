package admin

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"

	"muster/engine/catalog"
	"muster/internal/chain"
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
}

// PreviewItem is an item as an import would leave it.
type PreviewItem struct {
	Item
	New     bool         `json:"new"`
	Changes []TermChange `json:"changes"` // against the revision that is here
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
	text, err := licenseText(r)
	if err != nil {
		return ImportPreview{}, err
	}
	cat, err := a.catalog()
	if err != nil {
		return ImportPreview{}, err
	}
	file, err := cat.ParseLicense(text)
	if err == nil {
		err = a.allKnowTerms(r.Context(), file)
	}
	if err != nil {
		return ImportPreview{}, err
	}
	preview, err := cat.PreviewImport(file)
	if err != nil {
		return ImportPreview{}, err
	}
	return previewView(cat, file, preview, a.now())
}

func previewView(cat *catalog.Catalog, file *catalog.ParsedLicense, p *catalog.ImportPreview, now int64) (ImportPreview, error) {
	items := file.Items()
	view := ImportPreview{
		Outcome: string(p.Outcome), LicenseFile: licenseFileView(items[0].License), Items: []PreviewItem{}, Removed: []string{}, Projects: []string{},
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
		view.Items = append(view.Items, item)
	}
	for _, old := range cat.Items {
		if old != nil && old.License == p.Before && p.Before != nil && !old.Removed && !slices.Contains(view.LicenseFile.Items, old.Name()) {
			view.Removed = append(view.Removed, old.Name())
		}
	}
	for _, project := range cat.Projects {
		if project != nil && project.Organization == file.File.OrganizationID {
			view.Projects = append(view.Projects, project.ID)
		}
	}
	return view, nil
}

func previewItem(cat *catalog.Catalog, item *catalog.Item, now int64) (PreviewItem, error) {
	view := PreviewItem{Item: itemView(cat, item, now), New: true, Changes: []TermChange{}}
	old, known := cat.ItemByName(item.Name())
	if !known {
		return view, nil
	}
	before := itemView(cat, old, now)
	view.New, view.Projects = false, before.Projects
	termsBefore, termsAfter := before.Terms(), view.Terms()
	view.Usage.Uses, view.Usage.Held, view.Usage.Authorizations, view.Usage.Reports = before.Usage.Uses, before.Usage.Held, before.Usage.Authorizations, before.Usage.Reports
	before.Usage = view.Usage // that the limit moves follows from the quota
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
