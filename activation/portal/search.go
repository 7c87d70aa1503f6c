package portal

import (
	"strings"

	"muster/activation/api"
	"muster/internal/web/pages"
)

var searchRoutes = map[string]handler{"GET /search": search}

// search finds customers, entitlements, and what is in the catalog.
func search(x *pageRequest) error {
	text := strings.TrimSpace(x.R.URL.Query().Get("q"))
	if text == "" {
		return x.ShowFound("")
	}
	var customers api.CustomerList
	var entitlements api.EntitlementList
	var templates api.TemplateList
	for path, into := range map[string]any{"customers": &customers, "entitlements": &entitlements} {
		if err := x.api.Get(path+pages.Query("search", text, "limit", "6"), into); err != nil {
			return err
		}
	}
	if err := x.api.Get("templates", &templates); err != nil {
		return err
	}
	found := []pages.Found{{Title: "Customers"}, {Title: "Entitlements"}, {Title: "Products"}}
	for _, c := range customers.Customers {
		found[0].List = append(found[0].List, pages.Finding{Name: c.Name, More: c.Organization, Path: pages.At("customers", c.Organization)})
	}
	for _, e := range entitlements.Entitlements {
		found[1].List = append(found[1].List, pages.Finding{Name: e.License, More: e.Customer, Path: pages.At("entitlements", e.License)})
	}
	for _, t := range templates.Templates {
		if len(found[2].List) < 6 && pages.Holds(text, t.Name, t.Description) {
			found[2].List = append(found[2].List, pages.Finding{Name: t.Name, More: t.Description, Path: "catalog"})
		}
	}
	return x.ShowFound(text, found...)
}
