package usage

import (
	"cmp"
	"fmt"

	"muster/admin/alerts"
	"muster/internal/words"
	"muster/license"
)

// Mail returns the report's content for a mail.
func (r *Report) Mail() *alerts.Report {
	m := &alerts.Report{Period: r.Period, Title: r.Title}
	for _, i := range r.Items[:min(len(r.Items), alerts.AlertsMax)] {
		m.Lines = append(m.Lines, alerts.ReportLine{Item: i.Item, Text: i.line(), Advice: i.Advice})
	}
	m.More = len(r.Items) - len(m.Lines)
	return m
}

// line summarizes an item's month in one line.
func (r *ItemReport) line() string {
	text := r.Title + ": " + r.UsedText
	way, _ := license.ParseChargeWay(r.ChargeWay)
	switch {
	case !r.Known("used"):
		text = r.Title + ": the use is " + NotKnown
	case r.Revised: // the quota may have been another one
	case r.Every == "year" && r.Known("mostInPeriod"):
		text += fmt.Sprintf(", %s of %s this year", words.Number(r.MostInPeriod), words.Number(r.Quota))
	case way.Metered():
		text += ", of a quota of " + r.Sold
	}
	if r.Queue != nil {
		text += ", devices waited " + words.Plural(r.Queue.Waits, "time", "times")
	}
	if r.Before != nil && way != license.Domain {
		text += ", " + words.Number(*r.Before) + " the month before"
	}
	if !r.Known("before") {
		text += ", the month before is " + NotKnown
	}
	if r.Suggested > 0 {
		text += "; suggested quota: " + r.SuggestedText()
	}
	if r.Suggested > 0 && way.Metered() {
		text += " a " + cmp.Or(r.Every, "year")
	}
	return text
}
