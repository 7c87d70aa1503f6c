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
			Query: []string{"project", "addable", "item", "archived", "after", "limit"},
			Summary: "List the license items: all, those of a project, those that could be added to one, " +
				"or one by its name"},
		{Method: "GET", Path: "/api/v1/items/{licenseId}/{itemId}", Needs: access.ScopeRead,
			Handler: rest.Gives(a.showItem), Summary: "Show a license item"},
		{Method: "GET", Path: "/api/v1/items/{licenseId}/{itemId}/seats", Needs: access.ScopeRead,
			Handler: rest.Gives(a.showHolders), Query: []string{"limit"},
			Summary: "Show who holds the seats of an item, unused the longest first"},
		{Method: "GET", Path: "/api/v1/items/{licenseId}/{itemId}/queue", Needs: access.ScopeRead,
			Handler: rest.Gives(a.showQueue), Query: []string{"limit"}, OnLeader: true,
			Summary: "Show who waits for a seat of an item"},
		{Method: "POST", Path: "/api/v1/items/{licenseId}/{itemId}/free-seats", Needs: access.ScopeWrite,
			Handler: rest.Reads(a.freeUnused),
			Summary: "Free the seats that were not used for some days, as many as the license allows"},
	}
}

// Item is a license item with its terms and its use; empty lists and words
// among the terms mean that the item permits any.
type Item struct {
	Name                string            `json:"name"` // LicenseId/ItemId
	LicenseID           string            `json:"licenseId"`
	ItemID              string            `json:"itemId"`
	OrganizationID      string            `json:"organizationId"`
	Description         string            `json:"description"`
	State               string            `json:"state"`               // active, not yet effective, in grace, expired, revoked, suspended
	Suspended           string            `json:"suspended,omitempty"` // why
	Trial               bool              `json:"trial,omitempty"`     // its license is one
	Removed             bool              `json:"removed,omitempty"`   // the newest revision no longer has it; the terms are those it had
	Product             string            `json:"product"`
	Versions            []uint16          `json:"versions"`
	Edition             string            `json:"edition"`
	Deployment          string            `json:"deployment"`
	Modules             []string          `json:"modules"`
	ChargeWay           string            `json:"chargeWay"`
	Quota               uint64            `json:"quota"`
	TolerancePercent    uint64            `json:"tolerancePercent"`
	Start               time.Time         `json:"start,omitzero"`
	Expiry              time.Time         `json:"expiry,omitzero"`
	End                 time.Time         `json:"end,omitzero"` // of the grace
	GraceSeconds        int64             `json:"graceSeconds"`
	OfflineForSeconds   int64             `json:"offlineForSeconds"`
	ActiveTimeSeconds   int64             `json:"activeTimeSeconds"`
	ActiveFromFirstUse  bool              `json:"activeFromFirstUse"`
	DependsOn           string            `json:"dependsOn"`
	Networks            []string          `json:"networks"`
	Domains             []string          `json:"domains"`
	ExtraSuffixes       []string          `json:"extraSuffixes"`
	SeatsFreedByHandMax uint64            `json:"seatsFreedByHandMax"`       // in 30 days [DEV-4]
	SlotCeiling         uint64            `json:"slotCeiling,omitempty"`     // scans or pages that one device counts in a slot; more is disputed [SCAN-3]
	Credit              uint32            `json:"credit,omitempty"`          // scans or pages that are set aside for a device; it uses no more before it reports [SCAN-4]
	MachineBound        bool              `json:"machineBound,omitempty"`    // a grant holds only on the machine that it was given to [CLI-13]
	MachinesPerUser     uint8             `json:"machinesPerUser,omitempty"` // on which one person can have a seat [USER-1]
	OveruseBudget       uint64            `json:"overuseBudget,omitempty"`   // device-slots or instance-slots, of items that count by slot [CDEV-2]
	Values              map[string]string `json:"values,omitempty"`          // the vendor's own [VAL-1]
	UpdatesUntil        string            `json:"updatesUntil,omitempty"`    // last day; later releases of the application are refused [OWN-1]
	BorrowSeconds       int64             `json:"borrowSeconds,omitempty"`   // for how long a seat can be borrowed [BORROW-1]
	Every               string            `json:"every,omitempty"`           // month or year: the quota starts again [PER-1]
	DeviceLicenses      bool              `json:"deviceLicenses,omitempty"`  // can be issued for it now [ALONE-2]
	Revoked             bool              `json:"revoked"`
	Projects            []string          `json:"projects"`
	Usage               Usage             `json:"usage"`
	Forecast            *Forecast         `json:"forecast,omitempty"`      // of items that can run out; in lists as of the last evaluation of alerts
	QuotaNeeded         *QuotaNeeded      `json:"enough,omitempty"`        // of one item with seats that is shown alone
	Freeing             *Freeing          `json:"freeing,omitempty"`       // likewise
	UsedByProject       *uint64           `json:"usedByProject,omitempty"` // in the list of a project's items: seats held, or scans and pages
}

