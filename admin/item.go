package admin

import (
	"cmp"
	"net/http"
	"net/url"
	"time"

	"muster/admin/access"
	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/quota"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
)

// itemAPI is license items.
type itemAPI struct{ *shared }

func (a *itemAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/items", Needs: access.ScopeRead, Handler: rest.Gives(a.listItems),
			Query:  itemsQuery,
			Costly: true,
			Summary: "List the license items: all, those of a project, those that could be added to one, " +
				"or one by its name"},
		{Method: "GET", Path: "/api/v1/items/{licenseId}/{itemId}", Needs: access.ScopeRead,
			Handler: rest.Gives(a.showItem), Summary: "Show a license item"},
		{Method: "GET", Path: "/api/v1/items/{licenseId}/{itemId}/seats", Needs: access.ScopeRead,
			Handler: rest.Gives(a.showHolders),
			Query:   rest.Query{rest.Limit(holdersPage, devicesPageMax)},
			Costly:  true,
			Summary: "Show who holds the seats of an item, unused the longest first"},
		{Method: "GET", Path: "/api/v1/items/{licenseId}/{itemId}/queue", Needs: access.ScopeRead,
			Handler:  rest.Gives(a.showQueue),
			Query:    rest.Query{rest.Limit(holdersPage, devicesPageMax)},
			OnLeader: true,
			Summary:  "Show who waits for a seat of an item"},
		{Method: "POST", Path: "/api/v1/items/{licenseId}/{itemId}/free-seats", Needs: access.ScopeWrite,
			Handler: rest.Reads(a.freeUnused),
			Summary: "Free the seats that were not used for some days, as many as the license allows"},
	}
}

