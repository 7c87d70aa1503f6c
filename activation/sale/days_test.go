package sale

import "testing"

func TestLaterEndLosesNoDayToAShortMonth(t *testing.T) {
	for _, c := range []struct {
		lastDay string
		months  int
		want    string
	}{
		{"2027-01-15", 1, "2027-02-15"},
		{"2027-01-31", 1, "2027-02-28"},
		{"2027-02-28", 1, "2027-03-31"},
		{"2027-02-28", 12, "2028-02-29"},
		{"9999-06-30", 12, "9999-12-31"},
	} {
		end, err := ParseDay("lastDay", c.lastDay, true)
		if got := LastDay(LaterEnd(end, c.months, 0)); err != nil || got != c.want {
			t.Errorf("%d months after %s: got %s, %v; want %s", c.months, c.lastDay, got, err, c.want)
		}
	}
}

func TestLicenseWithoutAnEndIsNotShortenedByDays(t *testing.T) {
	if got := LaterEnd(NoEnd, 0, -30); got != NoEnd {
		t.Errorf("got the last day %s, want no end", LastDay(got))
	}
}

func TestLengthIsMonthsOrDaysOfUpTo100Years(t *testing.T) {
	for _, c := range []struct {
		months, days int
		want         string
	}{
		{1200, 0, ""}, {1201, 0, "expected 0 to 1200"}, {-1, 0, "expected 0 to 1200"},
		{0, 36500, ""}, {0, 36501, "expected 0 to 36500"}, {0, -1, "expected 0 to 36500"},
		{1, 1, "give one of them"},
	} {
		wantRefusal(t, spaced(c.months, "months and", c.days, "days"), CheckLasting(c.months, c.days), c.want)
	}
}