// Usage is what was counted of an item.
type Usage struct {
	Uses           uint64 `json:"uses"` // scans or pages in the item's life, or in the period of its quota
	Held           uint64 `json:"held"` // devices with a seat; of scan and page with a grant that still lasts
	Authorizations uint64 `json:"authorizations"`
	Reports        uint64 `json:"reports"`
	Disputed       uint64 `json:"disputed,omitempty"`    // above the ceiling of a device and slot, not decided yet [SCAN-3]
	SetAside       uint64 `json:"setAside,omitempty"`    // devices may have used it, and have time to report it [SCAN-4]
	NotReported    uint64 `json:"notReported,omitempty"` // was set aside when grants ended; it counts as used
	Withdrawn      uint64 `json:"withdrawn,omitempty"`   // among uses, and rejected by the operator after it was counted
	Charged        uint64 `json:"charged,omitempty"`     // against the quota: uses + unreported - rejected
	Unlimited      uint64 `json:"unlimited,omitempty"`   // grants of applications that do not hold to what is set aside
	Overuse        uint64 `json:"overuse"`               // device-slots or instance-slots drawn from the budget [CDEV-2]
	Limit          uint64 `json:"limit"`                 // quota with tolerance: from there on devices get 120 [SCAN-2], [DEV-3]
	Waiting        uint64 `json:"waiting,omitempty"`     // devices in the queue for a seat [WAIT-1]
	Surplus        uint64 `json:"surplus,omitempty"`     // seats beyond the quota, a cap or a reserve: they are not renewed [SEAT-1]

	// Of a quota that starts again: its period, the end excluded, and the uses of all periods [PER-1].
	PeriodFrom time.Time `json:"periodFrom,omitzero"`
	PeriodTo   time.Time `json:"periodTo,omitzero"`
	AllUses    uint64    `json:"allUses,omitempty"`
	NextPeriod time.Time `json:"nextPeriod,omitzero"` // when the quota starts again; missing in the last period [PER-2]
}

// ItemList is the answer to GET items, in the order in which they first came.
type ItemList struct {
	Items []Item `json:"items"`
	Next  uint32 `json:"next,omitempty"` // give it as "after" for more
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
	for _, item := range page {
		view := itemView(cat, item, now)
		view.Forecast = a.outlooks.Forecast(item, now)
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
	view := itemView(cat, item, a.now())
	err = a.read(r.Context(), cat, func(rd *usage.Reader) {
		rd.Forecast(item, func(f *Forecast) { view.Forecast = f })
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
		Projects: []string{}, Usage: usageView(i),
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
	v.MachinesPerUser = i.MachinesPerUser
	v.Values, v.BorrowSeconds, v.Every = i.Values.Map(), i.Borrow, i.Every.String()
	if i.UpdatesUntil != 0 {
		v.UpdatesUntil = license.DayBefore(i.UpdatesUntil)
	}
	if i.ChargeWay.BySlot() {
		v.OveruseBudget = i.OveruseSlots()
	}
}

func usageView(i *catalog.Item) Usage {
	u := Usage{
		Held:           i.Usage.Held.Load(),
		Authorizations: i.Usage.Authorizations.Load(), Reports: i.Usage.Reports.Load(),
		Overuse: i.Usage.Overuse.Load(), Disputed: i.Usage.Disputed.Load(),
		SetAside: i.Usage.SetAside.Load(), Unlimited: i.Usage.Unlimited.Load(),
		Waiting: i.Usage.Waiting.Load(),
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

// Used is Charged, also for servers up to 0.3.0, which leave it out where it equals Uses.
func (u Usage) Used() uint64 {
	return quota.Use{Counted: u.Uses, NotReported: u.NotReported, Rejected: u.Withdrawn}.Used()
}

// Share is a project's part of an item that serves other projects too [PRJ-7],
// in the unit of the item's quota.
type Share struct {
	Item    string  `json:"item"`           // LicenseId/ItemId
	Reserve uint64  `json:"reserve"`        // kept free for the project
	Cap     *uint64 `json:"cap,omitempty"`  // the project gets no more; missing: no cap
	Used    uint64  `json:"used,omitempty"` // through this project; in answers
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
