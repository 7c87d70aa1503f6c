package portal

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/admin"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/web/pages"
)

func (p *Portal) itemRoutes() []route {
	return []route{
		{pattern: "GET /items", handle: showItems},
		{pattern: "GET /items/{licenseId}/{itemId}", handle: showItem},
		{pattern: "GET /items/{licenseId}/{itemId}/seats", handle: showSeats},
		{pattern: "POST /items/{licenseId}/{itemId}/free-seats", handle: freeUnused},
		{pattern: "POST /items/{licenseId}/{itemId}/disputed", handle: settleDisputed},
		{pattern: "POST /items/{licenseId}/{itemId}/archive", handle: archiveLicense},
	}
}

// itemsPage is the list of items, as it was asked for.
type itemsPage struct {
	Search, Show, Sort string
	Counts             map[string]int // items by filter
	Rows               []itemRow
	Pages              pages.Pager
	Any                bool
	Projects           projectNames
}

// projectNames are names of projects by their ids.
type projectNames map[string]string

// Of is the name of a project, or its id.
func (n projectNames) Of(id string) string { return cmp.Or(n[id], id) }

func (x *pageRequest) projectNames() (projectNames, error) {
	var list admin.ProjectList
	names := projectNames{}
	err := x.api.Get("projects", &list)
	for _, p := range list.Projects {
		names[p.ID] = p.Name
	}
	return names, err
}

// itemFilters are what the list can be narrowed to [OPS-1].
var itemFilters = map[string]func(*itemRow) bool{
	"active":  func(r *itemRow) bool { return !r.Removed && (inForce(&r.Item) || r.State == "not yet effective") },
	"expired": func(r *itemRow) bool { return !r.Removed && r.State == "expired" },
	"revoked": func(r *itemRow) bool { return r.Removed || r.State == "revoked" || r.State == "suspended" },
	"all":     func(*itemRow) bool { return true },
	"archive": func(*itemRow) bool { return true }, // of a list of its own
}

// itemSorts are the orders of the list.
var itemSorts = map[string]func(a, b *itemRow) int{
	"name":   func(a, b *itemRow) int { return 0 },
	"expiry": func(a, b *itemRow) int { return a.Expiry.Compare(b.Expiry) },
	"used":   func(a, b *itemRow) int { return -cmp.Compare(a.Gauge.Percent, b.Gauge.Percent) },
	"quota":  func(a, b *itemRow) int { return -cmp.Compare(a.Quota, b.Quota) },
}

func showItems(x *pageRequest) error {
	q := x.R.URL.Query()
	query := ""
	if q.Get("show") == "archive" {
		query = "?archived=true"
	}
	rows, err := x.itemsBy(query)
	if err != nil {
		return err
	}
	data := itemsPage{Search: strings.TrimSpace(q.Get("search")), Show: q.Get("show"), Sort: q.Get("sort"), Counts: map[string]int{}, Any: len(rows) > 0 || query != ""}
	if data.Projects, err = x.projectNames(); err != nil {
		return err
	}
	if itemFilters[data.Show] == nil {
		data.Show = "active"
	}
	order := itemSorts[data.Sort]
	if order == nil {
		data.Sort, order = "name", itemSorts["name"]
	}
	for i := range rows {
		if !rows[i].matches(data.Search, data.Projects) {
			continue
		}
		for name, filter := range itemFilters {
			if filter(&rows[i]) {
				data.Counts[name]++
			}
		}
		if itemFilters[data.Show](&rows[i]) {
			data.Rows = append(data.Rows, rows[i])
		}
	}
	slices.SortStableFunc(data.Rows, func(a, b itemRow) int { return cmp.Or(order(&a, &b), strings.Compare(a.Name, b.Name)) })
	data.Rows, data.Pages = pages.Paged("items", q, data.Rows)
	return x.Show("items", "Items", &data)
}

// matches says whether every word of a search stands somewhere in the item.
func (r *itemRow) matches(search string, projects projectNames) bool {
	words := slices.Concat([]string{r.Name, r.Description, r.Product, r.Edition, r.Deployment, r.ChargeWay, r.OrganizationID, r.State}, r.Modules, r.Projects)
	for _, id := range r.Projects {
		words = append(words, projects.Of(id))
	}
	text := strings.ToLower(strings.Join(words, " "))
	for _, word := range strings.Fields(strings.ToLower(search)) {
		if !strings.Contains(text, word) {
			return false
		}
	}
	return true
}

