package pages

import (
	"slices"
	"strings"

	"muster/internal/chain"
)

// AuditPage is a page of a log of changes, newest first: the template "audit".
type AuditPage struct {
	Rows  []AuditRow
	Next  uint64 // number of the entry to go on before; 0: these were the last
	Head  string // hash of the newest entry
	First bool   // the newest entries
}

// AuditRow is one entry in words.
type AuditRow struct {
	chain.Entry
	Did   string // in words
	Link  string // to the changed object, if it has a page
	Lines []DiffLine
	Undo  bool // it can be undone, by whoever looks
}

// Long says whether the entry shows a new object with many fields: they are
// folded.
func (r *AuditRow) Long() bool {
	return len(r.Lines) > 5 && !slices.ContainsFunc(r.Lines, func(l DiffLine) bool { return l.Before != "" })
}

// ShowAudit reads the page of the audit that the query asks for, and shows it. deeds has
// the words for each kind of entry, such as "project.edit": "changed the project"; link is
// the page of what an entry is about, "" for none; canUndo, if it is not nil, says which
// entries can be undone.
func (x *Request) ShowAudit(
	api *API, deeds map[string]string, link func(*chain.Entry) string, canUndo func(*chain.Entry) bool,
) error {
	before := x.R.URL.Query().Get("before")
	var list chain.Page
	if err := api.Get("audit"+Query("limit", "50", "before", before), &list); err != nil {
		return err
	}
	data := AuditPage{Next: list.Next, Head: list.Head, First: before == ""}
	for _, e := range list.Entries {
		row := AuditRow{Entry: e, Did: deeds[e.What], Lines: DiffOf(e.Before, e.After), Link: link(&e), Undo: x.Admin && canUndo != nil && canUndo(&e)}
		if row.Did == "" {
			row.Did = Words(strings.ReplaceAll(e.What, ".", " "))
		}
		data.Rows = append(data.Rows, row)
	}
	return x.Show("audit", "Audit", &data)
}
