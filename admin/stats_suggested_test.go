package admin

import (
	"strings"
	"testing"
	"time"

	"muster/license"
)

// The report of a past month suggests the seats that are needed now.
func TestSuggestedSeats(t *testing.T) {
	b := newBed(t) // on November 23
	project := b.imported()
	b.seated(project, 0)
	b.Time = time.Date(2026, 12, 5, 9, 0, 0, 0, time.UTC)
	for n := range byte(102) { // the quota is 100
		b.seated(project, n+1)
	}
	var r Report
	b.call(localToken, "GET", "/api/v1/report", noBody, ok, &r)
	if seats := r.Items[1]; seats.Used != 1 || seats.Suggested != 103 || !strings.Contains(seats.Advice, "103 were needed") {
		t.Errorf("%+v", seats)
	}
}

// The days on which a quota was used up don't lower the suggestion.
func TestSuggestedAfterTheQuotaIsUsedUp(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	for range 20 {
		b.scans(project, 5)
		b.Time = b.Time.AddDate(0, 0, 1)
	}
	b.Time = b.Time.AddDate(0, 0, 100)
	var r Report
	if b.call(localToken, "GET", "/api/v1/report", noBody, ok, &r); r.Items[0].Suggested != 1900 {
		t.Errorf("%+v", r.Items[0])
	}
}

// Before there is a forecast, the advice agrees with the suggestion.
func TestAdviceOfTheFirstWeeks(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	for range 15 {
		b.scans(project, 2)
		b.Time = b.Time.AddDate(0, 0, 1)
	}
	var r Report
	if b.call(localToken, "GET", "/api/v1/report", noBody, ok, &r); !strings.Contains(r.Items[0].Advice, "will be used up before") {
		t.Errorf("%+v", r.Items[0])
	}
}

// Where the advice is to order more seats, the suggestion is above the quota.
func TestSuggestedSeatsGrow(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	for n := range byte(70) { // the quota is 100
		b.seated(project, n)
		b.Time = b.Time.AddDate(0, 0, 1)
	}
	var r Report
	b.call(localToken, "GET", "/api/v1/report", noBody, ok, &r)
	if seats := r.Items[1]; !strings.HasPrefix(seats.Advice, "order more") || seats.Suggested < 430 || seats.Suggested > 440 {
		t.Errorf("got %+v, want the advice to order about 70 + 365 seats", seats)
	}
}

func TestPerpetualSeatsHaveNoRenewal(t *testing.T) {
	b := newBed(t)
	project := b.importedWith(func(_, seats *license.Item) {
		seats.Expiry = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC).Unix()
	})
	b.seated(project, 1)
	var r Report
	b.call(localToken, "GET", "/api/v1/report?period=term", noBody, ok, &r)
	if seats := r.Items[1]; seats.Used != 1 || seats.Advice != "nothing to do" {
		t.Errorf("got %+v, want one seat and nothing to do", seats)
	}
}

// A monthly quota that is used up is never suggested lower, also if most of it was used today.
func TestSuggestedCoversThePresentPeriod(t *testing.T) {
	b := newBed(t)
	project := b.importedWith(func(scans, _ *license.Item) { scans.Every = license.EveryMonth })
	for range 30 {
		b.scans(project, 1)
		b.Time = b.Time.AddDate(0, 0, 1)
	}
	b.scans(project, 80)
	var r Report
	b.call(localToken, "GET", "/api/v1/report", noBody, ok, &r)
	if scans := r.Items[0]; scans.Suggested <= scans.Quota {
		t.Errorf("got %+v, want a suggestion above the quota", scans)
	}
}
