package demo

import (
	"context"
	"errors"
	"net/http"

	"muster/bench"
	"muster/internal/chain"
	"muster/internal/remote"
)

// told is what all devices were told since the start of the history, by item. Only the scanners count their seats.
func (l *live) told() map[string]bench.ToldItem {
	told := map[string]bench.ToldItem{}
	if l.fleet != nil {
		told = l.fleet.Told.Items()
	}
	for _, d := range l.company.devices() {
		sum := told[d.item]
		sum.Granted += d.told.Granted
		sum.Uses += d.told.Uses
		told[d.item] = sum
	}
	return told
}

// changes is the number of the newest entry of the audit.
func (l *live) changes(ctx context.Context) (uint64, error) {
	var audit struct{ Entries [1]chain.Entry }
	err := l.server.Admin().Call(ctx, http.MethodGet, remote.Path("audit")+"?limit=1", nil, &audit)
	return uint64(audit.Entries[0].Number), err
}

// changedSince says whether the audit has grown, and so a visitor has changed something. A server that is gone says no.
func (l *live) changedSince(ctx context.Context, changesAtStart uint64) bool {
	changes, err := l.changes(ctx)
	return err == nil && changes > changesAtStart
}

// finish compares both sides. A difference is no fault if the visitor has changed something since the start.
func (l *live) finish(ctx context.Context, changesAtStart uint64) error {
	counted, err := l.server.Counts(ctx)
	if err != nil {
		return err
	}
	outOfOrder := l.fleet.Told.Other.Load()
	if l.compare(l.told(), outOfOrder, counted) {
		return nil
	}
	if outOfOrder == 0 && l.changedSince(ctx, changesAtStart) {
		l.screen.printf("\nThe simulated devices don't know of your changes, such as a freed seat or a device license.\n")
		return nil
	}
	return errors.New("the server's counts differ from those of the simulated devices; " +
		"that is expected if an application of your own has used this server")
}

// compare prints what the devices were told beside what the server counts. Answers that were out of order
// count as a difference.
func (d *demo) compare(told map[string]bench.ToldItem, outOfOrder uint64, counted []bench.Counted) (equal bool) {
	d.screen.printf("\n%-18s %-13s %15s %15s\n", "item", "", "devices told", "server counts")
	equal = outOfOrder == 0
	row := func(item, what string, told, counted uint64) {
		mark := ""
		if told != counted {
			mark, equal = "   differs", false
		}
		d.screen.printf("%-18s %-13s %15d %15d%s\n", item, what, told, counted, mark)
	}
	for _, c := range counted {
		t, uses := told[c.Name], max(c.Usage.Uses, c.Usage.AllUses)
		row(itemTitle(c.Name), "check-ins", t.Granted, c.Usage.Authorizations)
		if c.Name == seatsItem || c.Name == scansItem {
			row("", "seats", t.Seats, c.Usage.Held)
			row("", "scans", t.Uses, uses)
		} else if t.Uses+uses > 0 {
			row("", "uses", t.Uses, uses)
		}
	}
	if outOfOrder > 0 {
		d.screen.printf("%d answers were out of order\n", outOfOrder)
	}
	if equal {
		d.screen.printf("\nboth sides agree to the last scan\n")
	}
	return equal
}
