package ledger

import (
	"encoding/base64"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"muster/internal/calendar"
	"muster/internal/words"
	"muster/license"
)

// Statement is what a server says of its use [LEDG-2].
type Statement struct {
	Server license.ServerIdentity
	Made   int64 // unix seconds; the minute that it closed is the last one of the tree

	// Of that minute.
	Position uint64
	Chain    Hash
	Clock    ClockSteps
	Rewinds  []Rewind

	// Head of the tree.
	Minutes int64
	Root    Hash
	Proof   []Hash // that the tree's last minute is this one

	Earlier  []Earlier
	Restores []Restore
	Copies   []Copy
	Items    []Item
	NotKnown Gaps // days for which the numbers of all items are missing or not reliable

	Text []byte // as it was signed, in normal form; [Parse] sets it
}

// Earlier is a statement that the server made before.
type Earlier struct {
	Made    int64  `json:"made"`    // unix seconds
	Minutes int64  `json:"minutes"` // of the tree then
	Proof   []Hash `json:"-"`       // that the tree goes on from that one
}

// Restore is how an operator put the server back: to a backup, or to what one node of a cluster had.
type Restore struct {
	Time   int64  `json:"time"`   // unix seconds
	Backup int64  `json:"backup"` // of which time the state was, unix seconds; 0: there was none, and all counts were lost
	Reason string `json:"reason,omitempty"`
}

// Copy is another copy of the server's data that served devices at the same time as this one.
type Copy struct {
	Start  uint32 `json:"start"`  // by which it is known
	Found  int64  `json:"found"`  // when the first device reported it, unix seconds
	Served int64  `json:"served"` // when it served a device last, as far as is known
}

// Item is a license item. Of one that is another vendor's, there is nothing but Hidden.
type Item struct {
	Hidden Hash // of its totals
	ItemTotals
	Name      string // "LicenseId/ItemId"
	ChargeWay license.ChargeWay
	Quota     uint64
	// Every says how often the quota starts again, and Period when it last did, in unix seconds [PER-1].
	Every  license.Every
	Period int64
	// PeriodEnd is the end of that period [PER-2]. PeriodUsed is its use, also on days that the statement lacks.
	// Servers up to 0.3.0 state neither.
	PeriodEnd  int64
	PeriodUsed uint64
	Uses       []Use
	// The days of the totals NotReported and Withdrawn, as far as the server knows them.
	NotReportedDays, WithdrawnDays []DayCount
}

// DayCount is the part of a total that belongs to one day.
type DayCount struct {
	Day   int64 // counted from 1970-01-01
	Count uint64
}

// daysOf returns the days of a total, by its name in the text; nil if it has none.
func (i *Item) daysOf(total string) *[]DayCount {
	switch total {
	case "NotReported":
		return &i.NotReportedDays
	case "Withdrawn":
		return &i.WithdrawnDays
	}
	return nil
}

// Use is what was used of an item through a project, of one module.
type Use struct {
	Project string // id; "-" for all, of a peak
	Module  string // "" for none in particular
	// Peak says that the days have the most seats in use at a time, and not scans or pages. With a module, they are
	// its tokens of a token pool.
	Peak  bool
	Total uint64 // scans or pages since the beginning; of a peak, the highest of the days
	First int64  // day of Days[0], counted from 1970-01-01
	Days  []uint64
}

// DaysMax is how many days a statement goes back at most; the totals cover all history.
const DaysMax = 400

// last is the minute that the statement closed.
func (s *Statement) last() *Minute {
	m := &Minute{Time: s.Made, Position: s.Position, Chain: s.Chain, Clock: s.Clock, Rewinds: s.Rewinds}
	for i := range s.Items {
		m.Items = append(m.Items, s.Items[i].hash())
	}
	return m
}

func (i *Item) hash() Hash {
	if i.Hidden != (Hash{}) {
		return i.Hidden
	}
	return i.ItemTotals.Hash()
}

// Own are the items of the vendor whom the statement is for.
func (s *Statement) Own() iter.Seq[*Item] {
	return func(yield func(*Item) bool) {
		for i := range s.Items {
			if s.Items[i].Hidden == (Hash{}) && !yield(&s.Items[i]) {
				return
			}
		}
	}
}

// date is a unix second for people.
func date(unix int64) string { return time.Unix(unix, 0).UTC().Format("2006-01-02 15:04 UTC") }

// View is a statement as programs and pages show it.
type View struct {
	Server   string     `json:"server"`   // the UUID of the server that made the statement
	Made     time.Time  `json:"made"`     // when the server made the statement
	Minutes  int64      `json:"minutes"`  // the number of minutes in which something was used
	Findings []Finding  `json:"findings"` // what the checks of the statement have found
	Items    []ItemView `json:"items"`    // the use of each item
	// NotKnown are days whose numbers are missing or not reliable: a 0 does not mean that nothing was used.
	NotKnown []GapView `json:"notKnown,omitempty"`
}

