package portal

import (
	"cmp"
	"strconv"
	"strings"

	"muster/activation/access"
	"muster/activation/api"
	"muster/internal/web/help"
	"muster/internal/web/pages"
)

// helpStart is the heading in the manual's index on which Help opens.
const helpStart = "sell"

// foundMax is how much a search shows of a kind.
const foundMax = 6

// searchRoutes are the search and the manual, which it finds too.
func searchRoutes(manual *help.Help) map[string]handler {
	routes := map[string]handler{"GET /search": func(x *pageRequest) error { return search(x, manual) }}
	for _, pattern := range help.Patterns {
		routes[pattern] = func(x *pageRequest) error { return manual.Show(&x.Request) }
	}
	return routes
}

var places = []pages.Place[access.Role]{
	{Name: "Sell a license", Path: "new-entitlement", Needs: access.Issuer,
		Words: "new order sale"},
	{Name: "Renew licenses", Path: "renewals", Needs: access.Issuer,
		Words: "extend expire expiring prolong"},
	{Name: "Import a table", Path: "tables", Needs: access.Issuer,
		Words: "customers licenses orders csv excel spreadsheet upload"},
	{Name: "Export a table", Path: "tables", Needs: access.Auditor,
		Words: "customers licenses csv excel spreadsheet download"},
	{Name: "Templates", Path: "catalog#templates-title", Needs: access.Auditor,
		Words: "add articles price list"},
	{Name: "Add a host", Path: "hosts#new-host", Needs: access.Owner,
		Words: "hosted hosting server individuals cloud"},
	{Name: "Your logo", Path: logoPath, Needs: access.Owner,
		Words: "brand picture customers portal"},
	{Name: "Links for your customers", Path: logoPath + "#links-title", Needs: access.Owner,
		Words: "shop billing support privacy"},
	{Name: "Set the mail server", Path: "messages#mail-title", Needs: access.Owner,
		Words: "e-mail smtp sender"},
	{Name: "Emails to customers", Path: "messages#texts-title", Needs: access.Auditor,
		Words: "mails e-mail texts letters placeholders"},
	{Name: "Webhooks", Path: "messages#hooks-title", Needs: access.Auditor,
		Words: "shop erp events"},
	{Name: "Change your password", Path: "security#own-title", Needs: access.Auditor,
		Words: "login"},
	{Name: "Passkeys and authenticator app", Path: "security#factor-title", Needs: access.Auditor,
		Words: "2fa mfa totp two-factor login"},
	{Name: "Accounts of your staff", Path: "security#accounts-title", Needs: access.Owner,
		Words: "add users colleagues roles reset password"},
	{Name: "API tokens", Path: "security#tokens-title", Needs: access.Owner,
		Words: "shop"},
	{Name: "Download a backup", Path: backupPath, Needs: access.Owner,
		Words: "back up restore"},
	{Name: "Public key", Path: "signer#key-title", Needs: access.Auditor,
		Words: "vendor fingerprint"},
}

// search finds places, customers, licenses, articles, products, and last what the manual says.
func search(x *pageRequest, manual *help.Help) error {
	text := strings.TrimSpace(x.R.URL.Query().Get("q"))
	if text == "" {
		return x.ShowFound("")
	}
	var customers api.CustomerList
	var entitlements api.EntitlementList
	var templates api.TemplateList
	var products api.ProductList
	query := pages.Query("search", text, "limit", strconv.Itoa(foundMax))
	err := x.getAll(map[string]any{
		"customers" + query: &customers, "entitlements" + query: &entitlements,
		"templates": &templates, "products": &products,
	})
	if err != nil {
		return err
	}
	tasks := pages.Found{Title: "Tasks", List: pages.PlacesFor(text, places, access.Role(x.Who.Role).Holds)}
	found := []pages.Found{tasks, {Title: "Customers"}, {Title: "Licenses"}, {Title: "Templates"}, {Title: "Products"}}
	add := func(kind int, name, more, path string) {
		found[kind].List = append(found[kind].List, pages.Finding{Name: name, More: more, Path: path})
	}
	for _, c := range customers.Customers {
		add(1, c.Name, c.Organization, pages.At("customers", c.Organization))
	}
	for _, e := range entitlements.Entitlements {
		add(2, cmp.Or(e.Template, "License")+" for "+e.Customer, e.License, pages.At("entitlements", e.License))
	}
	for _, t := range templates.Templates {
		if len(found[3].List) < foundMax && pages.Holds(text, t.Name, t.Description) {
			add(3, t.Name, t.Description, "catalog#templates-title")
		}
	}
	for _, p := range products.Products {
		if len(found[4].List) < foundMax && pages.Holds(text, p.Name, p.Code) {
			add(4, p.Name, p.Code, "catalog#products-title")
		}
	}
	hits := manual.Find(text)
	return x.ShowFound(text, append(found, pages.Found{Title: "Help", List: hits[:min(len(hits), foundMax)]})...)
}
