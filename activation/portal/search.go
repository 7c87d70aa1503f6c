package portal

import (
	"strings"

	"muster/activation/access"
	"muster/activation/api"
	"muster/internal/web/pages"
)

var searchRoutes = map[string]handler{"GET /search": search}

var places = []pages.Place[access.Role]{
	{Name: "Sell a license", Path: "new-entitlement", Needs: access.Issuer,
		Words: "new order sale"},
	{Name: "Renew licenses", Path: "renewals", Needs: access.Issuer,
		Words: "extend expire expiring prolong"},
	{Name: "Import a table", Path: "tables", Needs: access.Issuer,
		Words: "customers licenses orders csv excel spreadsheet upload"},
	{Name: "Export a table", Path: "tables", Needs: access.Auditor,
		Words: "customers licenses csv excel spreadsheet download"},
	{Name: "Articles of the price list", Path: "catalog#templates-title", Needs: access.Auditor,
		Words: "add templates"},
	{Name: "Add a host", Path: "hosts#new-host", Needs: access.Owner,
		Words: "hosted hosting server individuals cloud"},
	{Name: "Your logo", Path: "hosts#logo-title", Needs: access.Owner,
		Words: "brand picture customers portal"},
	{Name: "Set the mail server", Path: "messages#mail-title", Needs: access.Owner,
		Words: "e-mail email smtp sender"},
	{Name: "Mails to customers", Path: "messages#texts-title", Needs: access.Auditor,
		Words: "e-mail email texts letters placeholders"},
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
	{Name: "Download a backup", Path: "signer#backup-title", Needs: access.Owner,
		Words: "back up restore"},
	{Name: "Public key", Path: "signer#key-title", Needs: access.Auditor,
		Words: "vendor fingerprint"},
}

// search finds places, customers, licenses and articles.
func search(x *pageRequest) error {
	text := strings.TrimSpace(x.R.URL.Query().Get("q"))
	if text == "" {
		return x.ShowFound("")
	}
	var customers api.CustomerList
	var entitlements api.EntitlementList
	var templates api.TemplateList
	query := pages.Query("search", text, "limit", "6")
	for path, into := range map[string]any{
		"customers" + query: &customers, "entitlements" + query: &entitlements, "templates": &templates,
	} {
		if err := x.api.Get(path, into); err != nil {
			return err
		}
	}
	tasks := pages.Found{Title: "Tasks", List: pages.PlacesFor(text, places, access.Role(x.Who.Role).Holds)}
	found := []pages.Found{tasks, {Title: "Customers"}, {Title: "Licenses"}, {Title: "Articles"}}
	add := func(kind int, name, more, path string) {
		found[kind].List = append(found[kind].List, pages.Finding{Name: name, More: more, Path: path})
	}
	for _, c := range customers.Customers {
		add(1, c.Name, c.Organization, pages.At("customers", c.Organization))
	}
	for _, e := range entitlements.Entitlements {
		add(2, e.License, e.Customer, pages.At("entitlements", e.License))
	}
	for _, t := range templates.Templates {
		if len(found[3].List) < 6 && pages.Holds(text, t.Name, t.Description) {
			add(3, t.Name, t.Description, "catalog#templates-title")
		}
	}
	return x.ShowFound(text, found...)
}
