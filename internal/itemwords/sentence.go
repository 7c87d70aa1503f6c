package itemwords

import (
	"regexp"
	"strings"
	"time"

	"muster/internal/words"
	"muster/license"
)

// Allows says what an item allows, given the name of what was sold: "PhotoFix with RAW for 1 device".
func Allows(name string, it *license.Item) string {
	name += costOf(it, license.NoModule)
	separator := " with "
	for _, module := range it.NamedModules() {
		name += separator + module + costOf(it, module)
		separator = ", "
	}
	if it.ChargeWay == license.Domain && len(it.Domains) > 0 {
		return name + " for any use under " + strings.Join(it.Domains, ", ")
	}
	return name + " for " + Quantity(it)
}

// costOf is " (8 tokens)" for a module of a token pool, and "" for any other.
func costOf(it *license.Item, module string) string {
	for _, cost := range it.Tokens {
		if cost.Module == module {
			return " (" + UnitOf(it).Count(cost.Tokens) + ")"
		}
	}
	return ""
}

// Sold is the whole sentence about an item, without a period: "PhotoFix for 1 device, no end date".
func Sold(name string, it *license.Item) string {
	if it.Revoked {
		return Allows(name, it) + ", revoked"
	}
	text := Allows(name, it) + ", " + Lasts(it.Expiry)
	if it.UpdatesUntil != 0 {
		text += ", with updates up to " + LastDay(it.UpdatesUntil)
	}
	return text
}

// UnknownMachine warns whoever issues a device license for a code without a machine's mark. It has no period.
const UnknownMachine = "this code does not identify a machine, " +
	"so a copy of the application's files could use the license too"

// KeepsWorking names a grace, given its end in Unix seconds: "keeps working until 1 Jan 2028".
func KeepsWorking(end int64) string { return "keeps working " + Lasts(end) }

// writtenDate matches a day or a moment of a license text, and the results of [license.FirstDay] and
// [license.LastDay]. Its groups are what stands before it, the day and the minute. A date within an id or a value
// is no match.
var writtenDate = regexp.MustCompile(`(^|[ (])(\d{4}-\d\d-\d\d)(?:(?:T|, from |, until )(\d\d:\d\d):\d\dZ?)?(?: UTC)?\b`)

// Dates rewrites the dates in a text that was made for programs or terminals: "2027-12-25 UTC" becomes "25 Dec 2027",
// and "9999-12-31" becomes [NoEnd].
func Dates(text string) string {
	return writtenDate.ReplaceAllStringFunc(text, func(date string) string {
		parts := writtenDate.FindStringSubmatch(date)
		before := parts[1]
		day, err := time.Parse(time.DateOnly, parts[2])
		switch {
		case err != nil:
			return date
		case Endless(day.Unix()):
			return before + NoEnd
		case parts[3] != "":
			return before + words.Day(day) + ", " + parts[3] + " UTC"
		}
		return before + words.Day(day)
	})
}
