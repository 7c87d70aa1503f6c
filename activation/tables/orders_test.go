package tables

import (
	"strings"
	"testing"

	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
)

// ordersOfLi is a table whose rows begin with an order number and an article.
func ordersOfLi(titles string, rows ...string) string {
	return "Email,Order no,SKU," + titles + "\nli@example.org," + strings.Join(rows, "\nli@example.org,")
}

func TestWhatIsSold(t *testing.T) {
	const today, chosen = " 2030-06-10", "contacts,order,template,"
	for name, c := range map[string]struct{ table, columns, want string }{
		"statuses": {ordersOfLi("Order Status", "A,one,Completed", "B,one,Refunded", "C,gone,on-hold"),
			"", "A 1" + today},
		"a second attempt": {ordersOfLi("Status", "A,one,failed", "A,one,paid"), "", "A 1" + today},
		"refunds":          {ordersOfLi("Status,Refunded?", "A,one,paid,0", "B,one,paid,1"), "", "A 1" + today},
		"two statuses":     {ordersOfLi("X,Y", "A,one,paid,canceled"), chosen + "status,status", ""},
		"an unused status": {ordersOfLi("Status", "A,one,refunded"), chosen, "A 1" + today},
		"an empty column":  {ordersOfLi("Status", "A,one"), "", "A 1" + today},
		"further positions": {ordersOfLi("Status,Order date", "A,one,paid,2030-01-05", "A,pack", "B,one,void", "B,pack"),
			"", "A 1 2030-01-05, A 1000 2030-01-05"},
		"an old order":       {ordersOfLi("Order date", "A,one,2022-03-15 10:00:00 +0100"), "", "A 1 2022-03-15"},
		"a time zone ahead":  {ordersOfLi("Order date", "A,one,2030-06-11T01:00:00+14:00"), "", "A 1" + today},
		"a first day":        {ordersOfLi("Order date,Start", "A,one,2022-03-15,2030-01-01"), "", "A 1 2030-01-01"},
		"a clear quantity":   {ordersOfLi("Quantity", "A,one,3"), "", "A 3" + today},
		"articles":           {ordersOfLi("Article count", "A,pack,2"), "", "A 2000" + today},
		"chosen templates":   {ordersOfLi("Quantity", "A,pack,2"), chosen + "article count", "A 2000" + today},
		"a chosen quota":     {ordersOfLi("Quantity", "A,pack,2"), chosen + "quota", "A 2" + today},
		"the title quota":    {ordersOfLi("Quota,Quantity", "A,pack,2,1"), "", "A 2" + today},
		"the form of 1.0.0":  {ordersOfLi("Quantity,For devices", "A,pack,2"), "", "A 2" + today},
		"SKU before Article": {ordersOfLi("Article", "A,one,pack"), "", "A 1" + today},
		"an export":          {"organization,customer,template,quota,state\n7,Li,pack,2,draft", "", "2" + today},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			for range 2 {
				d.imports(&Orders, c.table, c.columns)
				d.want(allSales, c.want)
			}
		})
	}
}

func TestUnclearTables(t *testing.T) { // [ACT-4]
	d := newDesk(t)
	for words, table := range map[string]string{
		`"processing" does not say`:   ordersOfLi("Status", "A,one,processing"),
		`line 3: column "Status": ""`: ordersOfLi("Status", "A,one,paid", "B,one"),
		`"5.00" does not say`:         ordersOfLi("Refunded", "A,one,5.00"),
		"line 3 says that order A":    ordersOfLi("Status", "A,one,paid", "A,,refunded"),
		"line 3 may be a refund":      ordersOfLi("Amount refunded", "A,one,0.00", "B,one,49.00"),
		"may be an unpaid order":      ordersOfLi("State", "A,one,failed"),
		"an old order, 2022-03-15":    ordersOfLi("Created at", "A,one,2030-06-01", "B,one,2022-03-15"),
		"(1,000 scans each)":          ordersOfLi("Qty", "A,pack,1"),
		"two quantities":              ordersOfLi("Seats,Qty", "A,one,5,2"),
		"0 copies":                    ordersOfLi("Article count", "A,one,0"),
		`either it or "Billing Name"`: ordersOfLi("Name,Billing Name", "A,one,#1001,Li"),
		"no column has the template":  "Order no,Email,Plan\nA,li@example.org,one",
	} {
		d.refuses(&Orders, table, "", words)
	}
	d.refuses(&Orders, ordersOfLi("Qty", "A,pack,1"), "contacts,order,template,quantity", "can be the quota (1 scan)")
}

