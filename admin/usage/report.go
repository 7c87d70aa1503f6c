package usage

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/forecast"
	"muster/internal/itemwords"
	"muster/internal/web"
	"muster/internal/words"
)

// Report is what was used of each item in a period.
type Report struct {
	Period  string       `json:"period"`            // what the report covers, such as 2026-11, 2026-Q4, 2026 or term
	Title   string       `json:"title"`             // the period for people, such as "November 2026"
	Company string       `json:"company,omitempty"` // the operator's company, if its name was set
	From    time.Time    `json:"from,omitzero"`     // the first day of the period; missing: each item since its start
	To      time.Time    `json:"to"`                // the last day of the period
	Made    time.Time    `json:"made"`              // when the report was calculated
	Items   []ItemReport `json:"items"`             // the use of each item
	// Until this day (YYYY-MM-DD), late reports of offline devices may add to the use; missing afterwards [SLOT-1].
	LateUntil string `json:"lateUntil,omitempty"`
	// ProjectsLeftOut says that some items lack their projects, as there are too many: ask for fewer items.
	ProjectsLeftOut bool `json:"projectsLeftOut,omitempty"`
	// The items that end soon or have just ended, whatever the period; only on the first page.
	Renewals []Renewal `json:"renewals,omitempty"`
	Method   string    `json:"method"` // how the numbers were made [PLAN-6]
	// Send it as the parameter "after" for the next page; missing on the last page.
	Next uint32 `json:"next,omitempty"`
}

// ItemReport is what was used of an item.
type ItemReport struct {
	Item        string    `json:"item"`                  // the item, as LicenseId/ItemId
	Title       string    `json:"title"`                 // its name for people
	Sold        string    `json:"sold"`                  // its quota in words
	Description string    `json:"description,omitempty"` // the vendor's name for the item
	Product     string    `json:"product"`               // the product code that applications pass
	ChargeWay   string    `json:"chargeWay"`             // what the quota counts
	Quota       uint64    `json:"quota"`                 // the licensed number of uses or seats
	UsedText    string    `json:"usedText"`              // the use in words, such as "up to 3 of 3 in use"
	Used        uint64    `json:"used"`                  // charged scans or pages, or the most in use at a time
	Before      *uint64   `json:"before,omitempty"`      // the field used, for the previous period
	Refused     int       `json:"refused"`               // how many devices found no room, as far as it is known
	LastDay     string    `json:"lastDay"`               // the item's last valid day, for people
	Expiry      time.Time `json:"expiry"`                // when the item expires, and its grace begins
	Outlook     string    `json:"outlook,omitempty"`     // when it runs out, as it looks today
	Advice      string    `json:"advice"`                // what to do next
	// The first day for which refusals are known, as YYYY-MM-DD; missing if the whole period is known.
	RefusedSince string `json:"refusedSince,omitempty"`
	Rejected     uint64 `json:"rejected,omitempty"` // the scans or pages of the period that an operator has rejected
	// Scans or pages that were rejected with an older release, which kept no day. Only the period term leaves them out
	// of used.
	RejectedUndated uint64 `json:"rejectedUndated,omitempty"`
	// The part of used that was set aside for devices and never reported [SCAN-4].
	NotReported uint64 `json:"notReported,omitempty"`
	// Suggested is the quota to order next, by the use since the period began and by recent use; missing if that is not
	// known.
	Suggested uint64 `json:"suggested,omitempty"`
	// How the field suggested relates to the need: exact, at-least, at-most or estimate [STAT-7].
	SuggestedKind forecast.Kind `json:"suggestedKind,omitempty"`
	// If the quota was too small: the most seats that were held, awaited or refused at a time in the period, together
	// with the items that serve the same requests [STAT-7].
	Needed     uint64        `json:"needed,omitempty"`
	NeededKind forecast.Kind `json:"neededKind,omitempty"` // like suggestedKind, for the field needed
	// The number of items that serve the same requests, with this one; missing if it is alone. Their suggestions add up.
	SharedBy int `json:"sharedBy,omitempty"`
	// An item that has room now when this one is full, as LicenseId/ItemId; missing if there is none [STAT-8].
	Fallback string `json:"fallback,omitempty"`
	// The license was revised after the period began. The fields quota and sold are the current ones.
	Revised bool `json:"revised,omitempty"`

	Every string `json:"every,omitempty"` // how often the quota starts again: month or year; missing: never [PER-1]
	// If the quota starts again: the scans or pages of the busiest month or year that the report touches, also on days
	// outside of the report.
	MostInPeriod uint64 `json:"mostInPeriod,omitempty"`
	Queue        *Waits `json:"queue,omitempty"` // the waiting for seats; missing if no device waited [WAIT-1]

	// The most tokens that each module of a token pool held at a time. The peaks may lie at different times [MOD-3].
	Tokens map[string]uint64 `json:"tokens,omitempty"`

	Earlier *uint64 `json:"earlier,omitempty"` // the field used, for the period before the previous one
	// NotKnown names the fields whose history is lost in part: used, before, earlier, mostInPeriod, queue, rejected,
	// notReported, refused or suggested. They are missing, or not reliable [SOLD-5].
	NotKnown []string `json:"notKnown,omitempty"`

	Projects []ProjectUse `json:"projects,omitempty"` // with byProject: the projects that used it, the busiest first

	suggested, needed *peak  // where these numbers are peaks, until they have their kinds
	suggestedSince    uint32 // the first day of the peak that is suggested

	overQuota   int    // devices among Refused for which the quota was too small
	countedOn   string // in the total of a supply: names the other item that has the refusals
	runsOut     bool   // the forecast ends before the license does
	paceUnknown bool   // the daily counts include rejected uses that have no date
}

