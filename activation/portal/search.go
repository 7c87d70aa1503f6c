package portal

import (
	"slices"
	"strings"

	"muster/activation/access"
	"muster/activation/api"
	"muster/internal/web/pages"
)

var searchRoutes = map[string]handler{"GET /search": search}

// place is where something is done, with the other words by which people look for it.
type place struct {
	name, path string
	needs      access.Role
	words      string
}

var places = []place{
	{"Sell a license", "new-entitlement", access.Issuer, "new order sale"},
	{"Renew licenses", "renewals", access.Issuer, "extend expire expiring prolong"},
	{"Import a table", "tables", access.Issuer, "customers licenses orders csv excel spreadsheet upload"},
	{"Export a table", "tables", access.Auditor, "customers licenses csv excel spreadsheet download"},
	{"Articles of the price list", "catalog#templates-title", access.Auditor, "add templates"},
	{"Set the mail server", "messages#mail-title", access.Owner, "e-mail email smtp sender"},
	{"Mails to customers", "messages#texts-title", access.Auditor, "e-mail email texts letters placeholders"},
	{"Webhooks", "messages#hooks-title", access.Auditor, "shop erp events"},
	{"Change your password", "security#own-title", access.Auditor, "login"},
	{"Passkeys and authenticator app", "security#factor-title", access.Auditor, "2fa mfa totp two-factor login"},
	{"Accounts of your staff", "security#accounts-title", access.Owner, "add users colleagues roles reset password"},
	{"API tokens", "security#tokens-title", access.Owner, "shop"},
	{"Download a backup", "signer#backup-title", access.Owner, "back up restore"},
	{"Public key", "signer#key-title", access.Auditor, "vendor fingerprint"},
}

func (x *pageRequest) placesFor(text string) pages.Found {
	found := pages.Found{Title: "Places"}
	for _, p := range places {
		if access.Role(x.Who.Role).Holds(p.needs) && beginsWords(text, p.name+" "+p.words) {
			found.List = append(found.List, pages.Finding{Name: p.name, Path: p.path})
		}
	}
	return found
}

// beginsWords reports whether each word of a search is the beginning of a word in a text.
func beginsWords(search, text string) bool {
	text = " " + strings.ToLower(text)
	return !slices.ContainsFunc(strings.Fields(strings.ToLower(search)), func(word string) bool {
		return !strings.Contains(text, " "+word)
	})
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
	found := []pages.Found{x.placesFor(text), {Title: "Customers"}, {Title: "Licenses"}, {Title: "Articles"}}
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
