package api

import (
	"fmt"
	"strings"
	"testing"

	"muster/internal/testing/proof"
)

// tableCase is a table, and either what the store holds after its import or a part of the refusal.
type tableCase struct{ name, table, want, refusal string }

// salesTexts are all licenses, oldest first.
func (b *bed) salesTexts() (text string) {
	var list EntitlementList
	b.call("GET", "entitlements", nil, 200, &list)
	for _, e := range list.Entitlements {
		item := e.Items[0]
		text = fmt.Sprintf("%s %s %.10s %s\n", e.Organization, item["Quota"], item["Start"], e.LastDay) + text
	}
	return text
}

// importTwice checks a case. The second import has to change nothing.
func (b *bed) importTwice(path string, c tableCase, stored func() string) {
	b.t.Helper()
	before := stored()
	if c.refusal != "" {
		w := b.table(path, c.table)
		said := strings.ReplaceAll(w.Body.String(), `\"`, `"`)
		if w.Code < 400 || !strings.Contains(said, c.refusal) || stored() != before {
			b.t.Errorf("%d %s, want a refusal with %s", w.Code, said, c.refusal)
		}
		return
	}
	b.tableOK(path, c.table)
	again := b.tableOK(path, c.table)
	if got := strings.TrimPrefix(stored(), before); got != c.want || again.Unchanged != again.Rows {
		b.t.Errorf("got %q, want %q; the second time: %+v", got, c.want, again)
	}
}

func TestCustomerTables(t *testing.T) {
	proof.Slow(t)
	const numbered, mails = "Customer no,Company,Email\n", "Company,Email\n"
	const zeta, onlyZeta = mails + "Zeta,it@zeta.example\n", "C000003 Zeta [it@zeta.example]\n"
	for _, c := range []tableCase{
		{"a number twice", numbered + "7,Gamma,\n7,Delta,\n", "", `line 3: column "Customer no": line 2 has`},
		{"a known number twice", numbered + "1,Gamma,\n1,Delta,\n", "", "line 3: "},
		{"a row twice", numbered + "7,Gamma,\n7,Gamma,\n", "7 Gamma []\n", ""},
		{"by number and by address", numbered + "1,Maria,\n,Maria Rossi,maria@example.org\n", "", "line 3: "},
		{"an address twice", zeta + "ZETA,IT@zeta.example\n", "", `line 3: column "Email": line 2 has`},
		{"a similar name", zeta + "Zeta Ltd,it@zeta.example\n", onlyZeta + "C000004 Zeta Ltd [it@zeta.example]\n", ""},
		{"a reseller's address", zeta + "Eta,it@zeta.example\n", onlyZeta + "C000004 Eta [it@zeta.example]\n", ""},
		{"a known address, and a changed name", mails + "M. Rossi,maria@example.org\n",
			"C000003 M. Rossi [maria@example.org]\n", ""},
		{"a known address, and no name", zeta + ",maria@example.org\n", onlyZeta, ""},
		{"a namesake", mails + "Maria Rossi,m@other.example\n", "C000003 Maria Rossi [m@other.example]\n", ""},
		{"two namesakes", mails + "Li,a@example.org\nLi,b@example.org\n",
			"C000003 Li [a@example.org]\nC000004 Li [b@example.org]\n", ""},
		{"no address", mails + "Eta,none\n", "", `line 2: column "Email"`},
		{"a company under Organization", "Organization,Name,Email\nEpsilon,Ann,a@example.org\n", "",
			`column "Organization"`},
		{"a number under Organization", "Organization,Name,Email\n7,Ann,a@example.org\n", "7 Ann [a@example.org]\n", ""},
		{"Organization beside a number", "Customer ID,Organization,Name\n7,Epsilon,Ann\n", "7 Epsilon []\n", ""},
		{"a title twice", "Company,Company\nA,B\n", "", `column "Company"`},
		{"a total", zeta + "TOTAL,\n", onlyZeta, ""},
		{"a subtotal", "Firma;E-Mail;Saldo\nZwischensumme;;1.200,00 €\nZeta;it@zeta.example;5\n", onlyZeta, ""},
		{"a company called Total", mails + "Total,it@total.example\n", "C000003 Total [it@total.example]\n", ""},
		{"QuickBooks", zeta + "Total for Zeta,300\n\n\"Saturday, Dec 26, 2026 10:00 AM GMT-8\"\n", onlyZeta, ""},
		{"Salesforce", zeta + "\n\nActive accounts\nCopyright (c) 2000-2026 Example\nAcme Inc\n", onlyZeta, ""},
		{"psql", "company|email\nZeta|it@zeta.example\n(1 row)\n", onlyZeta, ""},
		{"sqlcmd", mails + "-------,-----\nZeta,it@zeta.example\n\n(1 rows affected)\n", onlyZeta, ""},
		{"SQL*Plus", zeta + "\n1 row selected.\n", onlyZeta, ""},
		{"a page number", zeta + "Page 1 of 1,\n", onlyZeta, ""},
		{"a day of export", zeta + "Exported on:,2026-12-26\n", onlyZeta, ""},
		{"an unknown footer", zeta + ",\nAll our customers,\n", "", `line 4: "All our customers" stands alone`},
		{"a last row without an address", zeta + "Eta,\n", onlyZeta + "C000004 Eta []\n", ""},
		{"empty lines between all rows", mails + "\nZeta,it@zeta.example\n\nEta,\n", onlyZeta + "C000004 Eta []\n", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := bedWithCustomers(t)
			b.importTwice("customer-import", c, b.customerTexts)
		})
	}
}

