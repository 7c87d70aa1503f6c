package testclock

import "time"

// Tests that run on the real clock use these for a license that has an end, but outlasts the test.
var (
	// FarYear is twenty years ahead, such as "2046".
	FarYear = time.Now().AddDate(20, 0, 0).Format("2006")
	// FarDay is the last day of FarYear.
	FarDay = FarYear + "-12-31"
)
