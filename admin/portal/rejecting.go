package portal

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"muster/admin"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/web/pages"
	"muster/internal/words"
)

func (p *Portal) rejectRoutes() []route {
	return []route{
		{pattern: "GET /devices/{uuid}/reject-use", handle: showReports},
		{pattern: "POST /devices/{uuid}/reject-use", handle: rejectUse},
	}
}

// rejectPage has reports of a device: to choose from, or those that will be rejected.
type rejectPage struct {
	UUID      string
	From, To  string         // days of UTC, as they were typed
	Reports   []admin.Record // counted ones of these days, newest first
	Chosen    bool           // single ones of them
	Problem   string
	KnownFrom string // see [admin.RecordList]
}

// reportsShown is how many reports a page lists, and so how many can be chosen at once.
const reportsShown = 500

// Shown are the reports that the page lists: the largest ones, if there are too many.
func (p *rejectPage) Shown() []admin.Record {
	if len(p.Reports) <= reportsShown {
		return p.Reports
	}
	largest := func(a, b admin.Record) int { return cmp.Compare(b.Count, a.Count) }
	return slices.SortedStableFunc(slices.Values(p.Reports), largest)[:reportsShown]
}

// Uses is the sum of the reports.
func (p *rejectPage) Uses() (uses uint64) {
	for _, r := range p.Reports {
		uses += uint64(r.Count)
	}
	return uses
}

// Oldest is when the first of the reports came.
func (p *rejectPage) Oldest() time.Time { return p.Reports[len(p.Reports)-1].Time }

// Newest is when the last of them came.
func (p *rejectPage) Newest() time.Time { return p.Reports[0].Time }

// Key names a report in a form.
func (*rejectPage) Key(r admin.Record) string {
	key, _ := json.Marshal(r.Choice()) // texts, numbers and times of the server
	return string(key)
}

// charged says whether a record is a report that counts against a quota.
func charged(r *admin.Record, items map[string]*itemRow) bool {
	return r.Kind == "report" && r.State == "" && r.Count > 0 && items[r.Item] != nil && items[r.Item].Way().Metered()
}

// reports reads the device's reports of the form's days that count against a quota.
func (x *pageRequest) reports() (*rejectPage, error) {
	p := &rejectPage{UUID: x.R.PathValue("uuid"), From: x.R.FormValue("from"), To: x.R.FormValue("to")}
	var history admin.RecordList
	if err := x.api.Get(pages.At("devices", p.UUID, "history"), &history); err != nil {
		return p, err
	}
	items, err := x.itemsByName("")
	if err != nil {
		return p, err
	}
	from, to := time.Time{}, x.Now()
	if err := cmp.Or(readDay(p.From, "from", &from), readDay(p.To, "to", &to)); err != nil {
		return p, err
	}
	if from.Format(time.DateOnly) < history.KnownFrom {
		p.KnownFrom = history.KnownFrom
	}
	p.Reports = slices.DeleteFunc(history.Records, func(r admin.Record) bool {
		return !charged(&r, items) || r.Time.Before(from) || !r.Time.Before(to.AddDate(0, 0, 1))
	})
	return p, nil
}

func showReports(x *pageRequest) error {
	data, err := x.reports()
	if p := pages.ProblemIn(err); p != nil && p.Status == http.StatusUnprocessableEntity {
		data.Problem = p.Detail
	} else if err != nil {
		return err
	}
	return x.Show("reports", "Reject reports", data)
}

// choose leaves the reports that a form names: single ones, or all up to the newest that the question has counted.
func (p *rejectPage) choose(keys []string, all bool, newest string) error {
	left := map[string]int{}
	for _, key := range keys {
		left[key]++
	}
	last, notAsked := time.Parse(time.RFC3339, newest)
	p.Chosen = !all
	p.Reports = slices.DeleteFunc(p.Reports, func(r admin.Record) bool {
		if all {
			return notAsked == nil && r.Time.After(last)
		}
		left[p.Key(r)]--
		return left[p.Key(r)] < 0
	})
	if len(p.Reports) == 0 {
		return pages.Problem(http.StatusUnprocessableEntity, "invalid", "", "Choose the reports that you want to reject.")
	}
	return nil
}

// rejectUse first asks with the sum of the chosen reports, and then rejects them.
func rejectUse(x *pageRequest) error {
	return x.submit("reject-use", showReports, func() error {
		form := x.R.PostForm
		if !x.Admin {
			return pages.Problem(http.StatusForbidden, "forbidden", "", "Only an admin can reject reports.")
		}
		data, err := x.reports()
		if err == nil {
			err = data.choose(form["report"], form.Get("all") == "yes", form.Get("newest"))
		}
		if err != nil {
			return err
		}
		if !form.Has("newest") {
			return x.Show("reject", "Reject reports", data)
		}
		return x.reject(data, strings.TrimSpace(form.Get("reason")))
	})
}

func (x *pageRequest) reject(p *rejectPage, reason string) error {
	in := admin.UseToReject{From: p.Oldest(), To: p.Newest().Add(time.Second), Reason: reason}
	for i := 0; p.Chosen && i < len(p.Reports); i++ {
		in.Reports = append(in.Reports, p.Reports[i].Choice())
	}
	path := pages.At("devices", p.UUID)
	var rejected admin.RejectedUse
	if err := x.api.Change(http.MethodPost, path+"/reject-use", in, &rejected); err != nil {
		return err
	}
	uses := uint64(0)
	for _, i := range rejected.Items {
		uses += i.Uses
	}
	return x.Done(path, words.Plural(uses, "scan or page is rejected. It draws", "scans or pages are rejected. They draw")+
		" no quota any more.")
}

// readDay reads a day that somebody typed; none is the zero time.
func readDay(text, field string, day *time.Time) error {
	if text = strings.TrimSpace(text); text == "" {
		return nil
	}
	written, err := input.Day(text)
	if err != nil {
		return web.Invalid(field, "%v", err)
	}
	*day, err = time.Parse(time.DateOnly, written)
	return err
}
