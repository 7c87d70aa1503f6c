package api

import (
	"maps"
	"slices"
	"strings"

	"muster/activation/store"
	"muster/internal/web"
)

// columns are what a list can be sorted by, in SQL.
type columns map[string]string

var (
	customerOrders    = columns{"name": "name COLLATE NOCASE", "organization": "organization"}
	entitlementOrders = columns{
		"license": "license", "state": "state", "lastDay": "expires",
		"customer": "(SELECT name FROM customers WHERE customers.organization = entitlements.organization) COLLATE NOCASE",
	}
)

// sortedPage is a page of a list that is sorted by a column.
type sortedPage struct {
	order        string // in SQL; "": the newest comes first, and pages are those of pageOf
	after, limit uint64 // rows
}

// sortedBy reads the parameter "sort": a column, such as name, or -name for the last one first.
func (x *apiRequest) sortedBy(known columns) (p sortedPage, err error) {
	sort := x.r.URL.Query().Get("sort")
	if sort == "" {
		return p, nil
	}
	name, descending := strings.CutPrefix(sort, "-")
	column := known[name]
	if column == "" {
		names := slices.Sorted(maps.Keys(known))
		return p, web.BadParameter("sort", sort, web.Joined(names, "or")+", or one of them after a -")
	}
	if p.order = column + ", id"; descending {
		p.order = column + " DESC, id DESC"
	}
	p.after, p.limit, err = web.PageOf(x.r, pageRows, pageRowsMax)
	return p, err
}

// sortedRows are the rows of a page, and what asks for the next one as "before". They are chosen first and read then,
// since an index has what most lists are sorted by.
func sortedRows[T any](tx *store.Tx, kind store.Kind[T], searchTable, search string, f filter, p sortedPage) (rows []store.Row[T], next int64, err error) {
	if search != "" {
		words := matching(search)
		if words == "" {
			return nil, 0, nil
		}
		f.and("id IN (SELECT rowid FROM "+searchTable+" WHERE "+searchTable+" MATCH ?)", words)
	}
	chosen := "SELECT id FROM " + kind.Table + " WHERE " + f.String() + " ORDER BY " + p.order + " LIMIT ? OFFSET ?"
	rows, err = kind.All(tx, "id IN ("+chosen+") ORDER BY "+p.order, append(f.args, p.limit, p.after)...)
	if uint64(len(rows)) == p.limit {
		next = int64(p.after + p.limit)
	}
	return rows, next, err
}
