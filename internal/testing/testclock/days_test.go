package testclock

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAvoidMidnight(t *testing.T) {
	for left, want := range map[time.Duration]string{time.Minute: "00:00:00", time.Hour: "23:00:00"} {
		synctest.Test(t, func(t *testing.T) { // its clock begins at midnight, UTC
			time.Sleep(24*time.Hour - left)
			AvoidMidnight()
			if got := time.Now().UTC().Format(time.TimeOnly); got != want {
				t.Errorf("%v before midnight, it returns at %s, want %s", left, got, want)
			}
		})
	}
}
