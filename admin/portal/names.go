package portal

import (
	"cmp"
	"strings"

	"muster/admin"
	"muster/internal/itemwords"
	"muster/internal/web/pages"
	"muster/license"
)

// nameOf is what people call the item, project or device with an id; the id if it has no name. A name that can't be
// read is no reason to fail a page.
func (x *pageRequest) nameOf(id string) string {
	if _, known := x.names[id]; !known && id != "" {
		x.readNames(id)
	}
	return cmp.Or(x.names[id], id)
}

// readNames reads the name of a device, or those of all items or all projects, once for a request.
func (x *pageRequest) readNames(id string) {
	const items, projects = "all items", "all projects" // no id has a space
	x.setName(id, "")
	_, notUUID := license.ParseUUID(id)
	switch isItem := strings.Contains(id, "/"); {
	case notUUID == nil:
		var d admin.Device
		_ = x.api.Get(pages.At("devices", id), &d)
		x.setName(id, d.Name())
	case isItem && x.names[items] == "":
		x.setName(items, "read")
		_, _ = x.items()
	case !isItem && x.names[projects] == "":
		x.setName(projects, "read")
		_, _ = x.projects()
	}
}

func (x *pageRequest) setName(id, name string) {
	if x.names == nil {
		x.names = map[string]string{}
	}
	x.names[id] = name
}

// projects are all projects but those in the archive.
func (x *pageRequest) projects() ([]admin.Project, error) {
	list, err := pages.GetLong[admin.ProjectList](&x.api, "projects")
	for _, p := range list.Projects {
		x.setName(p.ID, p.Name)
	}
	return list.Projects, err
}

// items are all items with what is used of them.
func (x *pageRequest) items() ([]itemRow, error) { return x.itemsBy("") }

// itemsBy reads the items that a query of the API selects. Those with the same description get their ids added.
func (x *pageRequest) itemsBy(query string) ([]itemRow, error) {
	list, err := pages.GetLong[admin.ItemList](&x.api, "items"+query)
	if err != nil {
		return nil, err
	}
	titles := itemwords.Titles{}
	for i := range list.Items {
		titles[list.Items[i].Description]++
	}
	rows := make([]itemRow, 0, len(list.Items))
	for _, i := range list.Items {
		row := rowOf(i)
		row.Title = titles.Of(i.Description, i.Product, i.Name)
		x.setName(i.Name, row.Title)
		rows = append(rows, row)
	}
	return rows, nil
}
