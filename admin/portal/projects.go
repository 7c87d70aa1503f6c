package portal

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"muster/admin"
	"muster/internal/web/pages"
)

func (p *Portal) projectRoutes() []route {
	return []route{
		{pattern: "GET /projects", handle: showProjects},
		{pattern: "POST /projects", handle: createProject},
		{pattern: "GET /projects/{id}", handle: showProject},
		{pattern: "POST /projects/{id}/name", handle: renameProject},
		{pattern: "POST /projects/{id}/default", handle: makeDefault},
		{pattern: "POST /projects/{id}/enabled", handle: enableProject},
		{pattern: "POST /projects/{id}/archive", handle: archiveProject},
		{pattern: "POST /projects/{id}/delete", handle: deleteProject},
		{pattern: "POST /projects/{id}/items", handle: orderItems},
		{pattern: "POST /projects/{id}/default-order", handle: defaultOrder},
		{pattern: "POST /projects/{id}/shares", handle: setShares},
		{pattern: "POST /projects/{id}/validation", handle: setValidation},
		{pattern: "POST /projects/{id}/device-labels", handle: allowLabels},
		{pattern: "POST /projects/{id}/borrowing", handle: allowBorrowing},
		{pattern: "POST /projects/{id}/allow", handle: setAllowList},
		{pattern: "POST /projects/{id}/idle", handle: setIdleTime},
		{pattern: "POST /projects/{id}/show-holders", handle: showHolders},
		{pattern: "POST /projects/{id}/password", handle: setPassword},
		{pattern: "POST /projects/{id}/end-grace", handle: endGrace},
	}
}

// projectsPage is the list of projects.
type projectsPage struct {
	Rows          []projectRow
	Search        string
	Item          string // that the projects have; "": any
	Archive       bool   // the projects in it are shown
	Pages         pages.Pager
	Any           bool
	Organizations []string // for a new project
}

// projectRow is a project with what is to be said of its items.
type projectRow struct {
	admin.Project
	Badge   badge
	InForce int // items
	Fullest *gauge
}

func showProjects(x *pageRequest) error {
	archive := x.R.URL.Query().Get("archived") == "true"
	list, err := pages.GetLong[admin.ProjectList](&x.api, fmt.Sprint("projects?archived=", archive))
	if err != nil {
		return err
	}
	items, err := x.itemsByName("")
	if err != nil {
		return err
	}
	data := projectsPage{Search: strings.TrimSpace(x.R.URL.Query().Get("search")), Archive: archive, Any: archive || len(list.Projects) > 0}
	for _, item := range items {
		if id := item.OrganizationID; id != "" {
			data.Organizations = append(data.Organizations, id)
		}
	}
	slices.Sort(data.Organizations)
	data.Organizations = slices.Compact(data.Organizations)
	data.Item = x.R.URL.Query().Get("item")
	found, pager := pages.Paged("projects", x.R.URL.Query(), data.find(list.Projects))
	data.Pages = pager
	for _, p := range found {
		data.Rows = append(data.Rows, projectRowOf(*p, items))
	}
	return x.Show("projects", "Projects", &data)
}

// find returns the projects of the search, by name.
func (d *projectsPage) find(all []admin.Project) (found []*admin.Project) {
	names := make(map[*admin.Project]string, len(all))
	for i := range all {
		p := &all[i]
		matches := strings.Contains(strings.ToLower(p.ID+" "+p.Name), strings.ToLower(d.Search))
		if matches && (d.Item == "" || slices.Contains(p.Items, d.Item)) {
			found, names[p] = append(found, p), strings.ToLower(p.Name)
		}
	}
	slices.SortFunc(found, func(a, b *admin.Project) int {
		return cmp.Or(strings.Compare(names[a], names[b]), strings.Compare(a.ID, b.ID))
	})
	return found
}

// itemsByName reads the items that a query of the API selects.
func (x *pageRequest) itemsByName(query string) (map[string]*itemRow, error) {
	rows, err := x.itemsBy(query)
	byName := map[string]*itemRow{}
	for i := range rows {
		byName[rows[i].Name] = &rows[i]
	}
	return byName, err
}

func projectRowOf(p admin.Project, items map[string]*itemRow) projectRow {
	row := projectRow{Project: p, Badge: badge{"good", "in use"}}
	for _, name := range p.Items {
		item := items[name]
		if item == nil || !item.InForce() {
			continue
		}
		row.InForce++
		if g := item.Gauge; !g.Unlimited && (row.Fullest == nil || g.Percent > row.Fullest.Percent) {
			row.Fullest = &g
		}
	}
	switch {
	case p.Archived:
		row.Badge = badge{"idle", "archived"}
	case p.Disabled:
		row.Badge = badge{"bad", "disabled"}
	case row.InForce == 0:
		row.Badge = badge{"near", "no item in force"}
	}
	return row
}

func createProject(x *pageRequest) error {
	return x.submit("create", showProjects, func() error {
		form := x.R.PostForm
		in := admin.NewProject{
			Name: form.Get("name"), OrganizationID: form.Get("organization"), Suffix: form.Get("suffix"),
			NoPassword: form.Get("open") == "yes",
		}
		var made admin.Project
		if err := x.api.Change(http.MethodPost, "projects", in, &made); err != nil {
			return err
		}
		return x.Done(pages.At("projects", made.ID)+"?tab="+tabItems, "The project "+made.Name+" is created. Add its items now.")
	})
}

// betweenLines parts the lines of a field; some people write commas.
const betweenLines = "\n,"

// partsOf are the parts of a text between any of some characters, without what is empty.
func partsOf(text, between string) []string {
	parts := []string{}
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(between, r) }) {
		if part = strings.TrimSpace(part); part != "" {
			parts = append(parts, part)
		}
	}
	return parts
}

// forPortal removes the hints at CLI commands from warnings: the portal has forms for these.
func forPortal(warnings []string) (list []string) {
	for _, w := range warnings {
		if text, _, found := strings.Cut(w, " (muster "); found && strings.HasSuffix(w, ")") {
			w = text
		}
		list = append(list, pages.Sentence(w))
	}
	return list
}
