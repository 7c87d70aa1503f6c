package api

import (
	"strings"
	"testing"
)

// An import skips a row only if it repeats a sale. Any other row is sold, or refused with a remedy. [ACT-2] [ACT-4]
func TestRowsAfterASale(t *testing.T) {
	const (
		receipts = "Customer no,Article,Receipt,Order no\n"
		dated    = "Customer no,Article,End,Receipt,Order no\n"
		orders   = "Customer no,Article,Order no,Note,Status\n"
		mails    = "Customer no,Article,Email\n"
		names    = "Name,Email,Article,Order no\n"
		maria    = ",maria@example.org,one"
	)
	for _, c := range []struct {
		name     string
		first    string // a table, or more fields of an order
		refused  string // a table
		then     string // a table; after a refused one, it follows the remedy
		licenses int
	}{
		{"another receipt", receipts + "1,one,R-1", "", receipts + "1,one,R-2", 2},
		{"another receipt above", receipts + "1,one,R-1", "", receipts + "1,one,R-2\n1,one,R-1", 2},
		{"another address", mails + "1,one,a@example.org", "", mails + "1,one,b@example.org", 2},
		{"other titles", receipts + "1,one,R-1", "", "Beleg;Artikel;Kdnr\nR-1;one;1", 1},
		{"equal days", dated + "1,one,2033-12-31,R-1", dated + "1,one,2033-12-31,R-2", dated + "1,one,2033-12-31,R-2,B", 2},
		{"equal days above", dated + "1,one,2033-12-31,R-1", "", dated + "1,one,2033-12-31,R-2\n1,one,31.12.2033,R-1", 2},
		{"an order in another state", orders + "1,one,A,,paid", "", orders + "1,one,A,,shipped", 1},
		{"an order with another note", orders + "1,one,A,north", orders + "1,one,A,south", orders + "1,one,A2,south", 2},
		{"two notes", orders + "1,one,A", orders + "1,one,B\n1,one,B", orders + "1,one,B,north\n1,one,B,south", 3},
		{"two unused cells", orders + "1,one,A", "", receipts + "1,one,first,B\n1,one,second,B", 3},
		{"two buyers at one address", names + "Bern" + maria, "", names + "Basel" + maria, 2},
		{"by hand, and a similar name", "", names + "M. Rossi" + maria, names + "M. Rossi" + maria + ",B", 2},
		{"by hand, and a receipt", "", receipts + "1,one,R-1", receipts + "1,one,R-1,B", 2},
		{"by hand, and no further cell", "", "", receipts + "1,one", 1},
		{"by hand, with an order number", `, "order": "A"`, "", orders + "1,one,A,north,paid", 1},
		{"by hand, with days", `, "lastDay": "2033-12-31"`, "", dated + "1,one,2033-12-31,R-1", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := bedWithCustomers(t)
			if strings.Contains(c.first, "\n") {
				b.tableOK("entitlement-import", c.first)
			} else {
				b.call("POST", "entitlements", `{"template": "one", "customer": {"organization": "1"}`+c.first+`}`, 201, nil)
			}
			if c.refused != "" {
				b.importTwice("entitlement-import", tableCase{table: c.refused, refusal: "to sell"}, b.salesTexts)
			}
			for range 2 {
				b.tableOK("entitlement-import", c.then)
				if n := strings.Count(b.salesTexts(), "\n"); n != c.licenses {
					t.Fatalf("%d licenses are sold, want %d", n, c.licenses)
				}
			}
		})
	}
}
