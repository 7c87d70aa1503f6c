package api

import (
	"fmt"
	"slices"
	"strings"

	"muster/activation/sale"
	"muster/activation/store"
	"muster/activation/tables"
	"muster/internal/web"
)

// csvOf answers with all rows of a list, page by page.
func csvOf[T any](
	x *apiRequest, name string, columns []string, read func(before, limit uint64) ([]store.Row[T], error),
	cells func(*T) []string,
) error {
	rows, err := read(1<<62, pageRowsMax)
	if err != nil {
		return err // while a status can still say so
	}
	return web.WriteTable(web.Patient(x.w), x.r, nil, name, false, func(row func(...string)) {
		row(columns...)
		for len(rows) > 0 {
			for i := range rows {
				row(cells(&rows[i].V)...)
			}
			if rows, err = read(uint64(rows[len(rows)-1].ID), pageRowsMax); err != nil {
				x.breakOff(err)
			}
		}
	})
}

func (x *apiRequest) exportEntitlements(search string, f store.Filter) error {
	read := func(before, limit uint64) (rows []store.Row[sale.Record], err error) {
		err = x.Store.Read(x.r.Context(), func(tx *store.Tx) error {
			rows, err = entitlementRows(tx, search, f, before, limit)
			return err
		})
		return rows, err
	}
	return csvOf(x, "entitlements", slices.Concat(tables.EntitlementColumns, tables.ResultColumns, []string{tables.ForColumn}), read, func(e *sale.Record) []string {
		first := e.Items[0]
		return []string{
			e.Organization, e.Template, first["Quota"], first["Start"], sale.LastDay(e.Expires), e.Order, e.License, e.Note,
			string(e.State), sale.JoinServers(e.Servers), fmt.Sprint(e.Revision), strings.TrimPrefix(string(e.Delivery()), string(ForServers)),
		}
	})
}

// asTable reports whether a list is asked for as a table, see [web.WriteTable].
func (x *apiRequest) asTable() bool {
	format := x.r.URL.Query().Get("format")
	return format == "csv" || format == "spreadsheet" || format == "spreadsheet-raw"
}
