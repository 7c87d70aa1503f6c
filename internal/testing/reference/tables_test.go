package reference

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/activation/tables"
	"muster/internal/input"
	"muster/internal/manual"
)

func tablesPage(t *testing.T, s *servers) *page {
	p := newPage("Columns of tables", "An import finds its columns by their titles, in any order. "+
		"Case, accents and punctuation don't matter.")
	p.block("## Columns of imported customers\n\nFor `muster-vendor customer import`.")
	p.imported(t, tables.CustomerFields)
	p.block("## Columns of imported orders\n\nFor `muster-vendor license import`. " +
		"A row needs a customer and a template.")
	p.imported(t, tables.OrderFields)
	p.block("## Columns of exported tables\n\n" +
		"These routes answer with a table for `format=csv` or `format=spreadsheet`. " +
		"The fields of their JSON answers explain the values.\n" +
		"Exported customers and licenses can be imported again. " +
		"Statistics have a column for the time, and one for each line of the chart.")
	s.admin.call(t, "POST", "/api/v1/projects", `{"name": "Lab", "organizationId": "1", "unlicensed": true}`)
	p.table(slices.Concat(
		exported(t, s.admin, "admin-api", "report", "device-use", "refused-devices", "projects/{id}/records/{kind}"),
		exported(t, s.staff, "activation-api", "customers", "entitlements", "usage"),
	), "route", "columns")
	return p
}

var columnMeanings = map[string]string{
	"organization":  "the customer number; without one, the email address and the name find the customer",
	"name":          "the company or person",
	"customer":      "the name of the company or person",
	"contacts":      "email addresses, separated by semicolons, commas or line ends",
	"note":          "a remark for your staff",
	"template":      "the name of the template",
	"quota":         "replaces the template's quota",
	"first day":     "the first valid day; default: today, or the order date",
	"last day":      "the last valid day; default: by the template's duration",
	"order":         "the number of the order in your shop",
	"license":       "the id of the license; default: a new one",
	"for":           "`devices` or `hosted`; default: as the template says",
	"article count": "multiplies each quota of the template",
	"quantity":      "is read as the quota; refused if an article count would sell something else",
	"order date":    "the first day, if it is in the past and the row has no first or last day",
	"status":        "such as `paid`, `unpaid` or `refunded`; only paid rows are sold",
	"refunded":      "`yes` or `no`; refunded rows are not sold",
}

func (p *page) imported(t *testing.T, fields []input.Field) {
	var rows [][]string
	for _, f := range fields {
		if columnMeanings[f.Name] == "" {
			t.Errorf("the column %q is not explained; add it to columnMeanings", f.Name)
		}
		isLabel := func(title string) bool { return strings.EqualFold(title, f.Label) }
		titles := append([]string{f.Label}, slices.DeleteFunc(slices.Clone(f.Titles), isLabel)...)
		rows = append(rows, []string{code(f.Name), columnMeanings[f.Name], strings.Join(titles, ", ")})
	}
	p.table(rows, "column", "meaning", "other titles")
}

func exported(t *testing.T, api port, page string, paths ...string) (rows [][]string) {
	filled := strings.NewReplacer("{id}", "Lab", "{kind}", "reports")
	for _, path := range paths {
		path = "/api/v1/" + path
		header, _, _ := strings.Cut(api.get(t, filled.Replace(path)+"?format=csv"), "\n")
		route := fmt.Sprintf("[%s](%s.md#%s)", path, page, manual.Anchor("GET "+path))
		rows = append(rows, []string{route, code(strings.ReplaceAll(header, ",", "`, `"))})
	}
	return rows
}
