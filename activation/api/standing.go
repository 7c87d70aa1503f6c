package api

import (
	"muster/activation/signer"
	"muster/internal/itemwords"
	"muster/license"
)

// Standing is how a whole license stands today, in the words that buyers and staff read.
type Standing struct {
	Text string `json:"text"` // active, not started, in grace, ended, revoked, suspended or draft
	Tone string `json:"tone"` // good, near, bad or idle
	// Notice says why the license is not simply active, such as "The license ended on 25 Dec 2027."
	Notice  string `json:"notice,omitempty"`
	LastDay string `json:"lastDay"`         // such as "25 Dec 2027", or "no end date"
	Grace   string `json:"grace,omitempty"` // such as "keeps working until 1 Jan 2028"
}

// Standing describes the entitlement at a Unix second.
func (e Entitlement) Standing(now int64) Standing {
	return standingOf(e.State, e.Trial != "", spanOf(e.Items), now)
}

// span is the time from the first start of a license's items to their last expiry and the end of their last grace.
type span struct {
	start, expiry, end int64
	revoked            bool // all items are
}

// spanOf leaves out revoked items, unless all are revoked.
func spanOf(items []signer.Terms) span {
	spans := map[bool]span{}
	for _, terms := range items {
		it, _ := license.ParseItem(terms.Fields()) // stored items were checked
		s, known := spans[it.Revoked]
		if !known {
			s.start = it.Start
		}
		spans[it.Revoked] = span{min(s.start, it.Start), max(s.expiry, it.Expiry), max(s.end, it.End()), it.Revoked}
	}
	if s, serves := spans[false]; serves {
		return s
	}
	return spans[true]
}

// standingOf describes a license like one item that lasts for its whole span.
func standingOf(state State, trial bool, t span, now int64) Standing {
	whole := &license.Item{Start: t.start, Expiry: t.expiry, Grace: t.end - t.expiry, Revoked: t.revoked}
	facts := itemwords.Facts{State: stateOf(state, whole, now), Trial: trial}
	s := Standing{Text: facts.State, Tone: itemwords.ToneOf(facts.State), LastDay: itemwords.LastDay(t.expiry)}
	if facts.State != itemwords.Active {
		s.Notice = itemwords.TimeOf(whole, facts)
	}
	if whole.Grace > 0 && facts.State != itemwords.Expired && facts.State != itemwords.Revoked {
		s.Grace = itemwords.KeepsWorking(t.end)
	}
	switch {
	case state == Draft:
		s.Text, s.Tone, s.Notice = string(Draft), itemwords.Idle, ""
	case facts.State == itemwords.Expired && now < t.end:
		s.Text, s.Notice = string(Ended), "The license was ended early."
	case facts.State == itemwords.Expired:
		s.Text = string(Ended)
	case facts.State == itemwords.Revoked:
		s.Notice = "The vendor has revoked the license."
	case facts.State == itemwords.NotYet:
		s.Text = "not started"
	}
	return s
}

// stateOf is the state of an item, in the terms of package itemwords, given that of its license. The license's state
// may be an hour behind its end.
func stateOf(state State, it *license.Item, now int64) string {
	switch {
	case state == Revoked:
		return itemwords.Revoked
	case state == Ended || now >= it.End():
		return itemwords.Expired
	case state == Suspended:
		return itemwords.Suspended
	}
	return itemwords.StateAt(it, now)
}
