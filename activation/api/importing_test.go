package api

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"muster/activation/store"
	"muster/internal/chain"
	"muster/internal/web/rest"
)

// tableOK imports a table and returns what was done.
func (b *bed) tableOK(path, text string) (done Imported) {
	b.t.Helper()
	w := b.table(path, text)
	if err := json.Unmarshal(w.Body.Bytes(), &done); w.Code != 200 || err != nil {
		b.t.Fatalf("%s: %d %s", path, w.Code, w.Body)
	}
	return done
}

func (b *bed) exported(table, format string) string {
	r := request("GET", table+"?format="+format, nil)
	r.Header.Set("Authorization", "Bearer "+localToken)
	return b.send(b.staff, r).Body.String()
}

// An import says first what it would do, and changes nothing by that.
func TestImportPreview(t *testing.T) {
	b := newBed(t)
	b.tableOK("customer-import", "organization,name,note\n1,Acme,old\n00123,Beta,\n")
	const table = "organization,name,note\n1,Acme,new\n00123,Beta,\n3,Gamma,\n4,,\n123,Beta,\n"
	preview := b.tableOK("customer-import?dryRun=yes", table)
	var states []string
	for _, row := range preview.List {
		states = append(states, fmt.Sprint(row.Line, " ", row.State, " ", row.Detail))
	}
	want := []string{
		`2 changed note: "old" becomes "new"`, "3 unchanged ", "4 new ", "5 refused a customer has a name",
		`6 refused there is no customer "123", but "00123", which a spreadsheet turns into that`,
	}
	for i, w := range want {
		if len(states) != len(want) || !strings.HasPrefix(states[i], w) {
			t.Fatalf("%q\nwant %q", states, want)
		}
	}
	if preview.New != 1 || preview.Changed != 1 || preview.Unchanged != 1 || preview.Refused != 2 {
		t.Errorf("%+v", preview)
	}
	if w := b.table("customer-import", table); w.Code != 422 || !strings.Contains(w.Body.String(), "line 5: ") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	var list CustomerList
	if b.call("GET", "customers", nil, 200, &list); len(list.Customers) != 2 || list.Customers[1].Note != "old" {
		t.Errorf("%+v", list)
	}
}

// An id that a spreadsheet has changed is no second sale. Long ids that differ in their last digits
// alone are different ones.
func TestImportFindsChangedIds(t *testing.T) {
	b := newBed(t)
	b.tableOK("customer-import", "organization,name\n1,Acme\n20261217000000001,Long\n")
	const columns = "organization,template,quota,last day,license\n"
	b.tableOK("entitlement-import", columns+"1,reader,5,2027-12-31,00100001\n1,reader,5,2027-12-31,2E5\n1,reader,5,2027-12-31,20261217000000001\n")
	for license, state := range map[string]RowState{
		"00100001": RowUnchanged, "100001": RowRefused, "200000": RowRefused, "20261217000000000": RowRefused, "20261217000000002": RowNew, "100002": RowNew, "L1": RowNew,
	} {
		preview := b.tableOK("entitlement-import?dryRun=yes", columns+"1,reader,5,2027-12-31,"+license+"\n")
		if row := preview.List[0]; row.State != state || state == RowRefused && !strings.Contains(row.Detail, "which a spreadsheet turns into that") {
			t.Errorf("%s: %+v, want %s", license, row, state)
		}
	}
	if done := b.tableOK("customer-import", "organization,name\n20261217000000002,Another\n"); done.New != 1 {
		t.Errorf("%+v", done)
	}
}

// A dry run writes nothing, however it is asked for.
func TestDryRunWritesNothing(t *testing.T) {
	b := newBed(t)
	for value, status := range map[string]int{"yes": 200, "true": 200, "1": 200, "True": 400, "no": 400, "": 400} {
		for path, table := range map[string]string{"customer-import": "organization,name\n1,Acme\n", "entitlement-import": "organization,template,quota\n1,reader,5\n"} {
			if w := b.table(path+"?dryRun="+value, table); w.Code != status {
				t.Errorf("%s, dryRun=%s: %d %s", path, value, w.Code, w.Body)
			}
		}
	}
	var list CustomerList
	if b.call("GET", "customers", nil, 200, &list); len(list.Customers) != 0 {
		t.Errorf("%+v", list)
	}
}