func bedWithCustomers(t *testing.T) *bed {
	b := newBed(t)
	b.tableOK("customer-import", "organization,name,contacts\n1,Maria Rossi,maria@example.org\n2,Beta,\n")
	b.call("PUT", "templates/one", `{"days": 365,
		"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "device-yearly", "Quota": 1}]}`, 200, nil)
	return b
}

func TestOrderTables(t *testing.T) {
	proof.Slow(t)
	const (
		days     = "Customer no,Article,Start date,End date\n"
		seats    = "Customer no,Article,Qty\n"
		orders   = "Order no,Name,Email,Article,Qty\n"
		year     = " 2026-12-17 2027-12-16\n"
		year2033 = "1 1 2033-01-01 2033-12-31\n"
	)
	for _, c := range []tableCase{
		{"MySQL", days + "1,one,2033-01-01 00:00:00,2033-12-31 23:59:59\n", year2033, ""},
		{"PostgreSQL", days + "1,one,2033-01-01 00:00:00+01,2033-12-31 00:00:00+01\n", year2033, ""},
		{"Oracle", days + "1,one,01-JAN-33,31-DEC-33\n", year2033, ""},
		{"Access", days + "1,one,1/1/2033 0:00:00,12/31/2033 12:00:00 AM\n", year2033, ""},
		{"the month first, by a later row", days + "1,one,2/1/2034,3/1/2034\n1,one,1/1/2033,12/31/2033\n",
			"1 1 2034-02-01 2034-03-01\n" + year2033, ""},
		{"the day first, by another column", days + "1,one,2/1/2034,31/1/2034\n", "1 1 2034-01-02 2034-01-31\n", ""},
		{"the day first, by an unused column", "Customer no,Article,End,Paid\n1,one,2/1/2034,15/12/2026\n",
			"1 1 2026-12-17 2034-01-02\n", ""},
		{"no order of day and month", days + "1,one,2/1/2034,3/1/2034\n", "",
			`line 2: column "Start date": "2/1/2034" can`},
		{"both orders", days + "1,one,1/15/2034,15/2/2034\n1,one,,3/4/2034\n", "", `line 3: column "End date"`},
		{"a day as a number", days + "1,one,,48944\n", "", `line 2: column "End date"`},
		{"the end before the start", days + "1,one,2034-01-01,2033-01-01\n", "", `line 2: column "End date"`},

		{"three decimals", seats + "1,one,5.000\n", "", `line 2: column "Qty": "5.000" can be 5 or 5000`},
		{"three decimals of SAP", "Kdnr;Artikel;Menge\n1;one;5,000\n", "", `column "Menge"`},
		{"two decimals", seats + "1,one,5.00\n", "1 5" + year, ""},
		{"thousands", seats + "1,one,\"5,000\"\n", "1 5000" + year, ""},
		{"thousands, by another row", seats + "1,one,5.000\n2,one,1.250.000\n",
			"1 5000" + year + "2 1250000" + year, ""},
		{"a half", seats + "1,one,0.500\n", "", `column "Qty"`},

		{"Expiration date", "Customer no,Article,Expiration date\n1,one,2032-12-31\n",
			"1 1 2026-12-17 2032-12-31\n", ""},
		{"an unknown title of a day", "Customer no,Article,Ważne do\n1,one,2032-12-31\n", "", `column "Ważne do"`},
		{"an unknown title of a quantity", "Customer no,Article,Seats bought\n1,one,9\n", "", `column "Seats bought"`},
		{"days of the shop", "Customer no,Article,Next billing,Delivery date\n1,one,2032-12-31,2032-12-31\n", "1 1" + year, ""},
		{"the end of a billing period", "Customer no,Article,Billing ends\n1,one,2032-12-31\n", "", `column "Billing ends"`},
		{"a length", "Customer no,Article,Term (months)\n1,one,36\n", "", `column "Term (months)"`},
		{"another title beside ours", "organization,template,qty\n1,one,9\n", "", `column "qty"`},
		{"other columns", "Customer no,Article,Invoice date,Price\n1,one,2026-12-01,49\n", "1 1" + year, ""},
		{"a total", seats + "1,one,5\nTotal,,5\n", "1 5" + year, ""},

		{"new customers", orders + "A,Li,li@example.org,one,2\nB,li,LI@example.org,one,3\nC,Li,x@example.org,one,4\n",
			"C000003 2" + year + "C000003 3" + year + "C000004 4" + year, ""},
		{"a known address", orders + "A,maria rossi,Maria@Example.org,one,2\n", "1 2" + year, ""},
		{"a similar name", orders + "A,M. Rossi,Maria@Example.org,one,2\n", "C000003 2" + year, ""},
		{"a namesake", orders + "A,Maria Rossi,m@other.example,one,2\n", "C000003 2" + year, ""},
		{"a namesake without an address", orders + "A,Beta,b@example.org,one,2\n", "", "customer 2 has this name"},
		{"a new name alone", orders + "A,Li,,one,2\n", "", `line 2: column "Name"`},
		{"a new number", "Customer no,Name,Article\n7,Li,one\n7,Li,one\n", "7 1" + year + "7 1" + year, ""},
		{"a new number twice", "Customer no,Name,Article\n7,Li,one\n7,Na,one\n", "", `line 3: column "Customer no"`},
		{"an order twice", orders + "A,Beta,,one,2\nA,Beta,,one,2\n", "", `line 3: column "Order no": line 2 has`},
		{"an order of two people", orders + "A,Li,li@example.org,one,2\nA,Na,na@example.org,one,2\n", "", "line 2 has"},
		{"an order of two templates", orders + "A,Beta,,one,2\nA,Beta,,reader,2\n", "2 2" + year + "2 2" + year, ""},
		{"a rounded order number", orders + "4.00123E+11,Beta,,one,2\n", "", `column "Order no"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := bedWithCustomers(t)
			b.importTwice("entitlement-import", c, b.salesTexts)
		})
	}
}

// A row that was corrected after its import is no second sale.
func TestCorrectedOrders(t *testing.T) {
	const titles = "Order no,Name,Email,Article,Qty\n"
	b := bedWithCustomers(t)
	b.tableOK("entitlement-import", titles+"A,Li,li@example.org,one,2\n")
	for _, row := range []string{"A,Li,li@example.org,one,3\n", "A,Li,li@example.com,one,2\n"} {
		b.importTwice("entitlement-import", tableCase{table: titles + row, refusal: "was sold already"}, b.salesTexts)
	}
}

func TestOrdersFindCustomersByMail(t *testing.T) {
	b := bedWithCustomers(t)
	b.tableOK("customer-import", "organization,name,contacts\n3,Gamma AG,it@shared.example\n4,Delta,it@shared.example\n")
	for _, c := range []struct{ customer, want string }{
		{`"name": "Maria Rossi", "contacts": ["maria@example.org"]`, "1"},
		{`"name": "maria  ROSSI", "contacts": [" MARIA@example.org"]`, "1"},
		{`"contacts": ["Maria <maria@example.org>"]`, "1"},
		{`"organization": "maria@example.org"`, "1"},
		{`"organization": "2", "contacts": ["maria@example.org"]`, "2"},
		{`"name": "delta", "contacts": ["it@shared.example"]`, "4"},
		{`"name": "Maria Rossi", "contacts": ["maria@example.org.example"]`, "C000005"},
		{`"name": "Maria Rossi"`, "C000006"},
		{`"name": "Eta AG", "contacts": ["it@shared.example"]`, "C000007"},
		{`"organization": "li+shop@example.org", "name": "Li"`, "C000008"},
		{`"name": "Li", "contacts": ["li+shop@example.org"]`, "C000008"},
		{`"name": "M. Rossi", "contacts": ["maria@example.org"]`, "C000009"},
	} {
		var e Entitlement
		b.call("POST", "entitlements", `{"template": "one", "customer": {`+c.customer+`}}`, 201, &e)
		if e.Organization != c.want {
			t.Errorf("%s: sold to %s, want %s", c.customer, e.Organization, c.want)
		}
	}
	shared := tableCase{table: "Email,Article\nmaria@example.org,one", refusal: "Maria Rossi (1) and M. Rossi (C000009)"}
	b.importTwice("entitlement-import", shared, b.salesTexts)
	for query, want := range map[string]int{
		"li%2Bshop@example.org": 2, "IT@shared.example&sort=license": 2, "@shared": 2, "nobody@example.org": 0, "@": 0,
	} {
		var list EntitlementList
		b.call("GET", "entitlements?search="+query, nil, 200, &list)
		if len(list.Entitlements) != want {
			t.Errorf("the search %s finds %d, want %d", query, len(list.Entitlements), want)
		}
	}
}

// BenchmarkImport imports orders that bring their customers, and then repeats the import.
func BenchmarkImport(bench *testing.B) {
	for _, rows := range []int{ImportRowsMax / 10, ImportRowsMax} {
		var table strings.Builder
		table.WriteString("Order no,Name,Email,Article,Qty,End\n")
		for i := range rows {
			fmt.Fprintf(&table, "A%d,Maria Rossi,maria%d@example.org,reader,5.00,1/15/2034\n", i, i/2)
		}
		bench.Run(fmt.Sprint(rows, " rows"), func(bench *testing.B) {
			for bench.Loop() {
				bench.StopTimer()
				b := newBed(bench)
				bench.StartTimer()
				first := b.tableOK("entitlement-import", table.String())
				again := b.tableOK("entitlement-import", table.String())
				if first.New != rows || again.Unchanged != rows {
					bench.Fatalf("%+v, then %+v", first, again)
				}
			}
		})
	}
}