// itemPage is one item with all its terms.
type itemPage struct {
	Item     itemRow
	File     admin.LicenseFile
	Projects []admin.Project
	Terms    []admin.Term
	Chart    *pages.Chart // nil: nothing was used
	Queue    admin.Queue
}

// PeriodStatistics is the query of the statistics for the present period of the item's quota.
func (p *itemPage) PeriodStatistics() string {
	u := &p.Item.Usage
	return pages.Query("item", p.Item.Name, "zone", "UTC",
		"from", u.PeriodFrom.Format(time.DateOnly), "to", u.PeriodTo.AddDate(0, 0, -1).Format(time.DateOnly))
}

func showItem(x *pageRequest) error {
	var data itemPage
	var item admin.Item
	if err := x.api.Get(pages.At("items", x.R.PathValue("licenseId"), x.R.PathValue("itemId")), &item); err != nil {
		return err
	}
	if err := x.api.Get(pages.At("license-files", item.LicenseID), &data.File); err != nil {
		return err
	}
	var projects admin.ProjectList
	if err := x.api.Get("projects", &projects); err != nil {
		return err
	}
	for _, p := range projects.Projects {
		if slices.Contains(item.Projects, p.ID) {
			data.Projects = append(data.Projects, p)
		}
	}
	if item.Usage.Waiting > 0 {
		if err := x.api.Get(itemPath(item.Name)+"/queue", &data.Queue); err != nil {
			return err
		}
	}
	data.Item, data.Terms = rowOf(item), item.FurtherTerms()
	if err := data.draw(x); err != nil {
		return err
	}
	return x.Show("item", data.Item.Title, &data)
}

// draw reads the use of a month, beside the quota where that is for what is in use at a time.
func (p *itemPage) draw(x *pageRequest) error {
	measure := "uses"
	if p.HasSeats() {
		measure = "concurrency"
	}
	var s admin.Statistics
	if err := x.api.Get("statistics"+pages.Query("measure", measure, "item", p.Item.Name, "days", "30", "zone", x.Zone.String()), &s); err != nil {
		return err
	}
	if p.Chart = chartOf(&s); p.Chart != nil && p.HasSeats() {
		p.Chart.Quota = p.Item.Quota
	}
	return nil
}

// archiveLicense takes the license file of an item out of the lists, with all its items, or
// puts it back.
func archiveLicense(x *pageRequest) error {
	return x.submit("archive", showItem, func() error {
		license, in := x.R.PathValue("licenseId"), admin.LicenseFileChange{Archived: x.R.PostForm.Get("archived") == "yes"}
		if err := x.api.Change(http.MethodPatch, pages.At("license-files", license), in, nil); err != nil {
			return err
		}
		if !in.Archived {
			return x.Done(pages.At("items", license, x.R.PathValue("itemId")), "The license "+license+" is listed again.")
		}
		return x.Done("items", "The license "+license+" is in the archive. Its history stays.")
	})
}

// Ended says that the item no longer serves devices, so its license may go to the archive.
func (p *itemPage) Ended() bool { return !inForce(&p.Item.Item) && p.Item.State != "not yet effective" }

// HasSeats says whether devices hold seats on the item.
func (p *itemPage) HasSeats() bool { return !metered(p.Item.ChargeWay) && p.Item.ChargeWay != "domain" }

// itemPath is the path of an item, whose name holds a slash.
func itemPath(name string) string {
	license, item, _ := strings.Cut(name, "/")
	return pages.At("items", license, item)
}

// aheadDays is how far the home page looks ahead.
const aheadDays = 90

// ahead is something that comes within that time: an item ends, or is used up.
type ahead struct {
	Date, Text string
	Days       int    // from now
	At         int    // on a line that is 900 long
	Item       string // LicenseId/ItemId
	Title      string // of the item
	Tone       string
}

func aheadOf(rows []itemRow, now time.Time) (list []ahead) {
	add := func(at time.Time, r *itemRow, tone, text string) {
		if days := int(at.Sub(now).Hours()) / 24; !at.Before(now) && days <= aheadDays {
			list = append(list, ahead{at.Format(time.DateOnly), text, days, 900 * days / aheadDays, r.Name, r.Title, tone})
		}
	}
	for i := range rows {
		r := &rows[i]
		if !inForce(&r.Item) {
			continue
		}
		add(r.Expiry.Add(-time.Second), r, "near", "ends") // on its last day
		if f := r.Forecast; f != nil && f.BeforeExpiry && f.Day != "" {
			if day, err := time.Parse(time.DateOnly, f.Day); err == nil {
				add(day.AddDate(0, 0, 1).Add(-time.Second), r, "bad", "is used up at this pace")
			}
		}
	}
	slices.SortStableFunc(list, func(a, b ahead) int { return cmp.Compare(a.Days, b.Days) })
	return list
}

