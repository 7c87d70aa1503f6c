package api

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"muster/activation/hosts"
	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/words"
	"muster/license"
)

// This file watches the hosts: whether they serve and have room, whether they still have what was delivered, and whose
// quota runs out. It asks for all that. A host's own alerts can't do it: a message names at most 100 of them, and its
// one webhook belongs to its operator.

const (
	// compareEvery is how often all licenses of a host are read. A restart of the host causes that too.
	compareEvery = 15 * time.Minute
	// awayPatience is how long a host is away before the staff get a mail.
	awayPatience = 10 * time.Minute
	// lowPercent is the use of a quota at which its buyer gets a first mail.
	lowPercent = 80
)

// hostWatch is what was last done for a host. It is lost with a restart, which repeats that once.
type hostWatch struct {
	compared  time.Time
	started   time.Time // of the host, at that time
	toldAway  bool
	toldFull  bool
	toldAhead bool
	ahead     atomic.Pointer[string] // a warning, see aheadWarning; pages read it without the lock
}

// hostWatches has a *hostWatch for each *hosts.Link. The link's lock guards it.
type hostWatches struct{ sync.Map }

func (w *hostWatches) of(link *hosts.Link) *hostWatch {
	watch, _ := w.LoadOrStore(link, &hostWatch{})
	return watch.(*hostWatch)
}

func (s *Server) watchHost(ctx context.Context, link *hosts.Link, forced bool) error {
	away := link.Check(ctx) != nil
	watch, status := s.watches.of(link), link.Status()
	if err := s.tellOnce(ctx, &watch.toldAway, away && time.Since(status.AwaySince) > awayPatience,
		fmt.Sprintf("host %s serves no sales or changes: %v", link.Name, status.Err)); err != nil || away {
		return err
	}
	full := status.Full()
	if err := s.tellOnce(ctx, &watch.toldFull, len(full) > 0,
		fmt.Sprintf("host %s is nearly full: %s; add another host", link.Name, words.Joined(full, "and"))); err != nil {
		return err
	}
	if !forced && status.Started.Equal(watch.started) && time.Since(watch.compared) < compareEvery {
		return nil
	}
	if err := s.compare(ctx, link, watch); err != nil {
		return err
	}
	watch.compared, watch.started = time.Now(), status.Started
	return s.tellBuyers(ctx, link)
}

// tellOnce tells the staff when a condition begins to hold.
func (s *Server) tellOnce(ctx context.Context, told *bool, holds bool, text string) (err error) {
	if holds && !*told {
		s.Log.Warn(text)
		err = s.Store.Write(ctx, func(tx *store.Tx) error { return s.tellStaff(tx, outbox.HostWarning, text) })
	}
	*told = holds && err == nil
	return err
}

// compare holds the revisions of a host against the entitlements. What the host has lost, as with its restore from a
// backup, is delivered again. What only the host has stays there, and the staff are warned.
func (s *Server) compare(ctx context.Context, link *hosts.Link, watch *hostWatch) error {
	has, err := link.Revisions(ctx)
	if err != nil {
		return err
	}
	lost, ahead, err := s.differences(ctx, link, has)
	for i := 0; i < len(lost) && err == nil; i++ {
		err = s.editHosted(ctx, lost[i], link, func(tx *store.Tx, e *entitlement) error {
			s.lacksChange(tx, e)
			e.Hosting.Arrived, e.Hosting.Lost = has[e.License], true
			return nil
		})
	}
	if err != nil {
		return err
	}
	warning := aheadWarning(ahead)
	watch.ahead.Store(nil)
	if len(ahead) > 0 {
		watch.ahead.Store(&warning)
	}
	return s.tellOnce(ctx, &watch.toldAhead, len(ahead) > 0, "host "+link.Name+": "+warning)
}

// differences are the entitlements of which a host has an older revision, and the licenses of which it has a newer one.
func (s *Server) differences(
	ctx context.Context, link *hosts.Link, has map[string]uint32,
) (lost []int64, ahead []string, err error) {
	unknown := maps.Clone(has)
	err = s.Store.Read(ctx, func(tx *store.Tx) error {
		query := "SELECT id, license, coalesce(doc ->> '$.hosting.arrived', 0), coalesce(doc ->> '$.hosting.signed', 0) " +
			"FROM entitlements WHERE host = ?"
		return tx.Each(query, []any{link.Name}, func(scan func(...any) error) error {
			var id int64
			var name string
			var arrived, signed uint32
			err := scan(&id, &name, &arrived, &signed)
			if has[name] < arrived {
				lost = append(lost, id)
			}
			if has[name] <= signed {
				delete(unknown, name)
			}
			return err
		})
	})
	return lost, slices.Sorted(maps.Keys(unknown)), err
}

// aheadNamed is how many licenses a warning names.
const aheadNamed = 20

func aheadWarning(licenses []string) string {
	named := strings.Join(licenses[:min(len(licenses), aheadNamed)], ", ")
	if more := len(licenses) - aheadNamed; more > 0 {
		named += fmt.Sprintf(" and %d more", more)
	}
	return "it has sales or changes that this activation server lacks, as after a restore: " + named +
		"; enter them again, with the license id and the customer number that the host shows"
}

// tellBuyers mails the buyers whose scans or pages are nearly or wholly used up.
func (s *Server) tellBuyers(ctx context.Context, link *hosts.Link) error {
	var low []hosts.Item
	err := link.EachItem(ctx, func(it hosts.Item) {
		way, _ := license.ParseChargeWay(it.ChargeWay) // an unknown one is not metered
		serves := it.State == "active" || it.State == "in grace"
		if way.Metered() && serves && float64(it.Usage.Charged) >= float64(it.Quota)*lowPercent/100 {
			low = append(low, it)
		}
	})
	for i := 0; i < len(low) && err == nil; i++ {
		err = s.Store.Write(ctx, func(tx *store.Tx) error { return s.quotaAlert(tx, link, low[i]) })
	}
	return err
}

// quotaAlert mails once for each threshold, quota and period.
func (s *Server) quotaAlert(tx *store.Tx, link *hosts.Link, it hosts.Item) error {
	row, found, err := entitlements.One(tx, "license = ? AND host = ? AND state = 'active'", it.LicenseID, link.Name)
	if err != nil || !found || !row.V.hosted() {
		return err
	}
	event, what := outbox.QuotaLow, fmt.Sprintf("has used %d %% of the quota of item %s", lowPercent, it.ItemID)
	if it.Usage.Charged >= it.Quota {
		event, what = outbox.QuotaUsedUp, "has used up the quota of item "+it.ItemID
	}
	h, alert := row.V.Hosting, fmt.Sprint(event, " ", it.Quota, " ", it.Usage.PeriodFrom.Unix())
	if h.Told[it.ItemID] == alert {
		return nil
	}
	if h.Told == nil {
		h.Told = map[string]string{}
	}
	h.Told[it.ItemID] = alert
	if err := entitlements.Put(tx, &row); err != nil {
		return err
	}
	return s.tell(tx, event, &row.V, what)
}
