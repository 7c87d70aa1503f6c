package testclock

import "time"

// Tests that run on the real clock use these for a license that has an end, but outlasts the test.
var (
	// FarYear is twenty years ahead, such as "2046".
	FarYear = time.Now().AddDate(20, 0, 0).Format("2006")
	// FarDay is the last day of FarYear.
	FarDay = FarYear + "-12-31"
)

// AvoidMidnight waits for the next day in UTC if the present one has less than two minutes left. It is for tests that
// count something on the real clock, and then read the figures of today.
func AvoidMidnight() {
	const day = 24 * time.Hour
	left := time.Until(time.Now().Truncate(day).Add(day))
	if left < 2*time.Minute {
		time.Sleep(left)
	}
}
