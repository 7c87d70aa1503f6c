package admin

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"muster/license"
	"muster/license/ledger"
)

// All doors show which module holds how many tokens. [MOD-3] [SOLD-3]
func TestTokensAreShownByModule(t *testing.T) {
	b := newBed(t)
	project := b.importedWith(func(_, pool *license.Item) {
		pool.ChargeWay, pool.Quota, pool.OveruseBudget, pool.FreeCap = license.ConcurrentInstance, 12, 0, -1
		pool.Tokens = []license.ModuleCost{{Module: license.NoModule, Tokens: 2}, {Module: "CFD", Tokens: 8}}
		pool.Modules = []string{license.NoModule, "CFD"}
	})
	start := func(device byte, modules ...[]byte) {
		r := yearly(device)
		r.CheckIn.ChargeWay, r.CheckIn.Modules, r.CheckIn.Wait = uint8(license.ConcurrentInstance), modules, 600
		r.Tag = uint32(1 + len(modules))
		b.device(project, r)
	}
	start(1)
	start(1, []byte("CFD"))
	start(2)
	start(2, []byte("CFD"))
	const name = "1001/device-yearly"
	get := func(path string, answer any) { b.call(localToken, "GET", "/api/v1/"+path, noBody, ok, answer) }
	same := func(what string, got any, want string) {
		t.Helper()
		if fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, want %s", what, got, want)
		}
	}

	var item Item
	get("items/"+name, &item)
	same("the item", []any{item.Tokens, item.Usage.Held, item.Usage.Tokens}, "[map[CFD:8 none:2] 12 map[CFD:8 none:4]]")
	var device Device
	get("devices/"+license.UUID(yearly(1).UUID).String(), &device)
	same("the device", device.Seats[0].Modules, "10 tokens: the base product 2, CFD 8")
	var holders SeatHolders
	get("items/"+name+"/seats", &holders)
	same("the holders", len(holders.Longest[0].Modules)+len(holders.Longest[1].Modules), "3")
	var queue Queue
	get("items/"+name+"/queue", &queue)
	same("the queue", queue.Devices[0].Needs(), "8 tokens for CFD")

	var days Statistics
	get("statistics?measure=tokens&days=7&item="+name, &days)
	peaks := map[string]uint64{}
	for _, line := range days.Series {
		peaks[line.Name] = line.Total
	}
	same("the statistics", peaks, "map[CFD:8 none:4]")
	var report Report
	get("report?period=2026-11", &report)
	same("the report", report.Items[1].TokensText(), "most tokens at a time: CFD 8, the base product 4")
	same("the need", report.Items[1].Needed, "20")
	if want := `muster_item_module_tokens{item="` + name + `",module="CFD"} 8`; !strings.Contains(b.metrics(), want) {
		t.Errorf("the metrics lack %s", want)
	}

	text, _ := io.ReadAll(b.send(request(localToken, "POST", "/api/v1/statements", noBody)).Body)
	statement, err := ledger.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	stated := statement.View(nil).Items[1]
	same("the statement", []any{stated.Used, stated.Tokens()}, "[12 map[CFD:8 none:4]]")
}

func TestTokensNeedAPoolAsAWhole(t *testing.T) {
	b := newBed(t)
	project := b.importedWith(func(_, _ *license.Item) {})
	for _, query := range []string{"", "&project=" + project + "&item=1001/device-yearly", "&grain=slot&item=1001/device-yearly"} {
		b.call(localToken, "GET", "/api/v1/statistics?measure=tokens"+query, noBody, http.StatusBadRequest, nil)
	}
}
