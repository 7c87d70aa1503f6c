package web

import (
	"net/http"
	"time"

	"muster/internal/chain"
)

// AuditFilterOf reads which entries a request asks for. from and to are moments (RFC 3339), or whole days of UTC.
func AuditFilterOf(r *http.Request) (f chain.Filter, err error) {
	q := r.URL.Query()
	f.Who, f.Search = q.Get("who"), q.Get("search")
	if f.From, err = boundOf("from", q.Get("from"), 0); err != nil {
		return f, err
	}
	f.To, err = boundOf("to", q.Get("to"), 1)
	return f, err
}

// boundOf reads a moment, or a day to which it adds so many days.
func boundOf(name, text string, days int) (time.Time, error) {
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return day.AddDate(0, 0, days), nil
	}
	moment, err := time.Parse(time.RFC3339, text)
	if err != nil && text != "" {
		return moment, BadParameter(name, text, "a day such as 2026-11-24, or a moment such as 2026-11-24T10:00:00+01:00")
	}
	return moment, nil
}
