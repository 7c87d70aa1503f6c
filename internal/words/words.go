// Package words writes numbers, dates and lengths of time for people.
package words

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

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

// Length formats a duration in its largest unit, such as "5 days"; "" for 0. Below three days or three hours, it adds
// the next smaller unit: "2 days 4 hours".
func Length(seconds int64) string {
	units := []struct {
		seconds          int64
		singular, plural string
	}{{calendar.DaySeconds, "day", "days"}, {3600, "hour", "hours"}, {60, "minute", "minutes"}, {1, "second", "seconds"}}
	for i, u := range units {
		n := seconds / u.seconds
		if n == 0 {
			continue
		}
		text := Plural(n, u.singular, u.plural)
		if rest := seconds % u.seconds; n < 3 && i < 2 && rest >= units[i+1].seconds {
			text += " " + Plural(rest/units[i+1].seconds, units[i+1].singular, units[i+1].plural)
		}
		return text
	}
	return ""
}

// Idle words the idle time of a floating seat: "idle for 9 minutes". It is "" below three minutes, because a busy
// application reports only so often.
func Idle(seconds int64) string {
	if seconds < 3*60 {
		return ""
	}
	return "idle for " + Length(seconds)
}

// Plural is a number with its word: "1 device", "2 devices".
func Plural(n any, singular, plural string) string {
	if fmt.Sprint(n) == "1" {
		return "1 " + singular
	}
	return Number(n) + " " + plural
}

// Joined formats a list for a sentence: "a, b or c".
func Joined(list []string, conjunction string) string {
	last := len(list) - 1
	if last < 1 {
		return strings.Join(list, "")
	}
	return strings.Join(list[:last], ", ") + " " + conjunction + " " + list[last]
}

// Capital begins a text with a capital letter, unless it begins with a URL.
func Capital(text string) string {
	first, _, _ := strings.Cut(text, " ")
	if text == "" || strings.Contains(first, "://") {
		return text
	}
	letter, n := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(letter)) + text[n:]
}

// Sentence makes a sentence of a text that is written like an error.
func Sentence(text string) string {
	if text != "" && !strings.ContainsAny(text[len(text)-1:], ".:!?") {
		text += "."
	}
	return Capital(text)
}
