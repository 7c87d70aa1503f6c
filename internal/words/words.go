// Package words writes numbers, dates and lengths of time for people.
package words

import (
	"fmt"
	"strings"

	"muster/internal/calendar"
)

// Number formats n with commas between its thousands.
func Number(n any) string {
	digits, negative := strings.CutPrefix(fmt.Sprint(n), "-")
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	if negative {
		return "-" + digits
	}
	return digits
}

// Length is a time that passes, in its largest unit or two; "" for none.
func Length(seconds int64) string {
	units := []struct {
		seconds   int64
		one, more string
	}{{calendar.DaySeconds, "day", "days"}, {3600, "hour", "hours"}, {60, "minute", "minutes"}, {1, "second", "seconds"}}
	for i, u := range units {
		n := seconds / u.seconds
		if n == 0 {
			continue
		}
		text := Plural(n, u.one, u.more)
		if rest := seconds % u.seconds; n < 3 && i < 2 && rest >= units[i+1].seconds {
			text += " " + Plural(rest/units[i+1].seconds, units[i+1].one, units[i+1].more)
		}
		return text
	}
	return ""
}

// Plural is a number with its word: "1 device", "2 devices".
func Plural(n any, one, more string) string {
	if fmt.Sprint(n) == "1" {
		return "1 " + one
	}
	return Number(n) + " " + more
}

// Joined is a list as a sentence has it: "a, b or c".
func Joined(list []string, conjunction string) string {
	last := len(list) - 1
	if last < 1 {
		return strings.Join(list, "")
	}
	return strings.Join(list[:last], ", ") + " " + conjunction + " " + list[last]
}
