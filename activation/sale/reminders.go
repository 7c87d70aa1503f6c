package sale

import (
	"slices"

	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/chain"
	"muster/internal/words"
)

// warnDays are how many days before the end customers get a mail.
var warnDays = []int{1, 7, 30}

// SweepMax bounds a transaction, so that others can write between.
const SweepMax = 500

// Remind tells customers once for each of the warnDays.
func (o *Office) Remind(tx *store.Tx) (int, error) {
	now := o.Unix()
	condition := "state = 'active' AND " + NotRecurring + " AND expires > ? AND expires <= ? AND coalesce(doc ->> '$.warned', 999) > (CASE WHEN expires <= ? THEN 1 WHEN expires <= ? THEN 7 ELSE 30 END) ORDER BY expires LIMIT ?"
	rows, err := Records.All(tx, condition, now, now+30*day, now+day, now+7*day, SweepMax)
	for i := range rows {
		if err != nil {
			break
		}
		e := &rows[i].V
		e.Warned = warnedAt(e.Expires, now)
		if err = Records.Put(tx, &rows[i]); err == nil {
			err = o.Tell(tx, outbox.Expiring, e, "has its last day on "+LastDay(e.Expires))
		}
	}
	return len(rows), err
}

// warnedAt is which of the warnDays is reached, 0 for none.
func warnedAt(expires, now int64) int {
	left := (expires - now + day - 1) / day
	if i := slices.IndexFunc(warnDays, func(days int) bool { return left <= int64(days) }); i >= 0 {
		return warnDays[i]
	}
	return 0
}

// firstWarned is how a license begins after its sale or renewal. Reminders in the first third of its time count as
// sent, so a monthly license gets none on its second day.
func firstWarned(expires, now int64) int { return warnedAt(expires, now+(expires-now)/3) }

// EndExpired ends entitlements of which no item is served any more.
func (o *Office) EndExpired(tx *store.Tx) (int, error) {
	now := o.Unix()
	rows, err := Records.All(tx, "state IN ('active', 'suspended') AND expires <= ? AND doc ->> '$.graceEnd' <= ? ORDER BY expires LIMIT ?", now, now, SweepMax)
	for i := range rows {
		if err != nil {
			break
		}
		e := &rows[i].V
		was := e.State
		e.State = Ended
		if err = Records.Put(tx, &rows[i]); err != nil {
			break
		}
		entry := chain.Entry{Time: words.UnixTime(now), Who: "server", What: "entitlement.change", Target: e.License}
		if err = store.Audit.Record(tx, entry, map[string]State{"state": was}, map[string]State{"state": Ended}); err == nil {
			err = o.Tell(tx, outbox.Changed, e, "has ended")
		}
	}
	return len(rows), err
}
