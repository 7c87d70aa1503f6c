package itemwords

import (
	"fmt"
	"time"

	"muster/internal/words"
	"muster/license"
)

// Title is what people call an item: its description, or else its product with its id, LicenseId/ItemId.
func Title(description, product, id string) string {
	switch {
	case description != "":
		return description
	case product == "": // its license file can't be read
		return id
	}
	return product + " (" + id + ")"
}

// Titles counts the descriptions of a server's items, to tell those with the same one apart.
type Titles map[string]int

// Of is [Title], with the id if several items have the description.
func (t Titles) Of(description, product, id string) string {
	if description != "" && t[description] > 1 {
		return description + " (" + id + ")"
	}
	return Title(description, product, id)
}

// Unit is what a quota counts.
type Unit struct{ One, Many string }

// Count is a number with the unit: "1 device", "2 devices".
func (u Unit) Count(n any) string { return words.Plural(n, u.One, u.Many) }

// UnitOf is what the quota of an item counts.
func UnitOf(it *license.Item) Unit {
	switch {
	case it.IsTokenPool():
		return Unit{"token", "tokens"}
	case it.MachinesPerUser > 0:
		return Unit{"user", "users"}
	case it.ChargeWay == license.Scan:
		return Unit{"scan", "scans"}
	case it.ChargeWay == license.Page:
		return Unit{"page", "pages"}
	case it.ChargeWay == license.Server:
		return Unit{"server", "servers"}
	case it.ChargeWay == license.ConcurrentInstance:
		return Unit{"instance", "instances"}
	}
	return Unit{"device", "devices"}
}

// Quantity is the quota of an item: "25 devices", "3 devices at a time", "500 scans a month", "5 users, each on up to
// 3 machines". It leaves out the time after which an unused seat is free, which would read like the license's end.
func Quantity(it *license.Item) string {
	if it.ChargeWay == license.Domain {
		return "unlimited use"
	}
	text := UnitOf(it).Count(it.Quota)
	switch {
	case it.ChargeWay.BySlot():
		text += " at a time"
	case it.ChargeWay == license.DeviceDaily:
		text += " a day"
	case it.Every.String() != "":
		text += " a " + it.Every.String()
	}
	if it.MachinesPerUser > 0 {
		text += ", each on up to " + words.Plural(it.MachinesPerUser, "machine", "machines")
	}
	return text
}

// Most is the most that can be in use under an item, with its tolerance or its overuse budget [FILE-7]: "at most 6
// devices, including a tolerance of 10 %".
func Most(it *license.Item) string {
	if it.ChargeWay == license.Domain {
		return "unlimited use under its domains"
	}
	if unit := UnitOf(it); HasBudget(it) {
		return fmt.Sprintf("any number of %s at a time, until %s %s-slots above the quota of %s are spent",
			unit.Many, words.Number(it.OveruseSlots()), unit.One, words.Number(it.Quota))
	}
	limit := *it
	limit.Quota = it.Limit()
	text := "at most " + Quantity(&limit)
	if limit.Quota > it.Quota {
		text += fmt.Sprintf(", including a tolerance of %d %%", it.TolerancePercent())
	}
	if it.ChargeWay.Metered() && it.Credit == 0 {
		text += ", plus uses under grants that are still valid then"
	}
	return text
}

// Counts tells the charge ways apart, for a person who chooses one: "devices used within 30 days".
func Counts(way license.ChargeWay) string {
	unit := UnitOf(&license.Item{ChargeWay: way}).Many
	switch {
	case way == license.Domain:
		return "any use under a domain"
	case way.BySlot():
		return unit + " at a time"
	case way.Period() > 0:
		return unit + " used within " + words.Length(int64(way.Period()/time.Second))
	}
	return unit
}

// NoEnd is the text for the last day of a perpetual item.
const NoEnd = "no end date"

// Endless reports whether a time, in Unix seconds, stands for "never".
func Endless(end int64) bool { return time.Unix(end, 0).UTC().Year() >= 9999 }

// LastDay is the last day before an end in Unix seconds: "25 Dec 2027", or [NoEnd]. Days are those of UTC. An end
// within a day has its time: "25 Dec 2027, 19:25 UTC".
func LastDay(end int64) string {
	t := time.Unix(end, 0).UTC()
	switch {
	case Endless(end):
		return NoEnd
	case isMidnight(t):
		return words.Day(t.Add(-time.Second))
	}
	return words.Minute(t) + " UTC"
}

// FirstDay is the day of a start in Unix seconds. A start within a day has its time, as in [LastDay].
func FirstDay(start int64) string {
	t := time.Unix(start, 0).UTC()
	if isMidnight(t) {
		return words.Day(t)
	}
	return words.Minute(t) + " UTC"
}

func isMidnight(t time.Time) bool { return t.Equal(t.Truncate(24 * time.Hour)) }

// Lasts is "until 25 Dec 2027" for an end in Unix seconds, or [NoEnd].
func Lasts(end int64) string {
	if Endless(end) {
		return NoEnd
	}
	return "until " + LastDay(end)
}
