package api

import (
	"math"
	"strconv"
	"strings"

	"muster/activation/store"
)

// spreadsheetIDs are the ids that a spreadsheet takes for numbers, by what it writes in their place:
// 123 for 00123, and 100000 for 1E5.
type spreadsheetIDs struct {
	organizations, licenses map[string]string
	orders                  map[string]map[string]string // by organization; see soldAs
}

// soldAs is the newest license that a customer bought with an order number, "" for none.
func (t *spreadsheetIDs) soldAs(tx *store.Tx, organization, order string) (string, error) {
	orders, known := t.orders[organization]
	if known {
		return orders[order], nil
	}
	orders = map[string]string{}
	t.orders[organization] = orders // read once for all rows
	err := tx.Each("SELECT doc ->> '$.order', license FROM entitlements WHERE organization = ? AND doc ->> '$.order' <> '' ORDER BY id", []any{organization}, func(scan func(...any) error) error {
		var of, license string
		err := scan(&of, &license)
		orders[of] = license
		return err
	})
	return orders[order], err
}

func spreadsheetIDsOf(tx *store.Tx) (t spreadsheetIDs, err error) {
	t.orders = map[string]map[string]string{}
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
func (t spreadsheetIDs) checkOrganization(id string) error {
	twin := twinOf(t.organizations, id)
	if twin == "" {
		return nil
	}
	return invalid("organization", "there is no customer %q, but %q, which a spreadsheet turns into that; give the column the format Text, or make the customer on the page Customers", id, twin)
}

// checkLicense refuses a new license whose id a spreadsheet made of another one: it would be sold twice.
func (t spreadsheetIDs) checkLicense(id string) error {
	twin := twinOf(t.licenses, id)
	if twin == "" {
		return nil
	}
	return invalid("license", "there is no license %q, but %q, which a spreadsheet turns into that; give the column the format Text, or leave the id out to sell another one", id, twin)
}