// In is how far it is.
func (a *ahead) In() string {
	if a.Days == 0 {
		return "today"
	}
	return "in " + web.Plural(a.Days, "day", "days")
}

// settleDisputed accepts or rejects what devices reported above an item's ceiling
// [SCAN-3].
func settleDisputed(x *pageRequest) error {
	return x.submit("disputed", showItem, func() error {
		path, accept := pages.At("items", x.R.PathValue("licenseId"), x.R.PathValue("itemId")), x.R.PostForm.Get("decision") == "accept"
		var item admin.Item
		err := x.api.Get(path, &item)
		shown, _ := strconv.ParseUint(x.R.PostForm.Get("uses"), 10, 64)
		if now := item.Usage.Disputed; err == nil && (now == 0 || now > 2*shown) { // some more may come at any time
			return x.Done(path, "Nothing was decided.", web.Number(now)+" uses are disputed now, and not "+web.Number(shown)+": look at it again.")
		}
		if err := x.api.Change(http.MethodPost, path+"/disputed", admin.Decision{Accept: accept}, nil); err != nil {
			return err
		}
		if accept {
			return x.Done(path, "What was disputed counts as used, on the days that it was reported for.")
		}
		return x.Done(path, "What was disputed does not count.")
	})
}

// rejectUse rejects what a device has reported since a day, after it was counted.
func rejectUse(x *pageRequest) error {
	return x.submit("reject-use", showDevice, func() error {
		path, form := pages.At("devices", x.R.PathValue("uuid")), x.R.PostForm
		in := admin.UseToReject{Reason: strings.TrimSpace(form.Get("reason"))}
		if err := cmp.Or(readDay(form.Get("from"), "from", &in.From), readDay(form.Get("to"), "to", &in.To)); err != nil {
			return err
		}
		if !in.To.IsZero() {
			in.To = in.To.AddDate(0, 0, 1)
		}
		var rejected admin.RejectedUse
		if err := x.api.Change(http.MethodPost, path+"/reject-use", in, &rejected); err != nil {
			return err
		}
		uses := uint64(0)
		for _, i := range rejected.Items {
			uses += i.Uses
		}
		return x.Done(path, web.Number(uses)+" scans or pages are rejected. They draw no quota any more.")
	})
}

// readDay reads a day that somebody typed; none is the zero time.
func readDay(text, field string, day *time.Time) error {
	if text = strings.TrimSpace(text); text == "" {
		return nil
	}
	written, err := input.Day(text)
	if err != nil {
		return web.RefuseField(http.StatusUnprocessableEntity, "invalid", field, "%v", err)
	}
	*day, err = time.Parse(time.DateOnly, written)
	return err
}

// seatsPage shows the holders of the seats of an item.
type seatsPage struct {
	Item string
	admin.SeatHolders
}

// Free says how many seats may be freed of so many.
func (p *seatsPage) Free(seats int) int { return int(min(uint64(seats), p.FreeLeft)) }

func showSeats(x *pageRequest) error {
	license, item := x.R.PathValue("licenseId"), x.R.PathValue("itemId")
	data := seatsPage{Item: license + "/" + item}
	if err := x.api.Get(pages.At("items", license, item, "seats")+pages.Query("limit", cmp.Or(x.R.URL.Query().Get("limit"), "20")), &data.SeatHolders); err != nil {
		return err
	}
	return x.Show("seats", "Seats of "+data.Item, &data)
}

// freeUnused frees the seats of an item that were not used for some days.
func freeUnused(x *pageRequest) error {
	return x.submit("free-seats", showSeats, func() error {
		days, err := x.Whole("days")
		if err != nil {
			return err
		}
		path := pages.At("items", x.R.PathValue("licenseId"), x.R.PathValue("itemId"))
		var freed admin.FreedSeats
		if err := x.api.Change(http.MethodPost, path+"/free-seats", admin.UnusedSeatsToFree{UnusedDays: days}, &freed); err != nil {
			return err
		}
		var more []string
		if freed.Left > 0 {
			more = append(more, web.Plural(freed.Left, "seat", "seats")+" more could be freed, but the license allows no more in 30 days.")
		}
		return x.Done(path, web.Plural(freed.Freed, "seat is", "seats are")+" free.", more...)
	})
}
