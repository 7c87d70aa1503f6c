package itemwords

import "testing"

func TestDates(t *testing.T) {
	for text, want := range map[string]string{
		"2027-12-25":                          "25 Dec 2027",
		"its last day was 2027-12-25 UTC; go": "its last day was 25 Dec 2027; go",
		"2027-01-25, until 19:25:45 UTC":      "25 Jan 2027, 19:25 UTC",
		"2027-01-25T19:25:45Z":                "25 Jan 2027, 19:25 UTC",
		"9999-12-31T23:59:59Z":                "no end date",
		"order 2027-13-45 or 12027-12-25":     "order 2027-13-45 or 12027-12-25",
	} {
		if got := Dates(text); got != want {
			t.Errorf("Dates(%q) = %q, want %q", text, got, want)
		}
	}
}