// Item is a license item with its terms and its use; empty lists and words
// among the terms mean that the item permits any.
type Item struct {
	Name           string `json:"name"`           // the item, as LicenseId/ItemId
	LicenseID      string `json:"licenseId"`      // the LicenseId in the license file
	ItemID         string `json:"itemId"`         // the ItemId, which is unique within the license
	OrganizationID string `json:"organizationId"` // the customer number in license files
	Description    string `json:"description"`    // the vendor's name for the item
	// One of active, not yet effective, in grace, expired, revoked and suspended.
	State     string   `json:"state"`
	Suspended string   `json:"suspended,omitempty"` // why the item is suspended; missing if it is not
	Trial     bool     `json:"trial,omitempty"`     // its license is a trial
	Removed   bool     `json:"removed,omitempty"`   // the newest revision no longer has it; the terms are those it had
	Product   string   `json:"product"`             // the product code that applications pass
	Versions  []uint16 `json:"versions"`            // the permitted major versions; empty: any
	Edition   string   `json:"edition"`             // the permitted edition; empty: any
	// Where it may run: browser, mobile, server, desktop or embedded; empty: anywhere.
	Deployment        string    `json:"deployment"`
	Modules           []string  `json:"modules"`           // the permitted modules; empty: any; "none": the base product
	ChargeWay         string    `json:"chargeWay"`         // what the quota counts
	Quota             uint64    `json:"quota"`             // the licensed number of uses or seats
	TolerancePercent  uint64    `json:"tolerancePercent"`  // the percent above the quota that are still served
	Start             time.Time `json:"start,omitzero"`    // when the item begins to serve
	Expiry            time.Time `json:"expiry,omitzero"`   // when the item expires, and its grace begins
	End               time.Time `json:"end,omitzero"`      // when its grace ends
	GraceSeconds      int64     `json:"graceSeconds"`      // how long it serves after its expiry, in seconds
	OfflineForSeconds int64     `json:"offlineForSeconds"` // how long a grant lasts without contact, in seconds; 0: as its charge way says
	// How long a server item keeps a seat without a check-in, in seconds; 0 for other charge ways.
	ActiveTimeSeconds  int64 `json:"activeTimeSeconds"`
	ActiveFromFirstUse bool  `json:"activeFromFirstUse"` // the term FromFirstUse, which has no effect on seats
	// Another item that must be valid in the same project; empty: none.
	DependsOn string `json:"dependsOn"`
	// The networks that devices may come from, such as 10.0.0.0/8; empty: any.
	Networks []string `json:"networks"`
	Domains  []string `json:"domains"` // the web domains that a domain item covers
	// Shared domains, such as force.com, whose subdomains count separately.
	ExtraSuffixes       []string `json:"extraSuffixes"`
	SeatsFreedByHandMax uint64   `json:"seatsFreedByHandMax"` // how many seats can be freed early in 30 days [DEV-4]
	// Scans or pages that one device counts in a slot; more is disputed [SCAN-3].
	SlotCeiling uint64 `json:"slotCeiling,omitempty"`
	// Scans or pages that are set aside for a device; it uses no more before it reports [SCAN-4].
	Credit uint32 `json:"credit,omitempty"`
	// A grant holds only on the machine that it was given to [CLI-13].
	MachineBound    bool  `json:"machineBound,omitempty"`
	MachinesPerUser uint8 `json:"machinesPerUser,omitempty"` // on how many machines one person can have a seat [USER-1]
	// The permitted use above the quota, in device-slots or instance-slots of 3 minutes [CDEV-2].
	OveruseBudget uint64 `json:"overuseBudget,omitempty"`
	// The tokens that each module of a token pool costs; "none" is the base product [MOD-3].
	Tokens map[string]uint16 `json:"tokens,omitempty"`
	// With updatesUntil: applications that state no day of release are refused [FILE-7].
	UndatedRefused bool `json:"undatedRefused,omitempty"`
	// The vendor's own terms for the application, by name [VAL-1].
	Values map[string]string `json:"values,omitempty"`
	// Releases of the application after this day (YYYY-MM-DD) are refused [OWN-1].
	UpdatesUntil  string `json:"updatesUntil,omitempty"`
	BorrowSeconds int64  `json:"borrowSeconds,omitempty"` // how long a seat can be borrowed, in seconds [BORROW-1]
	// How often the quota starts again: month or year; missing: never [PER-1].
	Every          string   `json:"every,omitempty"`
	DeviceLicenses bool     `json:"deviceLicenses,omitempty"` // device licenses can be issued for it now [ALONE-2]
	Revoked        bool     `json:"revoked"`                  // the vendor has withdrawn the item
	Projects       []string `json:"projects"`                 // the ids of the projects that it serves
	Usage          Usage    `json:"usage"`                    // what the server has counted
	// When it runs out; in lists, as of the last evaluation of alerts.
	Forecast *Forecast `json:"forecast,omitempty"`
	// The forecast together with its supply, or with a renewal that starts early; of a supply, only the lead has it.
	JointForecast *Forecast `json:"jointForecast,omitempty"`
	// The sum of the items that serve the same requests; missing if no other quota adds to this one [STAT-8].
	Supply *Supply `json:"supply,omitempty"`
	// An item that has room when this one is full, as LicenseId/ItemId; missing if there is none.
	Fallback string `json:"fallback,omitempty"`
	// The item that takes over after its end; missing if there is none.
	Successor *Successor `json:"successor,omitempty"`
	// The quota that would have been enough; only for an item with seats, and not in lists.
	QuotaNeeded *QuotaNeeded `json:"enough,omitempty"`
	// How many seats can be freed; only for an item with seats, and not in lists.
	Freeing *Freeing `json:"freeing,omitempty"`
	// In the list of a project's items: seats held, or scans and pages.
	UsedByProject *uint64 `json:"usedByProject,omitempty"`
}

