package input_test

import (
	"testing"

	"muster/internal/input"
)

func TestDaysOfPrograms(t *testing.T) {
	for _, text := range []string{
		"2033-12-31 00:00:00", "2033-12-31T00:00:00", "2033-12-31 00:00:00.0000000", "2033-12-31 00:00:00+00",
		"2033-12-31 00:00:00 UTC", "12/31/2033 12:00:00 AM", "12/31/2033 12:00\u202fAM", "31.12.2033 0:00", "31-12-2033",
		"31-DEC-33", "31-dec-2033", "31DEC2033", "Dec 31, 2033", "Dec 31 2033 12:00AM", "31 December 2033", "20331231",
		"Saturday, December 31, 2033", "2033年12月31日", "2033.12.31", "31. 12. 2033",
	} {
		if got, err := input.DayOrMidnight(text); got != "2033-12-31" {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
	for _, text := range []string{
		"2033-12-31 10:00:00", "2033-12-31 00:00:00+01", "1/2/2033 0:00", "01-02-2033", "12/31/33", "27.12.31", "48944",
		"0000-00-00", "NULL", "Dec-33",
	} {
		if got, err := input.DayOrMidnight(text); err == nil {
			t.Errorf("%q is taken as %s", text, got)
		}
	}
}