// UsedBefore is Before, 0 if it is missing.
func (r *ItemReport) UsedBefore() uint64 {
	if r.Before == nil {
		return 0
	}
	return *r.Before
}

// Known says whether the field with a name in JSON can be relied on.
func (r *ItemReport) Known(field string) bool { return !slices.Contains(r.NotKnown, field) }

// Shown is the text for a field's value, or [NotKnown].
func (r *ItemReport) Shown(field, text string) string {
	if r.Known(field) {
		return text
	}
	return NotKnown
}

// RefusedText is Refused, and whether there may be more.
func (r *ItemReport) RefusedText() string {
	switch {
	case !r.Known("refused"):
		return "about " + words.Number(r.Refused)
	case r.RefusedSince == "":
		return words.Number(r.Refused)
	case r.Refused == 0:
		return NotKnown
	}
	return "at least " + words.Number(r.Refused)
}

// SuggestedText is Suggested with its kind, such as "at least 30"; "" without a suggestion.
func (r *ItemReport) SuggestedText() string {
	if r.Suggested == 0 {
		return r.Shown("suggested", "")
	}
	return r.SuggestedKind.Of(r.Suggested)
}

// NeededText is Needed with its kind, such as "at least 30 were needed at a time"; "" if it is missing.
func (r *ItemReport) NeededText() string {
	if r.Needed == 0 {
		return ""
	}
	text := cmp.Or(r.NeededKind.Prefix(), "up to ") + words.Number(r.Needed) + " were needed at a time"
	if r.SharedBy > 0 {
		text += fmt.Sprintf(", on %d items together", r.SharedBy)
	}
	return text
}

// TokensText is Tokens in words; "" if there are none.
func (r *ItemReport) TokensText() string { return itemwords.MostTokens(r.Tokens) }

// Period is the time that a report covers.
type Period struct {
	name     string
	from, to time.Time // the end is excluded
	months   int       // 0: the whole term of each item
}

// ParsePeriod reads 2026-11, 2026-Q4, 2026 or term, at a unix second. "" is the last whole month.
func ParsePeriod(text string, now int64) (p Period, err error) {
	p.from, p.to, p.months, err = reportPeriod(text, words.UnixTime(now))
	p.name = cmp.Or(text, p.from.Format("2006-01"))
	return p, err
}

