package demo

import (
	"testing"
	"time"

	"muster/internal/testing/proof"
)

// The story has the same end whenever the demo starts.
func TestHistoryAtAnyTime(t *testing.T) {
	proof.Long(t)
	for name, now := range map[string]time.Time{
		"just after a session began":    time.Date(2027, 3, 1, 9, 2, 0, 0, time.Local),
		"at the first moment of a year": time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC),
		"at the end of a leap day":      time.Date(2028, 2, 29, 23, 59, 59, 0, time.UTC),
	} {
		t.Run(name, func(t *testing.T) {
			from, err := newFileSeller()
			if err != nil {
				t.Fatal(err)
			}
			c := newCompany(20, 100, "desktop", now)
			if _, err := makeHistory(t.Context(), t.TempDir(), c, from); err != nil {
				t.Fatal(err)
			}
			for _, d := range c.devices() {
				if served, want := d.told.Granted > 0, d.label != "print-room-pc-6"; served != want {
					t.Errorf("%s: served is %v, want %v", d.label, served, want)
				}
				if _, floats := d.habit.(*planner); !floats {
					continue
				}
				if holds := d.client.Grant().ActiveUntil > now.Unix(); holds != d.offline {
					t.Errorf("%s: holding a floating seat is %v; only the traveler should", d.label, holds)
				}
			}
		})
	}
}
