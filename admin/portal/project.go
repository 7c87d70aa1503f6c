package portal

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"muster/admin"
	"muster/internal/web/pages"
	"muster/license"
)

// projectPage is a part of what can be seen and set of a project.
type projectPage struct {
	Tab        string // which part
	ForViewer  bool   // the account may change nothing
	Project    admin.Project
	State      string // of the project, for edits: see admin's ETag
	Row        projectRow
	Items      []orderedItem     // of this page
	Search     string            // among the items
	Pages      pages.Pager       // of the items that were found
	To         string            // where changes of the items go, so that this page comes back
	Addable    []itemRow         // of its organization, that it has not: the first ones
	MoreToAdd  bool              // than Addable
	Shares     []shareRow        // of this page's items
	Key        *admin.LicenseKey // nil for viewers
	KeyProblem string            // why there is no key
	Snippets   []snippet
	Limited    bool // a validation field is set
}

// ProcessNote is the hint below the list of process names.
func (projectPage) ProcessNote() string { return admin.ProcessNamesNote }

// orderedItem is an item at its place.
type orderedItem struct {
	Row   *itemRow
	Name  string
	Place int // from 1
	Last  bool
}

// shareRow is a project's part of an item [PRJ-7].
type shareRow struct {
	Name, Unit   string
	Used         uint64 // through the project
	Reserve, Cap string // numbers; "" for none
	Quota        uint64
}

// grace is a choice of how long an old session password stays valid.
type grace struct{ Value, Text string } // seconds

// Graces are the choices.
func (*projectPage) Graces() []grace {
	return []grace{{"604800", "7 days"}, {"0", "not at all"}, {"86400", "1 day"}, {"2592000", "30 days"}, {"7776000", "90 days"}}
}

// project reads a project, and the name of its state.
func (x *pageRequest) project() (p admin.Project, state string, err error) {
	got, err := x.api.Send(pages.Message{Method: http.MethodGet, Path: pages.At("projects", x.R.PathValue("id"))}, &p)
	if err != nil {
		return p, "", err
	}
	return p, got.Header().Get("ETag"), nil
}

func showProject(x *pageRequest) error {
	p, state, err := x.project()
	if err != nil {
		return err
	}
	items, err := x.itemsByName("?project=" + url.QueryEscape(p.ID))
	if err != nil {
		return err
	}
	data := projectPage{Tab: x.projectTab(), ForViewer: !x.Admin, Project: p, State: state, Row: projectRowOf(p, items)}
	data.Limited = len(p.Validation.Domains)+len(p.Validation.Applications)+len(p.Validation.Processes) > 0
	switch data.Tab {
	case tabKey:
		first := "" // there may be no item
		if len(p.Items) > 0 {
			first = p.Items[0]
		}
		err = data.key(x, items[first])
	case tabItems:
		data.order(items, x.R.URL.Query())
		data.shares()
		if x.Admin {
			err = data.addable(x)
		}
	}
	if err != nil {
		return err
	}
	return x.Show("project", p.Name, &data)
}

// Parts of a project's page.
const (
	tabKey      = "key"
	tabItems    = "items"
	tabAccess   = "access"
	tabSettings = "settings"
)

// tabOfForm is the part in which a form stands, by the last part of the address that it is sent to.
var tabOfForm = map[string]string{
	"password": tabKey, "end-grace": tabKey,
	"items": tabItems, "default-order": tabItems, "shares": tabItems, "validation": tabAccess,
	"name": tabSettings, "device-labels": tabSettings, "borrowing": tabSettings,
	"allow": tabAccess, "idle": tabSettings, "show-holders": tabSettings,
}

// projectTab is the part of a project that is asked for, or that has the form which was sent. Only who may change the
// project sees its key.
func (x *pageRequest) projectTab() string {
	q := x.R.URL.Query()
	tab := cmp.Or(tabOfForm[path.Base(x.R.URL.Path)], q.Get("tab"))
	switch {
	case tab == "" && (q.Has("search") || q.Has("page")), !x.Admin && (tab == "" || tab == tabKey):
		return tabItems
	case tab == "":
		return tabKey
	}
	return tab
}

