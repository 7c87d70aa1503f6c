package api

import (
	"cmp"
	"strconv"
	"time"

	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/words"
)

// Sales is the answer to GET sales.
type Sales struct {
	Days []DayOfSales `json:"days"` // one entry for each day, the oldest first and today last
}

// DayOfSales counts the licenses of a day in UTC.
type DayOfSales struct {
	Day    time.Time `json:"day"`    // the beginning of the day in UTC
	Sold   uint64    `json:"sold"`   // how many licenses were sold, without trials and drafts
	Trials uint64    `json:"trials"` // how many trials were handed out
	// How many licenses were activated for the first time; a hosted one counts when it gets its host.
	Activated uint64 `json:"activated"`
	FirstUsed uint64 `json:"firstUsed"` // like activated, but a hosted license counts at its first device
}

// salesDaysMax bounds the days of an answer.
const salesDaysMax = 1000

func showSales(x *apiRequest, tx *store.Tx) (Sales, error) {
	text := cmp.Or(x.r.URL.Query().Get("days"), "30")
	days, err := strconv.ParseInt(text, 10, 64)
	if err != nil || days < 1 || days > salesDaysMax {
		return Sales{}, web.Invalid("days", "days %q: expected 1 to %d", text, salesDaysMax)
	}
	today := x.unix() / day
	first, list := today-days+1, make([]DayOfSales, days)
	for i := range days {
		list[i].Day = words.UnixTime((first + i) * day)
	}
	const query = `SELECT day, sum(n * (kind = 'sold')), sum(n * (kind = 'trial')), sum(n * (kind = 'activated')),
		sum(n * (kind = 'first use')) FROM daily_sales WHERE day BETWEEN ? AND ? GROUP BY day`
	return Sales{list}, tx.Each(query, []any{first, today}, func(scan func(...any) error) error {
		var number int64
		var d DayOfSales
		if err := scan(&number, &d.Sold, &d.Trials, &d.Activated, &d.FirstUsed); err != nil {
			return err
		}
		d.Day = list[number-first].Day
		list[number-first] = d
		return nil
	})
}
