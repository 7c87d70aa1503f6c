package tables

import (
	"math"
	"strconv"
	"strings"

	"muster/activation/store"
	"muster/internal/web"
)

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
