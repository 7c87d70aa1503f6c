package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Two buyers order through one reseller. The second code goes to the second order's addresses alone. [ACT-4]
func TestCodeGoesToItsBuyer(t *testing.T) {
	const reseller = "sales@reseller.example"
	doors := map[string]func(b *bed, name, mail string) (hints string){
		"order": func(b *bed, name, mail string) string {
			var e Entitlement
			buyer := Customer{Name: name, Contacts: []string{reseller, mail}}
			b.call("POST", "entitlements", Order{Template: "one", Customer: buyer}, 201, &e)
			return strings.Join(e.Warnings, "; ")
		},
		"import": func(b *bed, name, mail string) string {
			table := fmt.Sprintf("Name,Email,Article\n%s,%s;%s,one\n", name, reseller, mail)
			preview := b.tableOK("entitlement-import?dryRun=yes", table)
			b.tableOK("entitlement-import", table)
			return preview.List[0].Detail
		},
	}
	for door, sell := range doors {
		for _, names := range [][2]string{
			{"Alpha Software GmbH", "Beta Software AG"}, {"Alpha", ""}, {"", "Beta AG"}, {"", ""}, {"Alpha", reseller},
		} {
			t.Run(fmt.Sprintf("%s %q", door, names), func(t *testing.T) {
				b := bedWithCustomers(t)
				sell(b, names[0], "it@alpha.example")
				box, mail := openPostbox(t)
				b.call("PUT", "mail", mail, 200, nil)
				if hints := sell(b, names[1], "it@beta.example"); !strings.Contains(hints, reseller+" too") {
					t.Errorf("the hints are %q, want one about the shared address", hints)
				}
				if err := b.outbox.Deliver(t.Context()); err != nil {
					t.Fatal(err)
				}
				slices.Sort(box.to)
				if want := []string{"it@beta.example", reseller}; !slices.Equal(box.to, want) {
					t.Errorf("the code went to %v, want %v", box.to, want)
				}
			})
		}
	}
}
