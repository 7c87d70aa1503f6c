package issue

import (
	"fmt"
	"time"

	"muster/license"
)

// Doubts are what a vendor hardly means: items that permit nothing, and terms without an effect. at is in unix seconds.
func Doubts(f *license.File, at int64) []string {
	return DoubtsOfNamed(f, at, func(int, string) bool { return false })
}

// DoubtsOfNamed is [Doubts] for a caller that knows which terms the vendor has named, by the item's index. A file does
// not show that for a term with its default value. It is for muster's own tools.
func DoubtsOfNamed(f *license.File, at int64, named func(item int, field string) bool) (doubts []string) {
	for i, it := range f.Items {
		if it.Revoked { // on purpose
			continue
		}
		ofItem := append(idleTerms(it, named(i, "OfflineFor")), permitsNothing(it, at), tooShort(it), givenAway(it, f),
			lacksBase(it, f))
		for _, doubt := range append(ofItem, tooCostly(it)...) {
			if doubt != "" {
				doubts = append(doubts, "item "+it.ID+" "+doubt)
			}
		}
		doubts = append(doubts, doubtsOfValues(it)...)
	}
	return doubts
}

func permitsNothing(it license.Item, at int64) string {
	switch {
	case it.Expiry <= at:
		return "has ended: its last day was " + license.LastDay(it.Expiry)
	case it.Quota == 0 && it.ChargeWay == license.Domain:
		return "is unlimited also with a quota of 0; to end it, revoke it"
	case it.Quota == 0:
		return "has a quota of 0, so nobody can use it"
	}
	return ""
}

// tooCostly names the modules that a token pool can never serve [MOD-3].
func tooCostly(it license.Item) (doubts []string) {
	for _, cost := range it.Tokens {
		if it.Quota > 0 && uint64(cost.Tokens) > it.Quota {
			doubts = append(doubts, fmt.Sprintf("has a quota of %d, so nobody can use %s, which costs %d tokens",
				it.Quota, license.ModulesInWords(cost.Module), cost.Tokens))
		}
	}
	return doubts
}

// idleTerms are the terms that a file may have, and that do nothing in this item [ACT-5].
func idleTerms(it license.Item, namesOffline bool) (doubts []string) {
	way, usual := it.ChargeWay, license.NewItem(it.ChargeWay)
	leased := way.Leased()
	grants := "its grants last at most " + license.FormatDuration(it.GrantSeconds())
	for _, term := range []struct {
		field  string
		idle   bool
		reason string
	}{
		{"OfflineFor", leased && (namesOffline || it.OfflineFor != usual.OfflineFor), grants + "; for longer, name Borrow"},
		{"OfflineFor", !leased && it.OfflineFor > it.GrantSeconds(), grants + "; for longer, choose another charge way"},
		{"Tolerance", it.Tolerance > 0 && way.BySlot(), "OveruseBudget allows use above its quota"},
		{"Tolerance", it.Tolerance > 0 && way == license.Domain, "it is unlimited"},
		{"Grace", it.Perpetual() && it.Grace != 0 && it.Grace != usual.Grace, "it never expires"},
		{"FromFirstUse", it.FromFirstUse, "every check-in and every report restarts the active time"},
	} {
		if term.idle {
			doubts = append(doubts, fmt.Sprintf("names %s, which has no effect: %s", term.field, term.reason))
		}
	}
	return doubts
}

// grantMin is the shortest grant that lasts through an outage of two minutes, whenever it begins [SEAT-4].
const grantMin = 5 * time.Minute

func tooShort(it license.Item) string {
	if it.GrantSeconds() >= int64(grantMin.Seconds()) {
		return ""
	}
	return fmt.Sprintf("has grants of %s, so a reboot of the server can stop applications; choose at least %s",
		license.FormatDuration(it.GrantSeconds()), license.FormatDuration(int64(grantMin.Seconds())))
}