// Usage is what was counted of an item.
type Usage struct {
	Uses           uint64 `json:"uses"`           // scans or pages in the item's life, or in the period of its quota
	Held           uint64 `json:"held"`           // how many seats, instances or tokens are held; for scans and pages, how many devices have a valid grant
	Authorizations uint64 `json:"authorizations"` // how many check-ins were granted
	Reports        uint64 `json:"reports"`        // how many reports of use were counted
	// Scans or pages above a device's ceiling that await the operator's decision [SCAN-3].
	Disputed uint64 `json:"disputed,omitempty"`
	// Scans or pages of a Credit that devices may have used, and can still report [SCAN-4].
	SetAside uint64 `json:"setAside,omitempty"`
	// Scans or pages of a Credit that were not reported when grants ended; they count as used.
	NotReported uint64 `json:"notReported,omitempty"`
	Withdrawn   uint64 `json:"withdrawn,omitempty"` // the part of uses that the operator rejected after it was counted
	// The scans or pages that count against the quota: uses + notReported - withdrawn.
	Charged   uint64 `json:"charged,omitempty"`
	Unlimited uint64 `json:"unlimited,omitempty"` // how many grants went to applications that ignore the Credit
	// Device-slots or instance-slots drawn from the overuse budget [CDEV-2].
	Overuse uint64 `json:"overuse"`
	// The quota with its tolerance; from there on, devices get error 120 [SCAN-2], [DEV-3].
	Limit   uint64 `json:"limit"`
	Waiting uint64 `json:"waiting,omitempty"` // how many devices are in the queue for a seat [WAIT-1]
	// The tokens that each module of a token pool holds now; they add up to held [MOD-3].
	Tokens map[string]uint64 `json:"tokens,omitempty"`
	// Seats beyond the quota, a cap or a reserve: they are not renewed [SEAT-1].
	Surplus uint64 `json:"surplus,omitempty"`

	// When the current period began, if the quota starts again [PER-1].
	PeriodFrom time.Time `json:"periodFrom,omitzero"`
	PeriodTo   time.Time `json:"periodTo,omitzero"`   // the first moment after the current period
	AllUses    uint64    `json:"allUses,omitempty"`   // the scans or pages of all periods, if the quota starts again
	NextPeriod time.Time `json:"nextPeriod,omitzero"` // when the quota starts again; missing in the last period [PER-2]
}

// ItemList is the answer to GET items, in the order in which they first came.
type ItemList struct {
	Items []Item `json:"items"`          // the matching items, in the order of their first import
	Next  uint32 `json:"next,omitempty"` // send it as the parameter "after" for the next page; missing on the last page
}

func (a *itemAPI) listItems(r *http.Request) (ItemList, error) {
	cat, err := a.catalog()
	if err != nil {
		return ItemList{}, err
	}
	items, err := itemsAskedFor(cat, r)
	if err != nil {
		return ItemList{}, err
	}
	page, next, err := listPage(r, items)
	if err != nil {
		return ItemList{}, err
	}
	answer := ItemList{Items: make([]Item, 0, len(page)), Next: next}
	p, _ := cat.FindProject(r.URL.Query().Get("project")) // nil if none is given
	now := a.now()                                        // a system call
	succession := cat.SuccessionAt(now)
	for _, item := range page {
		view, cover := itemView(cat, item, now), succession.Of(item)
		view.setCover(cover)
		view.Forecast, view.JointForecast = a.outlooks.Forecast(item, now), a.outlooks.JointForecast(item, cover, now)
		if p != nil {
			view.UsedByProject = new(item.UsedBy(p))
		}
		answer.Items = append(answer.Items, view)
	}
	return answer, nil
}

// itemsAskedFor are the items of a list by ordinal, nil for the others.
func itemsAskedFor(cat *catalog.Catalog, r *http.Request) ([]*catalog.Item, error) {
	q := r.URL.Query()
	switch {
	case q.Has("item") && (q.Has("project") || q.Has("addable")):
		return nil, web.BadParameter("item", q.Get("item"), "either item, project or addable")
	case q.Has("item"):
		return namedItems(cat, r)
	}
	items, err := selectedItems(cat, q)
	if err != nil || q.Get("project") != "" { // a project has all that it has
		return items, err
	}
	return listed(r, items, func(i *catalog.Item) bool { return i.License.Archived })
}

// selectedItems are the items by ordinal that a query asks for, nil for the others:
// "project" names one that has them, "addable" one that could.
func selectedItems(cat *catalog.Catalog, q url.Values) ([]*catalog.Item, error) {
	id := cmp.Or(q.Get("project"), q.Get("addable"))
	switch {
	case id == "":
		return cat.Items, nil
	case q.Get("project") != "" && q.Get("addable") != "":
		return nil, web.BadParameter("addable", q.Get("addable"), "either project or addable")
	}
	p, err := cat.FindProject(id)
	if err != nil {
		return nil, err
	}
	selected := make([]*catalog.Item, len(cat.Items))
	for _, item := range p.Items {
		selected[item.Ordinal] = item
	}
	if q.Get("project") != "" {
		return selected, nil
	}
	for ordinal, item := range cat.Items {
		if item == nil || selected[ordinal] != nil || item.Removed || item.License.File.OrganizationID != p.Organization {
			item = nil
		}
		selected[ordinal] = item
	}
	return selected, nil
}

