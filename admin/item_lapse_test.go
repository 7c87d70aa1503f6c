package admin

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"muster/internal/calendar"
	"muster/license"
)

var lapsedSample = regexp.MustCompile(`muster_item_lapsed\{cause="(\w+)",item="1001/a"\} 1|$`)

// lapse is the cause that the metrics give for item a, or "".
func (b *bed) lapse() string { return lapsedSample.FindStringSubmatch(b.metrics())[1] }

// Item a expires in 10 days, and has a grace of 7 days. Item b lasts longer. [OBS-1]
func TestLapsedItems(t *testing.T) {
	const day, expired, revoked = calendar.DaySeconds, "expired", "revoked"
	lasting := []string{"", expired, expired, expired}
	for name, c := range map[string]struct {
		edit func(a, b *license.Item)
		want []string // now, and in 12, 20 and 40 days
	}{
		"alone":            {func(_, b *license.Item) { b.Product = "Other" }, lasting},
		"no grace":         {func(a, b *license.Item) { a.Grace, b.Product = 0, "Other" }, lasting},
		"renewed":          {func(a, b *license.Item) { b.Start = a.Expiry }, []string{"", "", "", ""}},
		"smaller renewal":  {func(a, b *license.Item) { b.Start, b.Quota = a.Expiry, 1 }, []string{"", expired, "", ""}},
		"late renewal":     {func(a, b *license.Item) { b.Start = a.Expiry + 20*day }, []string{"", expired, expired, ""}},
		"other charge way": {func(_, b *license.Item) { b.ChargeWay = license.DeviceDaily }, []string{"", expired, "", ""}},
		"add-on without renewal": {
			func(a, b *license.Item) { a.Modules, b.Modules = []string{"FEA"}, []string{"Base"} },
			lasting,
		},
		"revoked": {
			func(a, b *license.Item) { a.Revoked, b.Product = true, "Other" },
			[]string{revoked, revoked, revoked, revoked},
		},
		"revoked and replaced": {func(a, _ *license.Item) { a.Revoked = true }, []string{"", "", "", ""}},
	} {
		b := newBed(t)
		b.withTwoItems(license.DeviceYearly, 10, func(first, second *license.Item) {
			first.Expiry = b.Time.Unix() + 10*day
			c.edit(first, second)
		})
		var got []string
		for _, days := range []int{0, 12, 8, 20} {
			b.Time = b.Time.AddDate(0, 0, days)
			got = append(got, b.lapse())
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOperatorEndsALapse(t *testing.T) { // [OBS-1]
	for _, change := range []string{`{"archived": true}`, `{"disabled": true}`, `{"items": ["1001/b"]}`} {
		b := newBed(t)
		path := "/api/v1/projects/" + b.withTwoItems(license.DeviceYearly, 10, nil)
		if change == `{"archived": true}` {
			path = "/api/v1/license-files/1001"
		}
		b.Time = b.Time.Add(5 * 365 * 24 * time.Hour)
		before := b.lapse()
		b.call(localToken, "PATCH", path, jsonBody("%s", change), ok, nil)
		if after := b.lapse(); before != "expired" || after != "" {
			t.Errorf("%s: the lapse was %q and is %q, want it ended", change, before, after)
		}
	}
}
