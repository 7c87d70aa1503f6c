package issue

import (
	"slices"
	"testing"

	"muster/license"
)

// Templates store these names, so each row holds for good. [FILE-6]
func TestDefaults(t *testing.T) {
	seats := fields("ItemId", "a", "Product", "p", "ChargeWay", "device-yearly", "Quota", "30",
		"Start", "2026-01-01", "Expiry", "2026-12-31")
	for _, c := range []struct {
		defaults    Defaults
		given, want []license.Field
	}{
		{Defaults{}, nil, nil},
		{Usual(), nil, fields("FreeCap", "3", "Machine", "bound", "Tolerance", "0", "Modules", "none")},
		{Defaults{"free-cap", "trial-without-grace"}, fields("UpdatesUntil", "2026-06-30"),
			fields("UpdatesUntil", "2026-06-30", "FreeCap", "3")}, // as 1.3.0 stored it
		{Defaults{"no-tolerance"}, nil, fields("Tolerance", "0")},
		{Defaults{"no-tolerance"}, fields("Tolerance", "5"), fields("Tolerance", "5")},
		{Defaults{"named-modules"}, nil, fields("Modules", "none")},
		{Defaults{"named-modules"}, fields("Modules", "all"), nil},
		{Defaults{"undated-refused"}, nil, nil},
		{Defaults{"free-cap"}, fields("OfflineFor", "3d"), fields("OfflineFor", "3d", "FreeCap", "3")},
		{Defaults{"free-cap"}, fields("FreeCap", "9"), fields("FreeCap", "9")},
		{Defaults{"free-cap-unless-offline-for"}, nil, fields("FreeCap", "3")},
		{Defaults{"free-cap-unless-offline-for"}, fields("OfflineFor", "3d"), nil},
		{Defaults{"machine-bound"}, nil, fields("Machine", "bound")},
		{Defaults{"machine-bound"}, fields("Machine", "any"), fields("Machine", "any")},
		{Defaults{"machine-bound"}, fields("Deployment", "browser"), fields("Deployment", "browser")},
	} {
		items, err := c.defaults.Apply([][]license.Field{slices.Concat(seats, c.given)}, nil)
		if got := items[0][len(seats):]; err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%v give %v for an item with %v, want %v", c.defaults, got, c.given, c.want)
		}
	}
}
