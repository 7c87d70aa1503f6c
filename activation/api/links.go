package api

import (
	"net/url"
	"strings"
	"unicode"

	"muster/activation/access"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// Links lead from the customers' pages and mails to the vendor. In a change, a missing one stays, and "" removes it.
type Links struct {
	Shop    string `json:"shop,omitempty"`    // the URL where customers buy and renew
	Billing string `json:"billing,omitempty"` // the URL where subscribers pay an open invoice, change their card or cancel
	Support string `json:"support,omitempty"` // the URL where customers ask for help; it may be a mailto: link
	Privacy string `json:"privacy,omitempty"` // the URL of the privacy notice
}

const (
	linksSetting = "links"
	linkMax      = 500 // bytes
)

func linkRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/links", Needs: access.Auditor, Handler: view(showLinks),
			Summary: "Show the links to your shop, billing page, support and privacy notice"},
		{Method: "PATCH", Path: "/api/v1/links", Needs: access.Owner, Handler: changeReading(setLinks),
			Summary: "Set the links on the customers' pages and in emails"},
	}
}

func showLinks(_ *apiRequest, tx *store.Tx) (Links, error) { return linksOf(tx) }

func linksOf(tx *store.Tx) (l Links, err error) {
	err = tx.Setting(linksSetting, &l)
	return l, err
}

func setLinks(x *apiRequest, tx *store.Tx, read rest.Reader[Links]) (Links, error) {
	before, err := linksOf(tx)
	if err != nil {
		return before, err
	}
	in := before
	if err := read(&in); err != nil {
		return in, err
	}
	for _, link := range []struct {
		field string
		url   *string
	}{{"shop", &in.Shop}, {"billing", &in.Billing}, {"support", &in.Support}, {"privacy", &in.Privacy}} {
		*link.url = strings.TrimSpace(*link.url)
		if err := checkLink(link.field, *link.url); err != nil {
			return in, err
		}
	}
	if err := tx.Set(linksSetting, in); err != nil {
		return in, err
	}
	return in, x.record(tx, "links.set", "links", before, in)
}

func checkLink(field, link string) error {
	if link == "" || len(link) <= linkMax && isLink(link) {
		return nil
	}
	return web.Invalid(field, "the %s link is not valid; give a whole address such as https://example.com/%[1]s or "+
		"mailto:%[1]s@example.com, of at most %d bytes", field, linkMax)
}

func isLink(text string) bool {
	u, err := url.Parse(text)
	if err != nil || strings.ContainsFunc(text, unicode.IsSpace) {
		return false
	}
	if u.Scheme == "mailto" {
		return strings.Contains(u.Opaque, "@")
	}
	return (u.Scheme == "https" || u.Scheme == "http") && u.Hostname() != "" && u.User == nil
}