// What is exported for a spreadsheet comes back unchanged, and a table of entitlements is not
// taken for one of customers.
func TestTablesComeBack(t *testing.T) {
	b := newBed(t)
	first := "organization;name;contacts;note\r\n1E5;'t Hooft;ann@example.com; ben@example.com;\r\n00123;=Equal AG;;'quoted'\r\n200001;Müller;;+49 30\r\n"
	first = strings.Replace(first, "ann@example.com; ben@example.com", `"ann@example.com; ben@example.com"`, 1)
	if done := b.tableOK("customer-import", first); done.New != 3 {
		t.Fatalf("%+v", done)
	}
	b.tableOK("entitlement-import", "organization,template,quota,last day,order,license,note\n00123,reader,5,2027-12-31T00:00:00Z,2026-12-01,0099,-x\n")
	var e Entitlement
	if b.call("GET", "entitlements/0099", nil, 200, &e); e.LastDay != "2027-12-31" || e.Order != "2026-12-01" {
		t.Errorf("%+v", e)
	}
	for _, table := range []string{"customers", "entitlements"} {
		path := strings.TrimSuffix(table, "s") + "-import"
		for _, format := range []string{"csv", "spreadsheet"} {
			if done := b.tableOK(path, b.exported(table, format)); done.Unchanged != done.Rows || done.Rows == 0 {
				t.Errorf("%s as %s: %+v", table, format, done)
			}
		}
	}
	if w := b.table("customer-import", b.exported("entitlements", "csv")); w.Code != 422 || !strings.Contains(w.Body.String(), "belongs to a table of licenses") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune("Organization\tName\r\n5\tKäse\r\n")) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	b.tableOK("customer-import", string(wide))
	w := b.table("customer-import", "Organization;Name\r\n6;K\xe4se\r\n")
	if w.Code != 422 || !strings.Contains(w.Body.String(), "CSV UTF-8") {
		t.Errorf("Windows-1252: %d %s", w.Code, w.Body)
	}
	b.tableOK("customer-import", "\ufeffOrganization;Name\r\n6;Käse\r\n")
	if done := b.tableOK("customer-import", "organization,name,Remarks\n7,Seven,checked\n"); len(done.Unused) != 1 || done.Unused[0] != "remarks" {
		t.Errorf("%+v", done)
	}
	var list CustomerList
	if b.call("GET", "customers?search=Käse", nil, 200, &list); len(list.Customers) != 2 {
		t.Errorf("%+v", list)
	}
}

// beforeWriting calls a function between the check of a table and its transaction, which is when an import
// extends its deadline.
type beforeWriting struct {
	*httptest.ResponseRecorder
	call func()
}

func (w beforeWriting) SetWriteDeadline(time.Time) error {
	w.call()
	return nil
}

// importOnce sends a table of orders, always under the same key.
func (b *bed) importOnce(orders string, meanwhile func()) *httptest.ResponseRecorder {
	r := request("POST", "entitlement-import", orders)
	r.Header.Set("Authorization", "Bearer "+localToken)
	r.Header.Set("Content-Type", "text/csv")
	r.Header.Set(rest.KeyHeader, "orders of today")
	w := httptest.NewRecorder()
	b.staff.ServeHTTP(beforeWriting{w, meanwhile}, r)
	return w
}

// A table whose last row fails leaves nothing. Sent again with the same key, each row counts once.
func TestImportIsWholeOrNothing(t *testing.T) {
	b := newBed(t)
	const rows = 250
	var customers, orders strings.Builder
	customers.WriteString("organization,name\n")
	orders.WriteString("organization,template,quota,last day\n")
	for i := range rows {
		fmt.Fprintf(&customers, "c%d,Customer %d\n", i, i)
		fmt.Fprintf(&orders, "c%d,reader,5,2027-12-31\n", i)
	}
	b.tableOK("customer-import", customers.String())
	sold := func() int { return strings.Count(b.exported("entitlements", "csv"), "\n") - 1 }
	last := fmt.Sprint("customers/c", rows-1)

	w := b.importOnce(orders.String(), func() { b.call("DELETE", last, nil, 204, nil) })
	if w.Code != 422 || !strings.Contains(w.Body.String(), fmt.Sprintf("line %d: ", rows+1)) {
		t.Fatalf("the import: %d %s", w.Code, w.Body)
	}
	var audit chain.Page
	if b.call("GET", "audit", nil, 200, &audit); sold() != 0 || audit.Entries[0].What != "customer.remove" {
		t.Fatalf("%d licenses are left; the audit log ends with %s", sold(), audit.Entries[0].What)
	}

	b.call("PUT", last, `{"name": "again"}`, 200, nil)
	for _, replayed := range []string{"", "true"} {
		w := b.importOnce(orders.String(), func() {})
		if w.Code != 200 || !strings.Contains(w.Body.String(), fmt.Sprintf(`"new": %d`, rows)) {
			t.Fatalf("%d %s", w.Code, w.Body)
		}
		if h := w.Header(); h.Get(replayedHeader) != replayed || h.Get("Location") != "" {
			t.Errorf("headers %v", h)
		}
	}
	if sold() != rows {
		t.Errorf("%d licenses of %d rows", sold(), rows)
	}
}

// An import that 0.3.0-pre2 left half done is neither taken for complete nor written twice.
func TestImportInterruptedBeforeUpgrade(t *testing.T) {
	b := newBed(t)
	b.tableOK("customer-import", "organization,name\n1,Acme\n")
	const orders = "organization,template,quota\n1,reader,5\n"
	b.importOnce(orders, func() {})
	err := b.Store.Write(t.Context(), func(tx *store.Tx) error {
		return tx.Run("UPDATE answers SET status = 102, body = ?", b.Store.Seal([]byte(`{"done": 200, "answer": {}}`)))
	})
	if err != nil {
		t.Fatal(err)
	}
	if w := b.importOnce(orders, func() {}); w.Code != 409 || !strings.Contains(w.Body.String(), "the first 200 rows") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}