func (a *itemAPI) showItem(r *http.Request) (Item, error) {
	cat, err := a.catalog()
	if err != nil {
		return Item{}, err
	}
	item, err := itemOf(cat, r)
	if err != nil {
		return Item{}, err
	}
	now := a.now()
	view, cover := itemView(cat, item, now), cat.SuccessionAt(now).Of(item)
	view.setCover(cover)
	err = a.read(r.Context(), cat, func(rd *usage.Reader) {
		rd.Forecast(item, func(f *Forecast) { view.Forecast = f })
		rd.JointForecast(item, cover, func(f *Forecast) { view.JointForecast = f })
		if item.Product != "" && item.TakesSeats() {
			rd.QuotaNeeded(item, func(q *QuotaNeeded) { view.QuotaNeeded = q })
			rd.Do(func(c *engine.Core) { view.Freeing = new(freeingOf(c, item)) })
		}
	})
	return view, err
}

// itemOf is the item that a path names.
func itemOf(cat *catalog.Catalog, r *http.Request) (*catalog.Item, error) {
	item, err := cat.FindItem(r.PathValue("licenseId") + "/" + r.PathValue("itemId"))
	if err != nil {
		return nil, web.NotFound("%s", err.Error())
	}
	return item, nil
}

// namedItems are the items by ordinal that the parameters "item" name, nil for the others. Without one they are all.
func namedItems(cat *catalog.Catalog, r *http.Request) ([]*catalog.Item, error) {
	names := r.URL.Query()["item"]
	if len(names) == 0 {
		return cat.Items, nil
	}
	items := make([]*catalog.Item, len(cat.Items))
	for _, name := range names {
		if name == "" {
			continue
		}
		item, err := usage.ItemNamed(cat, name, "item")
		if err != nil {
			return nil, err
		}
		items[item.Ordinal] = item
	}
	return items, nil
}

func itemView(cat *catalog.Catalog, i *catalog.Item, now int64) Item {
	view := Item{
		Name: i.Name(), LicenseID: i.License.File.LicenseID, ItemID: i.ID, OrganizationID: i.License.File.OrganizationID,
		State: i.State(now), Suspended: i.License.Suspended, Removed: i.Removed, Trial: i.IsTrial(),
		Versions: []uint16{}, Modules: []string{}, Networks: []string{}, Domains: []string{}, ExtraSuffixes: []string{},
		Projects: []string{}, Usage: usageView(cat, i),
	}
	for _, ordinal := range cat.ItemProjects(i) {
		view.Projects = append(view.Projects, cat.Projects[ordinal].ID)
	}
	if i.Product != "" { // else its license file can't be read, see Suspended
		view.setTerms(i)
		view.Usage.Surplus = cat.Surplus(i, now)
		view.DeviceLicenses = engine.DeviceLicenseEnd(i, now) != 0
	}
	return view
}

