package portal

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/admin"
	"muster/internal/itemwords"
	"muster/internal/web/pages"
	"muster/internal/words"
	"muster/license"
)

func (p *Portal) itemRoutes() []route {
	return []route{
		{pattern: "GET /items", handle: showItems},
		{pattern: "GET /items/{licenseId}/{itemId}", handle: showItem},
		{pattern: "POST /items/{licenseId}/{itemId}/disputed", handle: settleDisputed},
		{pattern: "POST /items/{licenseId}/{itemId}/archive", handle: archiveLicense},
	}
}

// itemsPage is the list of items, as it was asked for.
type itemsPage struct {
	Search, Show, Sort string
	Counts             map[string]int // items by filter
	Rows               []*itemRow
	Pages              pages.Pager
	Any                bool
	Revoked            int // items of projects that the list hides, though devices may ask for them
}

// itemFilters are what the list can be narrowed to [OPS-1].
var itemFilters = map[string]func(*itemRow) bool{
	"active":  func(r *itemRow) bool { return !r.Removed && (r.InForce() || r.State == "not yet effective") },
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
	if itemFilters[data.Show] == nil {
		data.Show = "active"
	}
	order := itemSorts[data.Sort]
	if order == nil {
		data.Sort, order = "used", itemSorts["used"]
	}
	for i := range rows {
		if !rows[i].matches(data.Search, x.nameOf) {
			continue
		}
		for name, filter := range itemFilters {
			if filter(&rows[i]) {
				data.Counts[name]++
			}
		}
		if itemFilters[data.Show](&rows[i]) {
			data.Rows = append(data.Rows, &rows[i])
		} else if data.Show == "active" && rows[i].State == "revoked" && len(rows[i].Projects) > 0 {
			data.Revoked++
		}
	}
	sortItems(data.Rows, order)
	data.Rows, data.Pages = pages.Paged("items", q, data.Rows)
	return x.Show("items", "Items", &data)
}

// sortItems sorts by an order, and then by title.
func sortItems(rows []*itemRow, order func(a, b *itemRow) int) {
	titles := make(map[*itemRow]string, len(rows))
	for _, r := range rows {
		titles[r] = strings.ToLower(r.Title)
	}
	slices.SortStableFunc(rows, func(a, b *itemRow) int {
		return cmp.Or(order(a, b), strings.Compare(titles[a], titles[b]))
	})
}

// matches says whether every word of a search stands somewhere in the item.
func (r *itemRow) matches(search string, nameOf func(id string) string) bool {
	if search == "" {
		return true
	}
	terms := slices.Concat([]string{r.Name, r.Description, r.Product, r.Edition, r.Deployment, r.ChargeWay, r.OrganizationID, r.State, r.Badge.Text}, r.Modules, r.Projects)
	if r.Usage.Waiting > 0 {
		terms = append(terms, "waiting")
	}
	for _, id := range r.Projects {
		terms = append(terms, nameOf(id))
	}
	text := strings.ToLower(strings.Join(terms, " "))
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
	Terms    []admin.Term
	Chart    *pages.Chart // nil: nothing was used
	Queue    admin.Queue
	Disputed admin.RecordList
}

// PeriodStatistics is the query of the statistics for the present period of the item's quota.
func (p *itemPage) PeriodStatistics() string {
	u := &p.Item.Usage
	return pages.Query("item", p.Item.Name, "zone", "UTC",
		"from", u.PeriodFrom.Format(time.DateOnly), "to", u.PeriodTo.AddDate(0, 0, -1).Format(time.DateOnly))
}

// moduleRow is a module of a token pool.
type moduleRow struct {
	Module, Name string
	Cost         uint16 // 0: a revision has removed it
	Held         uint64
}

// Modules are those of a token pool, by name.
func (p *itemPage) Modules() (rows []moduleRow) {
	held := p.Item.Usage.Tokens
	for _, module := range slices.Sorted(maps.Keys(held)) {
		rows = append(rows, moduleRow{module, license.ModulesInWords(module), p.Item.Tokens[module], held[module]})
	}
	return rows
}

// TokenStatistics is the query of the statistics for the modules of a token pool.
func (p *itemPage) TokenStatistics() string {
	return pages.Query("measure", "tokens", "item", p.Item.Name)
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
	if item.Usage.Waiting > 0 {
		if err := x.api.Get(itemPath(item.Name)+"/queue", &data.Queue); err != nil {
			return err
		}
	}
	if item.Usage.Disputed > 0 {
		if err := x.api.Get(itemPath(item.Name)+"/disputed", &data.Disputed); err != nil {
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
	if p.Chart = x.chartOf(&s); p.Chart != nil && p.HasSeats() {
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

// Disputes are the newest of the disputed reports.
func (p *itemPage) Disputes() []admin.Record {
	return p.Disputed.Records[:min(len(p.Disputed.Records), 10)]
}

// Outlook is the forecast, nil if the quota is used already: the sentence below the title says that.
func (p *itemPage) Outlook() *admin.Forecast {
	if p.Item.Gauge.Spent() && p.Item.JointForecast == nil {
		return nil
	}
	return p.Item.Outlook()
}

// Counts says what the item's charge way counts.
func (p *itemPage) Counts() string { return itemwords.Counts(p.Item.Way()) }

// Ended says that the item no longer serves devices, so its license may go to the archive.
func (p *itemPage) Ended() bool { return !p.Item.InForce() && p.Item.State != "not yet effective" }

// HasSeats says whether devices hold seats on the item.
func (p *itemPage) HasSeats() bool { return !p.Item.Way().Metered() && p.Item.Way() != license.Domain }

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
			list = append(list, ahead{words.Day(at), text, days, 900 * days / aheadDays, r.Name, r.Title, tone})
		}
	}
	for i := range rows {
		r := &rows[i]
		if !r.InForce() {
			continue
		}
		if !r.Renewed() {
			add(r.Expiry.Add(-time.Second), r, "near", "ends") // on its last day
		}
		if f := r.Outlook(); f != nil && f.BeforeExpiry && f.Day != "" {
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
	return "in " + words.Plural(a.Days, "day", "days")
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
			return x.Done(path, "Nothing was decided.",
				words.Plural(now, "use is", "uses are")+" disputed now, and not "+words.Number(shown)+": look at it again.")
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
