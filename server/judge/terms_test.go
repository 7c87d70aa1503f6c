package judge

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/client"
)

// terms are the lines of an item in its license file. Their methods are the judge's own reading of the manual.
type terms map[string]string

const day = 24 * time.Hour

var (
	metered    = []string{"scan", "page"}
	byDevice   = []string{"device-daily", "device-monthly", "device-quarterly", "device-yearly"}
	concurrent = []string{"concurrent-device", "concurrent-instance"}
	floating   = append([]string{"server"}, concurrent...)
	seats      = slices.Concat(byDevice, floating)
	machines   = slices.Concat(metered, seats)
	domain     = []string{"domain"}
	allWays    = slices.Concat(machines, domain)

	activeDays = map[string]time.Duration{byDevice[0]: 1, byDevice[1]: 30, byDevice[2]: 90, byDevice[3]: 365}
)

// generator draws a term for some charge ways.
type generator struct {
	name    string
	ways    []string
	percent int // of the items that have it
	values  string
}

var generators = []generator{
	{"Product", allWays, 100, "CAD CAD CAD CAD CAD CAD CAD Base"},
	{"Quota", metered, 100, "10 20 30"},
	{"Quota", seats, 100, "1 1 2 2 3 4"},
	{"Quota", domain, 100, "0 1 1"},
	{"Quota", []string{"concurrent-instance"}, 50, "3 5 8"},
	{"Start", allWays, 100, "2026-04-10 2026-04-10 2026-04-01 2027-01-01 2027-03-10 2027-03-22"},
	{"Expiry", allWays, 100, "2027-03-22 2027-03-31 2027-04-09 2027-05-15 2028-03-09 2028-03-09"},
	{"Description", allWays, 10, "Studio"},
	{"Versions", allWays, 15, "3 3,4 4"},
	{"Edition", allWays, 10, "pro pro lite"},
	{"Deployment", allWays, 10, "server"},
	{"Modules", allWays, 15, "core core,ocr"},
	{"Modules", seats, 25, "none none none,core ocr core"},
	{"Tokens", []string{"concurrent-instance"}, 50, "none=1,core=1,ocr=2 none=1,core=2,ocr=3 core=1,ocr=1 none=1,core=2"},
	{"Grace", allWays, 30, "0s 2d 40d"},
	{"OfflineFor", slices.Concat(metered, byDevice, domain), 30, "1d 14d 45d"},
	{"Tolerance", machines, 30, "0 50"},
	{"FromFirstUse", byDevice, 20, "true"},
	{"DependsOn", allWays, 10, "a"},
	{"DependsOn", seats, 25, "a"},
	{"Networks", allWays, 10, "10.0.0.0/8 10.0.0.0/30"},
	{"Domains", domain, 100, "shop.example.com shop.example.com example.org"},
	{"ExtraSuffixes", domain, 80, "example.com"},
	{"FreeCap", byDevice, 30, "0 1 5"},
	{"FreeCap", floating, 0, "0 1"}, // only with Borrow, so only by a revision
	{"OveruseBudget", concurrent, 80, "0 0 0 2"},
	{"SlotCeiling", metered, 15, "4"},
	{"Credit", metered, 60, "5 10"},
	{"ActiveTime", []string{"server"}, 30, "5m 2h"},
	{"Machine", machines, 20, "bound"},
	{"MachinesPerUser", append([]string{concurrent[0]}, byDevice...), 40, "1 2"},
	{"Values", allWays, 30, "MaxCores=16 MaxCores=64"},
	{"UpdatesUntil", allWays, 15, "2026-12-31 2027-01-31 2027-12-31"},
	{"Undated", allWays, 50, "refused"},
	{"Borrow", floating, 70, "3d 14d 14d"},
	{"Every", metered, 65, "month month year"},
	{"Revoked", allWays, 3, "true"},
}

func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

func (g generator) draw(r *rand.Rand) string { return g.name + "=" + pick(r, strings.Fields(g.values)) }

// fits keeps item a from depending on itself.
func (g generator) fits(id, way string) bool { return slices.Contains(g.ways, way) && g.values != id }

// set applies words such as Quota=3. A pool has no other modules than those with a cost, and no overuse.
func (t terms) set(words []string) terms {
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		t[name] = value
		if value == "" {
			delete(t, name)
		}
	}
	if t["Tokens"] != "" {
		delete(t, "Modules")
		t["OveruseBudget"] = "0"
	}
	return t
}

func number(text string) int { return must(strconv.Atoi(cmp.Or(text, "0"))) }

func duration(text string) time.Duration {
	if days, ok := strings.CutSuffix(text, "d"); ok {
		return time.Duration(number(days)) * day
	}
	return must(time.ParseDuration(cmp.Or(text, "0s")))
}

func (t terms) is(ways []string) bool { return slices.Contains(ways, t["ChargeWay"]) }
func (t terms) quota() int            { return number(t["Quota"]) }
func (t terms) start() time.Time      { return must(time.Parse(time.DateOnly, t["Start"])) }
func (t terms) expiry() time.Time     { return must(time.Parse(time.DateOnly, t["Expiry"])).Add(day) }
func (t terms) end() time.Time        { return t.expiry().Add(duration(cmp.Or(t["Grace"], "7d"))) }

func (t terms) inForce() bool {
	return t["Revoked"] == "" && !time.Now().Before(t.start()) && time.Now().Before(t.end())
}

// limit is the quota with its tolerance. Concurrent items have a budget of overuse instead.
func (t terms) limit() int {
	percent := 0
	switch {
	case t.is(concurrent):
	case t["Tolerance"] != "":
		percent = number(t["Tolerance"])
	case t.is(byDevice):
		percent = 10
	case t.is(metered) && t["Credit"] == "":
		percent = 5
	}
	return t.quota() + (t.quota()*percent+50)/100
}

// turns are the moments at which the quota starts again [PER-1], [PER-2].
func (t terms) turns() (list []time.Time) {
	months, rest := map[string]int{"month": 1, "year": 12}[t["Every"]], 0
	if months == 12 {
		rest = 1
	}
	expiry := t.expiry()
	at := t.start().AddDate(0, months, 1-t.start().Day())
	for ; months > 0 && at.Before(expiry) && !at.AddDate(0, rest, 0).After(expiry); at = at.AddDate(0, months, 0) {
		list = append(list, at)
	}
	return list
}

// period is the present one, and its number from 1. The first has no beginning, and the last no end.
func (t terms) period() (from, to time.Time, n int) {
	for _, turn := range t.turns() {
		if turn.After(time.Now()) {
			return from, turn, n + 1
		}
		from, n = turn, n+1
	}
	return from, time.Time{}, n + 1
}

// permits compares the terms with a program's use.
func (t terms) permits(use client.Use) bool {
	has := func(name, value string) bool {
		return t[name] == "" || slices.Contains(strings.Split(t[name], ","), value)
	}
	return t.inForce() && has("Product", use.Product) && has("Versions", strconv.Itoa(int(use.Version))) &&
		has("Edition", use.Edition) && t.hasModule(use) && has("Domains", use.Validation) &&
		(t["UpdatesUntil"] == "" || use.Released <= t["UpdatesUntil"] && (use.Released != "" || t["Undated"] == ""))
}