// setTerms fills in what the vendor signed.
func (v *Item) setTerms(i *catalog.Item) {
	v.Description, v.Product, v.Edition, v.Deployment = i.Description, i.Product, i.Edition, i.Deployment
	v.Versions, v.Modules = append(v.Versions, i.Versions...), append(v.Modules, i.Modules...)
	v.ChargeWay, v.Quota, v.TolerancePercent = i.ChargeWay.String(), i.Quota, i.TolerancePercent()
	v.Start, v.Expiry, v.End, v.GraceSeconds = words.UnixTime(i.Start), words.UnixTime(i.Expiry), words.UnixTime(i.End()), i.Grace
	v.OfflineForSeconds, v.ActiveTimeSeconds, v.ActiveFromFirstUse = min(i.OfflineLimit(), i.GrantSeconds()), i.ActiveTime, i.FromFirstUse
	v.DependsOn, v.Revoked = i.DependsOn, i.Revoked
	for _, network := range i.Networks {
		v.Networks = append(v.Networks, network.String())
	}
	v.Domains, v.ExtraSuffixes = append(v.Domains, i.Domains...), append(v.ExtraSuffixes, i.ExtraSuffixes...)
	v.SeatsFreedByHandMax = i.FreeCapSeats()
	v.SlotCeiling, v.Credit, v.MachineBound = i.Ceiling, i.Credit, i.MachineBound
	v.MachinesPerUser, v.UndatedRefused = i.MachinesPerUser, i.UndatedRefused
	if i.IsTokenPool() {
		v.Tokens = make(map[string]uint16, len(i.Tokens))
		for _, cost := range i.Tokens {
			v.Tokens[cost.Module] = cost.Tokens
		}
	}
	v.Values, v.BorrowSeconds, v.Every = i.Values.Map(), i.Borrow, i.Every.String()
	if i.UpdatesUntil != 0 {
		v.UpdatesUntil = license.DayBefore(i.UpdatesUntil)
	}
	if i.ChargeWay.BySlot() {
		v.OveruseBudget = i.OveruseSlots()
	}
}

func usageView(cat *catalog.Catalog, i *catalog.Item) Usage {
	u := Usage{
		Held:           i.Usage.Held.Load(),
		Authorizations: i.Usage.Authorizations.Load(), Reports: i.Usage.Reports.Load(),
		Overuse: i.Usage.Overuse.Load(), Disputed: i.Usage.Disputed.Load(),
		SetAside: i.Usage.SetAside.Load(), Unlimited: i.Usage.Unlimited.Load(),
		Waiting: i.Usage.Waiting.Load(), Tokens: cat.HeldTokens(i),
	}
	if from := i.Usage.PeriodFrom.Load(); from != 0 {
		u.PeriodFrom, u.PeriodTo, u.AllUses = words.UnixTime(from), words.UnixTime(i.PeriodAt(from).To), i.Usage.AllUses.Load()
		u.NextPeriod = words.UnixTime(i.NextPeriod(from))
	}
	u.setUse(i, i.Usage.Use())
	if i.Product != "" {
		u.Limit = i.Limit()
	}
	return u
}

func (u *Usage) setUse(i *catalog.Item, use quota.Use) {
	u.Uses, u.NotReported, u.Withdrawn = use.Counted, use.NotReported, use.Rejected
	if i.ChargeWay.Metered() {
		u.Charged = use.Used()
	}
}

// Used is Charged, also for items with seats, whose answers leave that field out.
func (u Usage) Used() uint64 {
	return quota.Use{Counted: u.Uses, NotReported: u.NotReported, Rejected: u.Withdrawn}.Used()
}

// Share is a project's part of an item that serves other projects too [PRJ-7],
// in the unit of the item's quota.
type Share struct {
	Item string `json:"item"` // the item, as LicenseId/ItemId
	// How much is kept for the project, in the unit of the quota; default: 0.
	Reserve uint64 `json:"reserve" api:"optional"`
	// The most that the project gets, in the unit of the quota; missing: no cap.
	Cap  *uint64 `json:"cap,omitempty"`
	Used uint64  `json:"used,omitempty"` // how much of the quota the project uses; only in answers
}

func shareViews(p *catalog.Project) []Share {
	views := []Share{}
	for _, item := range p.Items {
		for _, s := range p.Shares {
			if s.Item == item.Ordinal {
				views = append(views, Share{Item: item.Name(), Reserve: s.Reserve, Cap: s.Cap, Used: item.UsedBy(p)})
			}
		}
	}
	return views
}

// editShares is the change of shares as the engine takes it.
func (in *ProjectChange) editShares(cat *catalog.Catalog, edit *catalog.ProjectEdit) error {
	if in.Shares == nil {
		return nil
	}
	edit.Shares = []catalog.Share{} // none, not unchanged
	for _, s := range *in.Shares {
		item, err := usage.ItemNamed(cat, s.Item, "shares.item")
		if err != nil {
			return err
		}
		edit.Shares = append(edit.Shares, catalog.Share{Item: item.Ordinal, Reserve: s.Reserve, Cap: s.Cap})
	}
	return nil
}