func TestChosenColumnsWarnOfARefund(t *testing.T) {
	done := newDesk(t).imports(&Orders, ordersOfLi("Status", "A,one,refunded"), "contacts,order,template,")
	if len(done.Warnings) != 1 {
		t.Errorf("the warnings are %q, want one about the status", done.Warnings)
	}
}

func TestRefundOfAnActiveSale(t *testing.T) {
	for _, order := range []string{"A", ""} {
		d := newDesk(t)
		d.imports(&Orders, ordersOfLi("Status", order+",one,paid"), "")
		d.imports(&Orders, ordersOfLi("Status", order+",pack,refunded"), "")
		refund, id := ordersOfLi("Status", order+",one,refunded"), d.values(allLicenses)
		d.refuses(&Orders, refund, "", "license "+id+" is active")
		d.change(func(tx *store.Tx) (any, error) { return d.SetState(tx, id, sale.NewState{State: sale.Revoked}) })
		d.imports(&Orders, refund, "")
	}
}

func TestMails(t *testing.T) {
	const table = "Customer no,Name,Email,SKU,Status,Order date,Order no\n" +
		"1,Li,li@example.org; it@example.org,one,paid,,A\n1,Li,new@example.org,one,paid,,B\n" +
		"2,Old,old@example.org,one,paid,2022-01-05,C\n3,Na,na@example.org,one,failed,,D\n"
	for kind, want := range map[*Kind]string{
		&Orders: "li@example.org, it@example.org, new@example.org", Orders.WithoutMail(): "",
	} {
		d := newDesk(t)
		done := d.imports(kind, table, "")
		d.want(allMails, want)
		d.want(allNames, "Li, Old")
		if done.Mails != strings.Count(want, "@") || done.Unpaid != 1 {
			t.Errorf("the import says %+v, want 1 unpaid row and the emails to %q", done, want)
		}
	}
}

func TestBuyersWithoutAName(t *testing.T) {
	d := newDesk(t)
	d.imports(&Customers, "Name,Email\nLi,li@example.org\n,na@example.org", "")
	d.imports(&Customers, "Name,Email\n,li@example.org\n,na@example.org", "")
	d.imports(&Orders, "Customer id,Email,SKU\n0,guest@example.org,one", "")
	d.refuses(&Orders, "Customer id,Name,Email,SKU\n0,Bo,other@example.org,pack", "", "line 2")
	d.refuses(&Orders, "Customer id,Name,Email,SKU\n9,,a@example.org,one\n9,Bo,b@example.org,one", "", "line 3")
	d.want(allNames, "Li, na@example.org, guest@example.org")
}

func TestRowFindsItsChangedSale(t *testing.T) { // [SALE-1]
	byShop := sale.Order{Customer: sale.Customer{Contacts: []string{"li@example.org"}}, Template: "one", Order: "A"}
	for name, change := range map[string]sale.Amendment{
		"renewed": {Months: 12}, "more": {Terms: signer.Terms{"Quota": "5"}}, "upgraded": {Template: "pack"},
	} {
		for source, order := range map[string]string{"shop": "A", "table": "A", "table without numbers": ""} {
			t.Run(name+"/"+source, func(t *testing.T) {
				d, table := newDesk(t), ordersOfLi("Qty,End", order+",one,1,2031-06-09")
				if source == "shop" {
					d.change(func(tx *store.Tx) (any, error) { return d.TakeOrder(tx, byShop) })
					d.refuses(&Orders, ordersOfLi("End", "A,one,2040-01-01"), "", "sold already with other terms")
				}
				d.imports(&Orders, table, "")
				id := d.values(allLicenses)
				d.change(func(tx *store.Tx) (any, error) { return d.Amend(tx, id, change) })
				d.now = d.now.AddDate(0, 2, 0)
				d.imports(&Orders, table, "")
				d.want(allLicenses, id)
			})
		}
	}
}

// Version 1.0.0 read a quantity as the quota, and neither status nor order date.
func TestTableThatWasReadOtherwise(t *testing.T) {
	d := newDesk(t)
	table := ordersOfLi("Qty,Status,Order date", "A,pack,2,paid,2030-01-05", ",pack,3,paid,2030-01-05")
	d.imports(&Orders, table, "contacts,order,template,quota")
	d.imports(&Orders, table, "")
	d.want(allSales, "A 2 2030-06-10, 3 2030-06-10")
}

func TestExportOfRefundedLicenseSellsNothing(t *testing.T) {
	d, table := newDesk(t), "organization,customer,template,quota,state\n7,Li,pack,2,"
	d.refuses(&Orders, table+"revoked", "", "would become active")
	d.imports(&Orders, table+"active", "")
}