// ItemView is an item of a statement.
type ItemView struct {
	Name      string    `json:"name"`              // the item, as LicenseId/ItemId
	ChargeWay string    `json:"chargeWay"`         // what the quota counts
	Quota     uint64    `json:"quota"`             // the licensed number of uses or seats
	Every     string    `json:"every,omitempty"`   // how often the quota starts again: month or year; missing: never
	Used      uint64    `json:"used"`              // the scans, pages or seats that count against the quota
	Totals    Totals    `json:"totals"`            // the item's sums over all time
	Uses      []UseView `json:"uses"`              // the use by project and module
	Partial   bool      `json:"partial,omitempty"` // the field used may be too low, because some days are not known
}

// Tokens are the most that each module of a token pool held at a time; nil for other items [MOD-3].
func (i ItemView) Tokens() (most map[string]uint64) {
	for _, u := range i.Uses {
		if u.Peak && u.Module != "" {
			if most == nil {
				most = map[string]uint64{}
			}
			most[u.Module] = u.Total
		}
	}
	return most
}

// UsedText is Used in words: "120", "at least 120" or "not known".
func (i ItemView) UsedText() string {
	switch {
	case !i.Partial:
		return fmt.Sprint(i.Used)
	case i.Used == 0:
		return "not known"
	}
	return fmt.Sprint("at least ", i.Used)
}

// Partial says whether the use of an item since a unix second is taken from days of which some are not known. The use
// of a quota for the item's whole life never is.
func (s *Statement) Partial(i *Item, since int64) bool {
	return (i.Every != 0 || !i.ChargeWay.Metered()) && s.NotKnown.Overlap(since, s.Made+1)
}

// Licensed is the quota in words: "500", or "500 a month".
func (i ItemView) Licensed() string {
	if i.Every == "" {
		return fmt.Sprint(i.Quota)
	}
	return fmt.Sprint(i.Quota, " a ", i.Every)
}

// UseView is what was used through a project.
type UseView struct {
	Project string    `json:"project"`          // the project's id; "-" for all projects
	Module  string    `json:"module,omitempty"` // the module that was used; missing for none in particular
	Peak    bool      `json:"peak"`             // the numbers are seats, or a module's tokens, in use at a time, not scans or pages
	Total   uint64    `json:"total"`            // the sum since the beginning; for a peak, the highest day
	From    time.Time `json:"from"`             // the beginning of the first day
	Days    []uint64  `json:"days"`             // one number for each day, at most 400
}

// View shows a statement, held against the last one; nil: there is none.
func (s *Statement) View(last *Statement) *View {
	since := int64(0)
	v := &View{Server: s.Server.UUID().String(), Made: time.Unix(s.Made, 0).UTC(), Minutes: s.Minutes, Findings: []Finding{}, Items: []ItemView{}}
	v.NotKnown = s.NotKnown.views()
	if last != nil {
		v.Findings, since = s.Since(last), last.Made
	}
	v.Findings = append(append(v.Findings, s.restoresSince(since)...), s.Notes()...)
	for i := range s.Own() {
		item := ItemView{Name: i.Name, ChargeWay: i.ChargeWay.String(), Quota: i.Quota, Every: i.Every.String(), Used: i.Used(), Totals: i.Totals, Uses: []UseView{}}
		item.Partial = s.Partial(i, i.Period)
		for _, u := range i.Uses {
			first := time.Unix(u.First*calendar.DaySeconds, 0).UTC()
			item.Uses = append(item.Uses, UseView{u.Project, u.Module, u.Peak, u.Total, first, u.Days})
		}
		v.Items = append(v.Items, item)
	}
	return v
}

// Wrong says whether a finding needs an explanation.
func (v *View) Wrong() bool {
	return slices.ContainsFunc(v.Findings, func(f Finding) bool { return f.Wrong })
}

// Withheld holds a statement against receipts that devices have of their reports [LEDG-4], a line
// of base64 each: all that they confirm has to be in its totals.
func (s *Statement) Withheld(receipts string) (list []Finding, err error) {
	uses, seen := map[string]uint64{}, map[string]bool{}
	for i, line := range strings.Split(receipts, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || seen[line] {
			continue
		}
		seen[line] = true
		signed, err := base64.StdEncoding.DecodeString(line)
		if err != nil {
			return nil, fmt.Errorf("line %d is no receipt", i+1)
		}
		r, err := license.OpenReceipt(signed, &s.Server)
		if err != nil {
			return nil, fmt.Errorf("line %d is no receipt of server %s: %w", i+1, s.Server.UUID(), err)
		}
		if r.Counted < s.Made { // in the same second it may be of after the statement
			uses[r.LicenseID+"/"+r.ItemID] += r.Uses
		}
	}
	for item := range s.Own() {
		if n := uses[item.Name]; n > item.Totals.Uses {
			list = append(list, Finding{KindWithheld, true, fmt.Sprintf(
				"Item %s: devices have receipts for %s, and the statement has %d.",
				item.Name, words.Plural(n, "use", "uses"), item.Totals.Uses)})
		}
	}
	return list, nil
}
