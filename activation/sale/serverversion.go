package sale

import (
	"cmp"
	"slices"
	"strings"

	"muster/activation/signer"
	"muster/internal/web"
	"muster/license"
	"muster/license/issue"
)

// The server of a customer may be older than this one. It refuses a license file with a term that it does not know. So an
// entitlement can say which version the server has; its license then has no such term.

// setServerVersion takes over what the customer's "muster --version" says; "" for any version.
func (e *Record) setServerVersion(text string) error {
	e.ServerVersion = ""
	if strings.TrimSpace(text) == "" {
		return nil
	}
	release, err := license.ParseRelease(text)
	if err != nil {
		return web.Invalid("serverVersion", "%v", err)
	}
	e.ServerVersion = release.String()
	if release == license.Today {
		e.ServerVersion = strings.Fields(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "muster "))[0]
	}
	return nil
}

// server is the release of the customer's server, as far as it is known.
func (e *Record) server() license.Release {
	release, err := license.ParseRelease(e.ServerVersion)
	if err != nil {
		return license.Today
	}
	return release
}

// fitServer leaves out the terms that the customer's server does not know. It refuses them if somebody asked for them now, in
// terms for all items or for some.
func (e *Record) fitServer(all signer.Terms, items []signer.Terms, at int64) error {
	server := e.server()
	newer := newerTerms(e.Items, server)
	if len(newer) == 0 {
		return nil
	}
	asked := slices.DeleteFunc(slices.Clone(newer), func(t license.NewerTerm) bool {
		return all[t.Field.Name] == "" && !slices.ContainsFunc(items, func(item signer.Terms) bool { return item["ItemId"] == t.Item && item[t.Field.Name] != "" })
	})
	if err := issue.CheckFor(server, asked); err != nil {
		return web.Invalid(asked[0].Field.Name, "%v; leave the term out, or have the customer upgrade to %s, and then give the new version", err, issue.NeedsFor(asked).Version())
	}
	for _, t := range newer {
		i := slices.IndexFunc(e.Items, func(item signer.Terms) bool { return item["ItemId"] == t.Item })
		delete(e.Items[i], t.Field.Name)
	}
	e.leftOut = issue.Named(newer)
	return e.settle(at)
}

// newerTerms are the terms of an entitlement's items that a release does not know.
func newerTerms(items []signer.Terms, than license.Release) (list []license.NewerTerm) {
	for _, item := range items {
		for name, value := range item {
			term := license.NewerTerm{Item: item["ItemId"], Field: license.Field{Name: name, Value: value}}
			term.ChargeWay, _ = license.ParseChargeWay(item["ChargeWay"]) // the items were checked
			if term.Since() > than {
				list = append(list, term)
			}
		}
	}
	slices.SortStableFunc(list, func(a, b license.NewerTerm) int { return cmp.Compare(a.Field.Name, b.Field.Name) })
	return list
}
