package tables

import (
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"time"

	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/activation/store/storetest"
	"muster/internal/outbound"
)

// desk is a vendor's store on 10 June 2030. Its articles last a year, and its mails stay in the outbox.
type desk struct {
	sale.Clerk
	t   *testing.T
	now time.Time
}

func newDesk(t *testing.T) *desk {
	s, err := storetest.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	d := &desk{t: t, now: time.Date(2030, 6, 10, 12, 0, 0, 0, time.UTC)}
	now := func() int64 { return d.now.UnixNano() }
	d.Office = &sale.Office{
		Store: s, Signer: &signer.Signer{}, Outbox: outbox.New(s, now, slog.New(slog.DiscardHandler)), Now: now,
		CustomerURL: func() string { return "https://licenses.example/" },
		IsMailed:    func(outbox.Type, sale.Delivery) bool { return true },
	}
	d.change(func(tx *store.Tx) (any, error) { return nil, outbox.SetMail(tx, &outbound.Mail{Host: "mail.example"}) })
	d.change(func(tx *store.Tx) (any, error) { return d.PutProduct(tx, sale.Product{Code: "App", Name: "App"}) })
	for name, quota := range map[string]string{"one": "1", "pack": "1000"} {
		items := []signer.Terms{{"ItemId": "a", "Product": "App", "ChargeWay": "scan", "Quota": quota}}
		article := sale.Template{Name: name, Months: 12, ServersMax: 1, Items: items}
		d.change(func(tx *store.Tx) (any, error) { return d.PutTemplate(tx, article) })
	}
	return d
}

func (d *desk) change(work func(*store.Tx) (any, error)) {
	d.t.Helper()
	err := d.Store.Write(d.t.Context(), func(tx *store.Tx) error {
		_, err := work(tx)
		return err
	})
	if err != nil {
		d.t.Fatal(err)
	}
}

// try imports a table. Without columns, the titles count.
func (d *desk) try(kind *Kind, text, columns string) (done *Imported, err error) {
	query := url.Values{}
	if columns != "" {
		query.Set("columns", columns)
	}
	table, err := kind.Read([]byte(text), query)
	if err != nil {
		return nil, err
	}
	err = d.Store.Write(d.t.Context(), func(tx *store.Tx) error {
		p, err := NewPlan(d.Clerk, tx, kind, table)
		if err == nil {
			done, err = p.Write(tx, kind)
		}
		return err
	})
	return done, err
}

func (d *desk) imports(kind *Kind, text, columns string) *Imported {
	d.t.Helper()
	done, err := d.try(kind, text, columns)
	if err != nil {
		d.t.Fatal(err)
	}
	return done
}

func (d *desk) refuses(kind *Kind, text, columns, words string) {
	d.t.Helper()
	_, err := d.try(kind, text, columns)
	if !strings.Contains(fmt.Sprint(err), words) {
		d.t.Errorf("the import gave %v, want a refusal with %q", err, words)
	}
}

// values are the results of a query, with commas between.
func (d *desk) values(query string) string {
	d.t.Helper()
	var list []string
	d.change(func(tx *store.Tx) (_ any, err error) {
		list, err = store.Values[string](tx, query)
		return nil, err
	})
	return strings.Join(list, ", ")
}

func (d *desk) want(query, want string) {
	d.t.Helper()
	if got := d.values(query); got != want {
		d.t.Errorf("the store has %q, want %q", got, want)
	}
}

const (
	// allSales has the order, the quota and the first day of each.
	allSales = `SELECT concat_ws(' ', doc ->> '$.order', doc ->> '$.items[0].Quota',
		substr(doc ->> '$.items[0].Start', 1, 10)) FROM entitlements ORDER BY id`
	allLicenses = "SELECT license FROM entitlements"
	allNames    = "SELECT doc ->> '$.name' FROM customers ORDER BY id"
	allMails    = "SELECT doc ->> '$.mail' FROM deliveries ORDER BY id"
)