// Report reads the use of some items. The report is whole when [Read] returns.
func (r *Reader) Report(p Period, items []*catalog.Item, byProject bool) *Report {
	r.EndTurn() // the rows of many items take long to allocate
	report := &Report{
		Period: p.name, Title: periodTitle(p.from, p.months), From: p.from, To: p.to.AddDate(0, 0, -1),
		Made:  words.UnixTime(r.now),
		Items: make([]ItemReport, 0, len(items)),
		Method: "Days are those of UTC. For seats, the report shows the most in use at a time. " +
			"For scans and pages, it shows the sum that counts against the quota. " +
			"A device that found no room counts as refused once. " + suggestedMethod,
	}
	rows := reportRows{report: report, Period: p, byProject: byProject}
	if late := p.to.Unix() + engine.LateSeconds; r.now < late {
		report.LateUntil = dayText(engine.Day.At(late - 1))
	}
	items = slices.DeleteFunc(slices.Clone(items), func(i *catalog.Item) bool {
		return i == nil || i.Product == "" || i.Start >= p.to.Unix()
	})
	r.eachItem(items, func(i *catalog.Item) { rows.read(r, i) })
	r.EndTurn() // completes the rows
	for n := range report.Items {
		report.Items[n].addKinds(r)
	}
	if byProject {
		r.addSeatTimes(report, p)
	}
	r.advise(report, p)
	return report
}

// LateText is a sentence about LateUntil, without its full stop; "" if no late report can arrive.
func (r *Report) LateText() string {
	if r.LateUntil == "" {
		return ""
	}
	return "devices that were offline can still report use of this period until " + words.Date(r.LateUntil)
}

// Rows gives the report as a table.
func (r *Report) Rows(row func(...string)) {
	row("item", "description", "product", "charge way", "quota", "used", "before", "refused", "last day", "outlook", "advice",
		"quota per", "most in a period", "waits", "seconds waited", "rejected", "suggested quota", "suggested kind")
	for _, i := range r.Items {
		before, suggested, queue := "", "", cmp.Or(i.Queue, &Waits{})
		if i.Suggested > 0 {
			suggested = strconv.FormatUint(i.Suggested, 10)
		}
		if i.Before != nil {
			before = strconv.FormatUint(*i.Before, 10)
		}
		number := func(field string, n uint64) string { return i.Shown(field, strconv.FormatUint(n, 10)) }
		row(i.Item, i.Description, i.Product, i.ChargeWay, number("quota", i.Quota), number("used", i.Used),
			i.Shown("before", before), i.RefusedText(), i.LastDay, i.Outlook, i.Advice, i.Every,
			number("mostInPeriod", i.MostInPeriod), number("queue", queue.Waits), number("queue", queue.Seconds),
			number("rejected", i.Rejected), i.Shown("suggested", suggested), string(i.SuggestedKind))
	}
}

// periodTitle is a period as people say it.
func periodTitle(from time.Time, months int) string {
	switch months {
	case 1:
		return from.Format("January 2006")
	case 3:
		return fmt.Sprintf("Q%d %d", (from.Month()+2)/3, from.Year())
	case 12:
		return from.Format("2006")
	}
	return "since each license began"
}

// reportPeriod returns the start, the excluded end and the months of a period. "" is the last whole month.
// For "term", from is the zero time.
func reportPeriod(text string, now time.Time) (from, to time.Time, months int, err error) {
	tomorrow := now.Truncate(24*time.Hour).AddDate(0, 0, 1)
	if text == "term" {
		return time.Time{}, tomorrow, 0, nil
	}
	year, quarter := 0, 0
	months = 1
	if text == "" {
		to = time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
		return to.AddDate(0, -1, 0), to, 1, nil
	}
	if from, err = time.Parse("2006-01", text); err != nil {
		if from, err = time.Parse("2006", text); err == nil {
			months = 12
		} else if n, scanErr := fmt.Sscanf(strings.ToUpper(text), "%4d-Q%1d", &year, &quarter); scanErr == nil && n == 2 && len(text) == 7 && quarter >= 1 && quarter <= 4 {
			from, months, err = time.Date(year, time.Month(3*quarter-2), 1, 0, 0, 0, 0, time.UTC), 3, nil
		}
	}
	if err != nil || from.Year() < 1971 || !from.Before(tomorrow) {
		return from, to, 0, web.BadParameter("period", text, "a month such as 2026-11, a quarter such as 2026-Q4, a year, or term; none to come")
	}
	to = from.AddDate(0, months, 0)
	if to.After(tomorrow) {
		to = tomorrow
	}
	return from, to, months, nil
}
