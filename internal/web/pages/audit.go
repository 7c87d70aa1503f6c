package pages

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/internal/chain"
)

// AuditPage is a page of a log of changes, newest first: the template "audit".
type AuditPage struct {
	Asked         url.Values // who, from, to, search
	Rows          []AuditRow
	Newest, Older string // addresses of other pages with the same filter; "" for none
	Head          string // hash of the newest entry
	Problem       string // what is wrong with the filter
}

// Filtered says whether some entries may be left out.
func (p *AuditPage) Filtered() bool {
	return p.Asked.Get("who")+p.Asked.Get("from")+p.Asked.Get("to")+p.Asked.Get("search") != ""
}

// AuditRow is one entry in words.
type AuditRow struct {
	chain.Entry
	Did   string // in words
	Link  string // to the changed object, if it has a page
	Lines []DiffLine
	Undo  bool       // it can be undone, by whoever looks
	Alike []AuditRow // older entries of the same bulk change, such as an import
}

// Long says whether the entry has many fields of a new object, or a long text: they are folded.
func (r AuditRow) Long() bool {
	size := 0
	for _, l := range r.Lines {
		size += len(l.Before) + len(l.After)
	}
	isNew := !slices.ContainsFunc(r.Lines, func(l DiffLine) bool { return l.Before != "" })
	return size > 150 || len(r.Lines) > 5 && isNew
}

const (
	auditRows = 50
	// auditEntries are read for them, since a bulk change takes one row.
	auditEntries = 500
	// bulkMin is from how many entries on a run of alike ones is folded.
	bulkMin = 5
)

// ShowAudit reads the page of the audit that the query asks for, and shows it. deeds has
// the words for each kind of entry, such as "project.edit": "changed the project"; link is
// the page of what an entry is about, "" for none.
func (x *Request) ShowAudit(api *API, deeds map[string]string, link func(*chain.Entry) string) error {
	q := x.R.URL.Query()
	data := AuditPage{Asked: q}
	var list chain.Page
	err := api.Get("audit"+Query("who", q.Get("who"), "search", q.Get("search"), "from", x.midnight(q.Get("from"), 0),
		"to", x.midnight(q.Get("to"), 1), "limit", strconv.Itoa(auditEntries), "before", q.Get("before")), &list)
	if p := ProblemIn(err); p != nil && p.Field != "before" {
		data.Problem = p.Detail
	} else if err != nil {
		return err
	}
	rest := list.Entries
	for len(rest) > 0 && len(data.Rows) < auditRows {
		n := bulkOf(rest)
		rows := make([]AuditRow, n)
		for i, e := range rest[:n] {
			rows[i] = AuditRow{
				Entry: e, Did: cmp.Or(deeds[e.What], Words(strings.ReplaceAll(e.What, ".", " "))), Link: link(&e),
				Lines: x.named(DiffOf(e.Before, e.After)), Undo: x.Admin && slices.Contains(list.Undoable, e.Number),
			}
		}
		rows[0].Alike = rows[1:]
		data.Rows, rest = append(data.Rows, rows[0]), rest[n:]
	}
	if len(rest) > 0 {
		list.Next = rest[0].Number + 1
	}
	data.leadOn(&list)
	return x.Show("audit", "Audit log", &data)
}

// leadOn sets the addresses of the pages before and after a list.
func (p *AuditPage) leadOn(list *chain.Page) {
	q := p.Asked
	from := func(before string) string {
		return "audit" + Query("who", q.Get("who"), "from", q.Get("from"), "to", q.Get("to"), "search", q.Get("search"), "before", before)
	}
	if p.Head = list.Head; list.Next != 0 {
		p.Older = from(strconv.FormatUint(list.Next, 10))
	}
	if q.Get("before") != "" {
		p.Newest = from("")
	}
}

// bulkOf is how many entries at the start of a list make one row: those of a kind that somebody made for different
// things within seconds.
func bulkOf(entries []chain.Entry) int {
	n := 1
	for ; n < len(entries); n++ {
		newer, e := &entries[n-1], &entries[n]
		if e.Who != newer.Who || e.What != newer.What || e.Target == newer.Target || newer.Time.Sub(e.Time) > 2*time.Second {
			break
		}
	}
	if n < bulkMin {
		return 1
	}
	return n
}

// midnight is the moment at which a day begins for the visitor, after so many more days. Other texts stay as they are.
func (x *Request) midnight(day string, after int) string {
	t, err := time.ParseInLocation(time.DateOnly, day, cmp.Or(x.Zone, time.UTC))
	if err != nil {
		return day
	}
	return t.AddDate(0, 0, after).Format(time.RFC3339)
}

// itemID finds the ids of items in a text: LICENSE/ITEM.
var itemID = regexp.MustCompile(`[\w-]+/[\w.-]+`)

// named puts the names of items in the place of their ids.
func (x *Request) named(lines []DiffLine) []DiffLine {
	for i := 0; i < len(lines) && x.Names != nil; i++ {
		l := &lines[i]
		l.Before, l.After = itemID.ReplaceAllStringFunc(l.Before, x.Names), itemID.ReplaceAllStringFunc(l.After, x.Names)
	}
	return lines
}
