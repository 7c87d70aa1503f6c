package portal

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"muster/admin"
	"muster/internal/web/pages"
)

func (p *Portal) searchRoutes() []route { return []route{{pattern: "GET /search", handle: p.search}} }

// foundMax is how much a search shows of a kind.
const foundMax = 6

// search finds first where something is done, then items, projects and devices, and last what the manual says.
func (p *Portal) search(x *pageRequest) error {
	text := strings.TrimSpace(x.R.URL.Query().Get("q"))
	if text == "" {
		return x.ShowFound("")
	}
	items, err := x.items()
	if err != nil {
		return err
	}
	projects, err := x.projects()
	if err != nil {
		return err
	}
	devices, err := x.devicesLike(text)
	if err != nil {
		return err
	}
	things := []pages.Found{
		someOf("Items", itemsLike(text, items), "items"+pages.Query("search", text, "show", "all")),
		someOf("Projects", projectsLike(text, projects), "projects"+pages.Query("search", text)),
		someOf("Devices", devices, "devices"+pages.Query("search", text)),
	}
	tasks := pages.Found{Title: "Tasks", List: append(remedies(text, items), x.placesFor(text)...)}
	help := someOf("Help", p.help.Find(text), "help"+pages.Query("search", text))
	return x.ShowFound(text, append(exactFirst(text, append([]pages.Found{tasks}, things...)), help)...)
}

// exactFirst puts the thing whose whole name was typed in front, since Enter opens the first one.
func exactFirst(text string, found []pages.Found) []pages.Found {
	for kind, f := range found {
		if i := slices.IndexFunc(f.List, func(f pages.Finding) bool { return strings.EqualFold(f.Name, text) }); i >= 0 {
			f.List[0], f.List[i] = f.List[i], f.List[0]
			return append([]pages.Found{f}, slices.Delete(found, kind, kind+1)...)
		}
	}
	return found
}

// someOf is the start of a list, and a link to all of it if it is longer.
func someOf(title string, list []pages.Finding, all string) pages.Found {
	if len(list) > foundMax {
		list = append(list[:foundMax], pages.Finding{Name: "All that match", Path: all})
	}
	return pages.Found{Title: title, List: list}
}

func itemsLike(text string, items []itemRow) (list []pages.Finding) {
	for i := range items {
		if r := &items[i]; pages.Holds(text, r.Name, r.Product, r.Description) {
			list = append(list, pages.Finding{Name: r.Title, More: r.Product, Path: itemPath(r.Name)})
		}
	}
	return list
}

func projectsLike(text string, projects []admin.Project) (list []pages.Finding) {
	for _, p := range projects {
		if pages.Holds(text, p.Name, p.ID) {
			list = append(list, pages.Finding{Name: p.Name, Path: pages.At("projects", p.ID)})
		}
	}
	return list
}

func (x *pageRequest) devicesLike(text string) (list []pages.Finding, err error) {
	var found admin.DevicePage
	err = x.api.Get("devices"+pages.Query("search", searched(text), "limit", strconv.Itoa(foundMax+1)), &found)
	if err != nil && pages.ProblemIn(err) == nil { // else the text can't be of a device
		return nil, err
	}
	for _, d := range found.Devices {
		list = append(list, pages.Finding{Name: cmp.Or(d.Name(), d.UUID.String()), Path: pages.At("devices", d.UUID.String())})
	}
	if len(list) > 0 || len(text) < 3 {
		return list, nil
	}
	// One that never got in is known by its refusals alone, and they take longer to read.
	refused, err := (&deviceSearch{Search: searched(text)}).refused(x)
	for _, d := range refused.Devices {
		list = append(list, pages.Finding{
			Name: cmp.Or(d.Label, d.Device), More: "refused: " + d.Text, Path: pages.At("devices", d.Device) + "?project=" + d.Project,
		})
	}
	return list, err
}
