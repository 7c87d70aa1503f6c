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
	// Notice says why the license is not simply active, such as "This license ended on 25 Dec 2027."
	Notice  string `json:"notice,omitempty"`
	LastDay string `json:"lastDay"`         // such as "25 Dec 2027", or "no end date"
	Grace   string `json:"grace,omitempty"` // such as "keeps working until 1 Jan 2028"
}

// Standing describes the entitlement at a Unix second.
func (e Entitlement) Standing(now int64) Standing {
	return standingOf(e.State, e.Trial != "", spanOf(e.Items), now)
}

// span is the time from the first start of a license's items to their last expiry and the end of their last grace.
type span struct{ start, expiry, end int64 }

// spanOf leaves out revoked items, unless all are revoked.
func spanOf(items []signer.Terms) span {
	spans := map[bool]span{}
	for _, terms := range items {
		it, _ := license.ParseItem(terms.Fields()) // stored items were checked
		s, known := spans[it.Revoked]
		if !known {
			s.start = it.Start
		}
		spans[it.Revoked] = span{min(s.start, it.Start), max(s.expiry, it.Expiry), max(s.end, it.End())}
	}
	if s, serves := spans[false]; serves {
		return s
	}
	return spans[true]
}

func standingOf(state State, trial bool, t span, now int64) Standing {
	s := Standing{Text: string(state), Tone: itemwords.Bad, LastDay: itemwords.LastDay(t.expiry)}
	subject := "This license"
	if trial {
		subject = "This trial"
	}
	if t.end > t.expiry {
		s.Grace = itemwords.KeepsWorking(t.end)
	}
	switch {
	case state == Draft:
		s.Tone = itemwords.Idle
	case state == Revoked:
		s.Notice, s.Grace = subject+" was revoked.", ""
	case now >= t.end: // the state follows within an hour
		s.Text, s.Notice, s.Grace = string(Ended), subject+" ended on "+s.LastDay+".", ""
	case state == Ended:
		s.Notice, s.Grace = subject+" was ended early.", ""
	case state == Suspended:
		s.Tone, s.Notice = itemwords.Near, subject+" is suspended."
	case now >= t.expiry:
		s.Text, s.Tone = itemwords.InGrace, itemwords.Near
		s.Notice = subject + " ended on " + s.LastDay + " and " + s.Grace + "."
	case now < t.start:
		s.Text, s.Tone = "not started", itemwords.Idle
		s.Notice = subject + " starts on " + itemwords.FirstDay(t.start) + "."
	default:
		s.Tone = itemwords.Good
	}
	return s
}
