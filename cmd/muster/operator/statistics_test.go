package operator

import (
	"fmt"
	"testing"
	"time"

	"muster/admin"
)

func TestDevicesAreNotSummedOverDays(t *testing.T) {
	for accumulated, values := range map[bool][]uint64{false: {20, 24, 22}, true: {20, 44, 66}} {
		lines := []admin.DataLine{{Values: values, Total: 66}}
		row := summaryRow(&admin.Statistics{Measure: "devices", Accumulated: accumulated, Series: lines})
		if got := fmt.Sprint(row); got != "[peak 24]" {
			t.Errorf("%v ends with %s, want the peak of 24", values, got)
		}
	}
}

func TestConcurrencyEndsWithItsPeak(t *testing.T) {
	lines := []admin.DataLine{{Values: []uint64{20, 24, 22}, Total: 24}} // the API never accumulates peaks
	for _, accumulated := range []bool{false, true} {
		row := summaryRow(&admin.Statistics{Measure: "concurrency", Accumulated: accumulated, Series: lines})
		if got := fmt.Sprint(row); got != "[peak 24]" {
			t.Errorf("accumulated %v: ends with %s, want the peak of 24", accumulated, got)
		}
	}
}

func TestLastUse(t *testing.T) {
	day := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	for want, at := range map[string]time.Time{
		"-": {}, "2026-11-23": day, "2026-11-23 09:00 UTC": day.Add(9 * time.Hour),
	} {
		if got := lastUse(at); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
