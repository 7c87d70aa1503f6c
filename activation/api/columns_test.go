package api

import (
	"fmt"
	"strings"
	"testing"
)

// customerTexts are all customers, oldest first.
func (b *bed) customerTexts() (text string) {
	var list CustomerList
	b.call("GET", "customers", nil, 200, &list)
	for _, c := range list.Customers {
		text = fmt.Sprintln(c.Organization, c.Name, c.Contacts) + text
	}
	return text
}

func TestTablesAsPeopleHaveThem(t *testing.T) {
	const numbered, unnumbered = "17 Käse, Brot [a@example.com]\n", "C000001 Käse, Brot [a@example.com]\n"
	for name, c := range map[string]struct{ query, table, want string }{
		"German, with a title": {"", "Kundenliste 2026\r\nStand:;1.12.\r\n\r\nKunden-Nr.;Name;Firma;E-Mail\r\n" +
			"17;Frau Weber;Käse, Brot;a@example.com\r\n", numbered},
		"French, without numbers": {"", "Société\tCourriel\nKäse, Brot\ta@example.com\n", unnumbered},
		"Japanese": {"",
			"顧客番号,会社名,メールアドレス\n17,\"Käse, Brot\",a@example.com\n", numbered},
		"one column": {"", "Firma\nKäse, Brot\n", "C000001 Käse, Brot []\n"},
		"chosen columns": {"?columns=,name,contacts",
			"Lista\nLp;Nazwa;Adres\n1;Käse, Brot;a@example.com\n", unnumbered},
		"no header": {"?header=none&columns=organization,name,contacts",
			"17;Käse, Brot;a@example.com\n", numbered},
		"joined columns": {"?header=2&columns=name,name,contacts,contacts",
			"a;b;c;d\ne;f;g;h\nAnn;Lee;a@example.com, b@example.com;c@example.com\n",
			"C000001 Ann Lee [a@example.com b@example.com c@example.com]\n"},
		"a new number is not that of a later row": {"",
			"Customer number,Name\n,A\nC000001,B\n", "C000001 B []\nC000002 A []\n"},
		"other titles beside ours stay unused": {"", "organization,name,email,company\n17,A,none,B\n", "17 A []\n"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t)
			b.tableOK("customer-import"+c.query, c.table)
			again := b.tableOK("customer-import"+c.query, c.table)
			if got := b.customerTexts(); got != c.want || again.Unchanged != again.Rows {
				t.Errorf("%q, want %q; the second time: %+v", got, c.want, again)
			}
		})
	}
}

func TestCustomersByName(t *testing.T) {
	b := newBed(t)
	b.tableOK("customer-import", "organization,name,contacts\n1,Acme,a@example.com\n2,Twin,\n3,Twin,\n")
	for path, refusals := range map[string]map[string]string{
		"customer-import": {
			"Firma\ntwin\n": "2 customers are called", "Titel\n\nFirma;Notiz\nNew\nNEW\n": "line 4 has the customer",
			"Nazwa;Adres\nA;B\n": "a customer has a name",
		},
		"customer-import?columns=colour":    {"Firma\nA\n": "organization, name, contacts or note"},
		"customer-import?columns=name,note": {"Firma\nA\n": "2 columns are chosen"},
		"customer-import?header=9":          {"Firma\nA\n": "line 9: the titles"},
		"entitlement-import":                {"Kunde;Artikel\nNobody;reader\n": "no customer is called"},
	} {
		for table, want := range refusals {
			if w := b.table(path, table); w.Code < 400 || !strings.Contains(w.Body.String(), want) {
				t.Errorf("%s, %q: %d %s", path, table, w.Code, w.Body)
			}
		}
	}
	const orders = "Bestellungen\nKunde;Artikel;Menge;Gültig bis;Lizenznr.\nACME;reader;1.000;31.12.2027;L1\n"
	preview := b.tableOK("entitlement-import?dryRun=yes", orders)
	if preview.Header != 2 || preview.Columns[2] != (ImportedColumn{Title: "Menge", Example: "1.000", Field: "quantity"}) ||
		preview.List[0].Contacts[0] != "a@example.com" {
		t.Errorf("%+v", preview)
	}
	b.tableOK("entitlement-import", orders)
	var e Entitlement
	b.call("GET", "entitlements/L1", nil, 200, &e)
	if e.Organization != "1" || e.Items[0]["Quota"] != "1000" || e.LastDay != "2027-12-31" {
		t.Errorf("%+v", e)
	}
}
