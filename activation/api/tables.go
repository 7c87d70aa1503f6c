package api

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"muster/activation/store"
	"muster/internal/web"
)

// Tables go out and come in with the same columns, see importing.go.
var (
	customerColumns    = []string{"organization", "name", "contacts", "note"}
	entitlementColumns = []string{"organization", "template", "quota", "first day", "last day", "order", "license", "note"}
	// resultColumns of exported entitlements are not read when the table comes back.
	resultColumns = []string{"state", "servers", "revision"}
)

// forColumn says "devices" for an entitlement of single devices, or "hosted". It is the last one, so that the others
// keep their places.
const forColumn = "for"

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

func (x *apiRequest) exportEntitlements(search string, f filter) error {
	read := func(before, limit uint64) (rows []store.Row[entitlement], err error) {
		err = x.Store.Read(x.r.Context(), func(tx *store.Tx) error {
			rows, err = entitlementRows(tx, search, f, before, limit)
			return err
		})
		return rows, err
	}
	return csvOf(x, "entitlements", slices.Concat(entitlementColumns, resultColumns, []string{forColumn}), read, func(e *entitlement) []string {
		first := e.Items[0]
		return []string{
			e.Organization, e.Template, first["Quota"], first["Start"], lastDay(e.Expires), e.Order, e.License, e.Note,
			string(e.State), joinServers(e.Servers), fmt.Sprint(e.Revision), strings.TrimPrefix(string(e.delivery()), string(ForServers)),
		}
	})
}

// asTable reports whether a list is asked for as a table, see [web.WriteTable].
func (x *apiRequest) asTable() bool {
	format := x.r.URL.Query().Get("format")
	return format == "csv" || format == "spreadsheet" || format == "spreadsheet-raw"
}

// knownIDs are the ids that a spreadsheet takes for numbers, by what it writes in their place: 123 for 00123, and
// 100000 for 1E5.
type knownIDs struct{ organizations, licenses map[string]string }

func knownIDsOf(tx *store.Tx) (t *knownIDs, err error) {
	t = new(knownIDs)
	if t.organizations, err = numbersIn(tx, "SELECT organization FROM customers WHERE organization GLOB '[-0-9]*'"); err != nil {
		return t, err
	}
	t.licenses, err = numbersIn(tx, "SELECT license FROM entitlements WHERE license GLOB '[-0-9]*'")
	return t, err
}

func numbersIn(tx *store.Tx, query string) (map[string]string, error) {
	ids, err := store.Values[string](tx, query)
	all := map[string]string{}
	for _, id := range ids {
		if n, ok := numberOf(id); ok {
			all[n] = id
		}
	}
	return all, err
}

// digitsKept is how many digits of a number a spreadsheet keeps.
const digitsKept = 15

// numberOf is what a spreadsheet makes of an id that it takes for a number.
func numberOf(id string) (number string, ok bool) {
	n, err := strconv.ParseFloat(id, 64)
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		return "", false
	}
	return strconv.FormatFloat(n, 'g', digitsKept, 64), true
}

// twinOf is the id that a spreadsheet may have turned into a new one, "" for none. An id
// with more digits than it keeps did not come from it.
func twinOf(known map[string]string, id string) string {
	if n, ok := numberOf(id); ok && len(strings.Trim(id, "0")) <= digitsKept {
		return known[n]
	}
	return ""
}

// checkOrganization refuses a new customer whose id a spreadsheet made of another one.
func (t *knownIDs) checkOrganization(id string) error {
	twin := twinOf(t.organizations, id)
	if twin == "" {
		return nil
	}
	return web.Invalid("organization", "there is no customer %q, but %q, which a spreadsheet turns into that; give the column the format Text, or make the customer on the page Customers", id, twin)
}

// checkLicense refuses a new license whose id a spreadsheet made of another one: it would be sold twice.
func (t *knownIDs) checkLicense(id string) error {
	twin := twinOf(t.licenses, id)
	if twin == "" {
		return nil
	}
	return web.Invalid("license", "there is no license %q, but %q, which a spreadsheet turns into that; give the column the format Text, or leave the id out to sell another one", id, twin)
}
