package license

import (
	"fmt"
	"testing"
)

// [ALONE-2]
func TestItemsThatRefuseADeviceLicense(t *testing.T) {
	const machine = 0x1111_2222_3333_4444
	for _, c := range []struct {
		item, at string
		machine  uint64
		want     string
	}{
		{"scan", "2026-01-01", 0, ""},
		{"scan", "2025-12-31T23:59:59Z", 0, "it begins on 2026-01-01"},
		{"scan", "2027-01-07T23:59:59Z", 0, ""},
		{"scan", "2027-01-08", 0, "its last day was 2026-12-31"},
		{"scan; Revoked: true", "2026-06-01", 0, "it is revoked"},
		{"scan; Deployment: browser", "2026-06-01", 0, "for web pages"},
		{"scan; Networks: 10.0.0.0/8", "2026-06-01", 0, "for certain networks"},
		{"scan; Machine: bound", "2026-06-01", machine, ""},
		{"scan; Machine: bound", "2026-06-01", 0, "does not identify one"},
	} {
		err := itemWith(t, c.item).FitsDevice(DeviceCode{Machine: c.machine}, dayOf(t, c.at))
		wantError(t, c.item+" at "+c.at, err, c.want)
	}
}

// [ALONE-3]
func TestDeviceLicenseHasUsesOnlyWithinAMeteredQuota(t *testing.T) {
	for _, c := range []struct {
		item string
		uses uint64
		want string
	}{
		{"scan; Quota: 5", 5, ""},
		{"scan; Quota: 5", 6, "from 1 to 5"},
		{"page; Quota: 5", 0, "how many pages"},
		{"scan; Quota: 2000000000", CreditMax + 1, "from 1 to 1000000000"},
		{"device-yearly", 0, ""},
		{"device-yearly", 1, "has no uses"},
	} {
		wantError(t, fmt.Sprint(c.uses, " uses of ", c.item), itemWith(t, c.item).FitsDeviceUses(c.uses), c.want)
	}
}

// [PER-1]
func TestDeviceLicenseEndsWithTheGraceOrThePeriod(t *testing.T) {
	for _, c := range []struct{ item, issued, want string }{
		{"scan", "2026-03-10", "2027-01-07"},
		{"scan; Every: month", "2026-03-10", "2026-03-31"},
		{"scan; Every: month; Expiry: 2026-03-15", "2026-03-10", "2026-03-22"},
	} {
		if got := DayBefore(itemWith(t, c.item).DeviceEnd(dayOf(t, c.issued))); got != c.want {
			t.Errorf("%s: got the last day %s, want %s", c.item, got, c.want)
		}
	}
}
