package hostsync

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"muster/activation/hosts"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/activation/store/storetest"
	"muster/internal/outbound"
)

// Of two waiting licenses with 30 items each, the host has one already.
func TestRoomCountsTheItemsOnTheirWay(t *testing.T) {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	host := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"limits": [{"name": "items", "used": 30, "max": 100}]}`)
	}))
	defer host.Close()
	link := hosts.NewLink(hosts.Host{Name: "host", URLs: []string{host.URL}}, "", outbound.Reach{})
	must(link.Check(t.Context()))
	db, err := storetest.Open(t.TempDir())
	must(err)
	defer db.Close()
	var room map[string]int
	must(db.Write(t.Context(), func(tx *store.Tx) (err error) {
		if _, err := sale.Customers.Add(tx, &sale.Customer{}); err != nil {
			return err
		}
		for arrived := range uint32(2) {
			e := sale.Record{CodeHash: fmt.Sprint(arrived), Hosting: &sale.HostState{Host: "host", Waiting: 1, Arrived: arrived}}
			e.License, e.Items = e.CodeHash, make([]signer.Terms, 30)
			if _, err := sale.Records.Add(tx, &e); err != nil {
				return err
			}
		}
		room, err = roomOf(tx, []*hosts.Link{link})
		return err
	}))
	if room["host"] != 38 {
		t.Errorf("room for %d items, want 38: 100, less 2 for changes and 60 of the licenses", room["host"])
	}
}