// partOfProject leads to a part of the project.
type partOfProject struct {
	Name, Title string
	Here        bool
}

// Tabs are the parts that the visitor may see.
func (d *projectPage) Tabs() []partOfProject {
	parts := []partOfProject{{Name: tabKey, Title: "License key"}, {Name: tabItems, Title: "Items"}, {Name: tabAccess, Title: "Who may use it"}, {Name: tabSettings, Title: "Settings"}}
	for i := range parts {
		parts[i].Here = parts[i].Name == d.Tab
	}
	if d.ForViewer {
		return parts[1:]
	}
	return parts
}

// itemsShown is how many items of a project are on a page: each has a gauge and
// buttons.
const itemsShown = 50

// order fills in the items at their places, as many as a page has.
func (d *projectPage) order(items map[string]*itemRow, q url.Values) {
	d.Search = strings.TrimSpace(q.Get("search"))
	for i, name := range d.Project.Items {
		if item := items[name]; item == nil || item.matches(d.Search, func(id string) string { return id }) {
			d.Items = append(d.Items, orderedItem{item, name, i + 1, i == len(d.Project.Items)-1})
		}
	}
	to := pages.At("projects", d.Project.ID)
	d.Items, d.Pages = pages.PagedBy(itemsShown, to, q, d.Items)
	d.To = to + "/items" + placeIn(q)
}

// placeIn is the part of a query that says what of a project is shown.
func placeIn(q url.Values) string {
	kept := url.Values{}
	for _, name := range []string{"tab", "search", "page"} {
		if q.Get(name) != "" {
			kept.Set(name, q.Get(name))
		}
	}
	if len(kept) == 0 {
		return ""
	}
	return "?" + kept.Encode()
}

// addable reads the items that could be added: a page of them, to choose from.
func (d *projectPage) addable(x *pageRequest) (err error) {
	d.Addable, err = x.itemsBy(fmt.Sprintf("?addable=%s&limit=%d", url.QueryEscape(d.Project.ID), pages.RowsShown+1))
	if d.MoreToAdd = len(d.Addable) > pages.RowsShown; d.MoreToAdd {
		d.Addable = d.Addable[:pages.RowsShown]
	}
	return err
}

// shares fills in what can be reserved and capped: items that serve other projects
// too, but those by domain, which are unlimited.
func (d *projectPage) shares() {
	for _, at := range d.Items {
		name, item := at.Name, at.Row
		i := slices.IndexFunc(d.Project.Shares, func(s admin.Share) bool { return s.Item == name })
		if item == nil || item.Way() == license.Domain || len(item.Projects) < 2 && i < 0 {
			continue
		}
		row := shareRow{Name: name, Unit: item.Unit().Many, Quota: item.Quota, Used: *item.UsedByProject}
		if item.Way().BySlot() {
			row.Unit = "at a time"
		}
		if i >= 0 {
			row.set(&d.Project.Shares[i])
		}
		d.Shares = append(d.Shares, row)
	}
}

func (r *shareRow) set(s *admin.Share) {
	if s.Reserve > 0 {
		r.Reserve = fmt.Sprint(s.Reserve)
	}
	if s.Cap != nil {
		r.Cap = fmt.Sprint(*s.Cap)
	}
}

// key reads the license key; that there is none yet is no reason not to show the
// page.
func (d *projectPage) key(x *pageRequest, first *itemRow) error {
	d.Key = &admin.LicenseKey{}
	err := x.api.Get(pages.At("projects", d.Project.ID, "key"), d.Key)
	if pages.KindOf(err) == "not-ready" {
		d.Key, d.KeyProblem = nil, err.Error()
		return nil
	}
	if err != nil {
		return err
	}
	d.Key.Warnings = forPortal(d.Key.Warnings)
	values, err := sampleOf(x, d.Key.LicenseKey, first)
	d.Snippets = snippets(values, d.Key.Addresses)
	return err
}
