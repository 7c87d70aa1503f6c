package admin

import (
	"io"
	"testing"
	"time"

	"muster/license/ledger"
)

// Statements are made by the API, listed, and go on from each other. [LEDG-2]
func TestStatements(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "POST", "/api/v1/statements", noBody, 409, nil) // nothing is licensed
	b.imported()
	export := func() *ledger.Statement {
		t.Helper()
		b.Time = b.Time.Add(time.Minute)
		answer := b.send(request(localToken, "POST", "/api/v1/statements?vendor=Acme+Inc", noBody))
		text, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		s, err := ledger.Parse(text)
		if err != nil {
			t.Fatalf("%v in %s", err, text)
		}
		return s
	}
	first := export()
	if f := export().Since(first); len(f) != 1 || f[0].Kind != ledger.KindContinues {
		t.Errorf("%+v", f)
	}
	b.call(localToken, "POST", "/api/v1/statements?vendor=Beta", noBody, 422, nil)
	var list StatementList
	b.call(localToken, "GET", "/api/v1/statements", noBody, ok, &list)
	if len(list.Statements) != 2 || !list.Statements[0].Made.Equal(b.Time.Truncate(time.Second)) || list.Minutes != 2 || list.Vendors[0] != "Acme Inc" {
		t.Errorf("%+v", list)
	}
	if e := b.auditPage("?limit=1").Entries[0]; e.What != "statement.export" {
		t.Errorf("audit entry %+v", e)
	}
}
