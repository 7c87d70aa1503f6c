package judge

import (
	"strings"
	"time"

	"muster/admin"
	"muster/license/ledger"
)

func (w *world) usages() map[string]admin.Usage {
	var list struct {
		Items []struct {
			ItemID string
			Usage  admin.Usage
		}
	}
	w.mustCall("GET", "/api/v1/items", nil, &list)
	all := map[string]admin.Usage{}
	for _, shown := range list.Items {
		if u := &shown.Usage; u.NotReported+u.Withdrawn == 0 { // then the API may leave the sum out
			u.Charged = u.Uses
		}
		all[shown.ItemID] = shown.Usage
	}
	return all
}

// judgeUse compares what programs may do with what was sold, and with the API. It follows every event.
func (w *world) judgeUse() {
	usages := w.usages()
	for _, it := range w.items {
		shown := usages[it.id]
		it.overuse = int(shown.Overuse)
		if it.is(seats) {
			w.judgeSeats(it, int(shown.Held))
			w.judgeFreeCap(it)
			w.judgeTokens(it, shown)
		} else if it.is(metered) && !it.vague {
			w.judgeUses(it, int(shown.Charged))
		}
	}
	for _, p := range w.programs() {
		loan := p.borrowed
		if loan == nil || p.app == nil || p.blocked || time.Now().Unix() >= loan.ActiveUntil {
			continue
		}
		if p.grant == nil || p.grant.ActiveUntil < loan.ActiveUntil {
			w.breach("[SOLD-6] a loan lasts until it is returned", "%v has lost that of item %s", p, loan.ItemID)
		}
	}
}

func (w *world) judgeSeats(it *item, held int) {
	working := it.least(nil).sum()
	switch {
	case working > it.mostSeats:
		w.breach("[SOLD-1] no more seats work than were sold", "item %s: %d of %d", it.id, working, it.mostSeats)
	case working > held:
		w.breach("[SOLD-6] no program works on a seat that is free",
			"item %s: %d work, %d are held", it.id, working, held)
	case held > it.most(nil).sum():
		w.breach("[SOLD-6] the last program gives a seat back",
			"item %s: %d are held, not %v", it.id, held, it.most(nil))
	}
}

func (w *world) judgeUses(it *item, charged int) {
	_, _, periods := it.period()
	sold := periods*it.limit() + it.ahead()
	if it.terms["Credit"] != "" && !it.revised && (it.made > sold || charged > it.limit()) {
		w.breach("[SOLD-1] no more is used than was sold",
			"item %s: %d of %d, %d in this period", it.id, it.made, sold, charged)
	}
	least, most := it.least(nil).sum(), it.most(nil).sum()
	if it.inForce() && (charged < least || charged > most) {
		w.breach("[SOLD-3] the API charges what was used", "item %s: %d, not %d to %d", it.id, charged, least, most)
	}
}

// audit compares the API with the report, the metrics, and the vendor's reading of a usage statement.
func (w *world) audit([]string) bool {
	var text, metrics []byte
	w.mustCall("POST", "/api/v1/statements", nil, &text)
	w.mustCall("GET", "/metrics", nil, &metrics)
	usages, term, month := w.usages(), w.report("term"), w.report(time.Now().UTC().Format("2006-01"))
	for stated := range must(ledger.Parse(text)).Own() {
		it := w.items[stated.Item-1]
		shown := usages[it.id]
		same := func(where string, got, want uint64) {
			if got != want && it.inForce() {
				w.breach("[SOLD-3] one number in the "+where, "item %s: %d, not %d", it.id, got, want)
			}
		}
		same("metrics", metric(metrics, "seats", it), shown.Held)
		same("metrics", metric(metrics, "uses", it), shown.Uses)
		switch {
		case it.is(seats):
			if !it.revised { // a later Start shortens the term
				same("peak of statement and report", stated.Used(), term[it.name()].Used)
			}
			same("peak, which is of one moment", stated.Used(), min(stated.Used(), uint64(it.mostSeats)))
		case it.is(domain):
		case it.terms["Every"] == "":
			same("report", term[it.name()].Used, shown.Charged)
		case time.Now().Before(it.expiry()):
			same("report", month[it.name()].MostInPeriod, shown.Charged)
		}
		if it.is(metered) {
			same("metric of charged uses", metric(metrics, "used", it), shown.Charged)
			same("statement", stated.Used(), shown.Charged)
			same("sum over devices", w.usedByDevices(it), month[it.name()].Used)
		}
	}
	return true
}

func (w *world) report(period string) map[string]admin.ItemReport {
	var report admin.Report
	w.mustCall("GET", "/api/v1/report?period="+period, nil, &report)
	rows := map[string]admin.ItemReport{}
	for _, row := range report.Items {
		rows[row.Item] = row
	}
	return rows
}

// usedByDevices adds up the devices of the current month, without the row of the others [STAT-6].
func (w *world) usedByDevices(it *item) (uses uint64) {
	var use admin.UseByDevice
	w.mustCall("GET", "/api/v1/device-use?item="+it.name(), nil, &use)
	for _, d := range use.Devices {
		uses += d.Uses
	}
	return uses
}

func metric(text []byte, name string, it *item) uint64 {
	for line := range strings.Lines(string(text)) {
		if value, ok := strings.CutPrefix(line, `muster_item_`+name+`{item="`+it.name()+`"} `); ok {
			return uint64(number(strings.TrimSpace(value)))
		}
	}
	return 0
}
