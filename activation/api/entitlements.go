package api

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"muster/activation/access"
	"muster/activation/hostsync"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
)

func (s *Server) entitlementRoutes() []route {
	return slices.Concat([]route{
		{Method: "GET", Path: "/api/v1/entitlements", Needs: access.Auditor,
			Handler: plain(listEntitlements, EntitlementList{}),
			Query:   entitlementsQuery,
			Costly:  true,
			Summary: "List or search licenses, newest first"},
		{Method: "POST", Path: "/api/v1/entitlements", Needs: access.Issuer, Handler: change(makeEntitlement),
			Status: 201, Summary: "Create a license, and its customer if needed; a repeated order returns the existing license"},
		{Method: "POST", Path: "/api/v1/sale-facts", Needs: access.Issuer, Handler: change(takeFacts),
			Summary: "Send the current facts of a sale, which create or update its license; older facts are ignored"},
		{Method: "GET", Path: "/api/v1/entitlements/{license}", Needs: access.Auditor, Handler: view(showEntitlement),
			Summary: "Show a license"},
		{Method: "PATCH", Path: "/api/v1/entitlements/{license}", Needs: access.Issuer,
			Handler: changeReadingAfter(readPackUses, changeEntitlement),
			Summary: "Change what a license allows; an activated one gets its next license file"},
		{Method: "POST", Path: "/api/v1/entitlements/{license}/state", Needs: access.Issuer, Handler: change(setState),
			Summary: "Hand out, suspend, revoke, end or reactivate a license"},
	}, s.codeRoutes(), undeliveredRoutes())
}

// Lists of entitlements that want attention.
const (
	showExpiring    = "expiring"    // in 30 days
	showUnactivated = "unactivated" // active, without a license file
	showUnused      = "unused"      // unactivated, or hosted and without a first device
	showWaiting     = "waiting"     // hosted, with a change that has not arrived
)

const unusedEntitlements = "entitlements INDEXED BY entitlements_unused WHERE first_use IS NULL AND state = 'active'"

// expiringSeconds is what "soon" is.
const expiringSeconds = 30 * day

// expiringBetween selects the licenses that need a renewal between two moments.
const expiringBetween = "state = 'active' AND expires BETWEEN ? AND ? AND " + sale.NotRecurring

func (x *apiRequest) entitlementFilter() (search string, f store.Filter, err error) {
	q := x.r.URL.Query()
	if organization := q.Get("organization"); organization != "" {
		f.And("organization = ?", organization)
	}
	if order := q.Get("order"); order != "" {
		f.And("doc ->> '$.order' = ?", order)
	}
	if host := q.Get("host"); host != "" {
		f.And("host = ?", host)
	}
	if state := State(q.Get("state")); state != "" {
		if !slices.Contains([]State{Draft, Active, Suspended, Revoked, Ended}, state) {
			return "", f, web.BadParameter("state", string(state), "draft, active, suspended, revoked or ended")
		}
		if len(f.Args) > 0 { // the index of the customer, order or host finds far fewer
			f.And("+state = ?", state)
		} else {
			f.And("state = ?", state)
		}
	}
	switch show := q.Get("show"); show {
	case "":
	case showExpiring:
		f.And(expiringBetween, x.unix(), x.unix()+expiringSeconds)
	case showUnactivated:
		f.And("state = 'active' AND revision = 0")
	case showUnused:
		f.And("id IN (SELECT id FROM " + unusedEntitlements + ")")
	case showWaiting:
		f.And("id IN (SELECT id FROM entitlements INDEXED BY entitlements_waiting WHERE waiting IS NOT NULL)")
	default:
		return "", f, web.BadParameter("show", show, "expiring, unactivated, unused or waiting")
	}
	if search = strings.TrimSpace(q.Get("search")); !strings.Contains(search, "@") {
		return q.Get("search"), f, nil
	}
	// The search table of entitlements has no mail addresses, and an order number may have an @ too.
	byMail := sale.MailFilter(store.Matching, search)
	f.And("id IN (SELECT id FROM entitlements WHERE organization IN (SELECT organization FROM customers WHERE "+
		byMail.String()+") UNION SELECT rowid FROM entitlement_search WHERE entitlement_search MATCH ? "+
		"UNION SELECT id FROM entitlements WHERE "+sale.WithOwnContact+")",
		append(byMail.Args, cmp.Or(store.Matching(search), `""`), search)...)
	return "", f, nil
}

// entitlementRows are entitlements that a search and a filter find, newest first.
func entitlementRows(tx *store.Tx, search string, f store.Filter, before, limit uint64) ([]store.Row[sale.Record], error) {
	if search == "" {
		f.And("id < ?", before)
		return sale.Records.All(tx, f.String()+" ORDER BY id DESC LIMIT ?", append(f.Args, limit)...)
	}
	words := store.Matching(search)
	if words == "" {
		return nil, nil
	}
	f.And("entitlement_search MATCH ? AND entitlement_search.rowid < ?", words, before)
	return sale.RecordsSearched.All(tx, f.String()+" ORDER BY entitlement_search.rowid DESC LIMIT ?", append(f.Args, limit)...)
}

func listEntitlements(x *apiRequest) error {
	before, limit, err := x.pageOf()
	if err != nil {
		return err
	}
	search, f, err := x.entitlementFilter()
	if err != nil {
		return err
	}
	if x.asTable() {
		return x.exportEntitlements(search, f)
	}
	page, err := x.sortedBy(entitlementOrders)
	if err != nil {
		return err
	}
	answer := EntitlementList{Entitlements: []Entitlement{}}
	return x.list(&answer, func(tx *store.Tx) (err error) {
		var rows []store.Row[sale.Record]
		if page.order != "" {
			rows, answer.Next, err = sortedRows(tx, sale.Records, "entitlement_search", search, f, page)
		} else {
			rows, err = entitlementRows(tx, search, f, before, limit)
			answer.Next = nextOf(rows, limit)
		}
		if err != nil {
			return err
		}
		if answer.All, _, err = store.Value[int](tx, "SELECT coalesce(sum(n), 0) FROM tallies WHERE name <> 'customers'"); err != nil {
			return err
		}
		names, err := customerNames(tx, rows)
		for i := range rows {
			answer.Entitlements = append(answer.Entitlements, rows[i].V.View(names[rows[i].V.Organization]))
		}
		return err
	})
}

// customerNames are the names of the customers of entitlements, by organization.
func customerNames(tx *store.Tx, of []store.Row[sale.Record]) (map[string]string, error) {
	organizations := []string{}
	for i := range of {
		organizations = append(organizations, of[i].V.Organization)
	}
	list, err := json.Marshal(organizations)
	if err != nil {
		return nil, err
	}
	names := map[string]string{}
	return names, tx.Each("SELECT organization, name FROM customers WHERE organization IN (SELECT value FROM json_each(?))", []any{string(list)}, func(scan func(...any) error) error {
		var organization, name string
		err := scan(&organization, &name)
		names[organization] = name
		return err
	})
}

func showEntitlement(x *apiRequest, tx *store.Tx) (answer Entitlement, err error) {
	row, err := sale.RecordOf(tx, x.r.PathValue("license"))
	if err != nil {
		return answer, err
	}
	answer, err = sale.WithCustomer(tx, &row.V)
	answer.Warnings, answer.Permits = row.V.Warnings(x.unix()), row.V.Permits()
	if err == nil && answer.Hosting != nil {
		answer.Hosting.Newer, err = hostsync.HostHasNewer(tx, &row.V)
		if !answer.Hosting.Waiting.IsZero() {
			answer.Hosting.Error = cmp.Or(x.backups.WhyHeld(), answer.Hosting.Error)
		}
	}
	return answer, err
}

func setState(x *apiRequest, tx *store.Tx, in NewState) (*Amended, error) {
	return x.clerk().SetState(tx, x.r.PathValue("license"), in)
}

func makeEntitlement(x *apiRequest, tx *store.Tx, in Order) (Entitlement, error) {
	made, err := x.clerk().TakeOrder(tx, in)
	if err != nil && x.isShop() {
		x.refused = func(tx *store.Tx) error { return x.office.NoteRefusedOrder(tx, in, err) }
	}
	x.location = "/api/v1/entitlements/" + made.License
	return made, err
}

func takeFacts(x *apiRequest, tx *store.Tx, in Facts) (FactsTaken, error) {
	taken, err := x.clerk().TakeFacts(tx, in)
	if err != nil {
		x.refused = func(tx *store.Tx) error { return x.office.NoteRefusedFacts(tx, in, err) }
	}
	return taken, err
}

func changeEntitlement(x *apiRequest, tx *store.Tx, read rest.Reader[Amendment]) (*Amended, error) {
	in := Amendment{Used: x.packUses}
	if err := read(&in); err != nil {
		return nil, err
	}
	license := x.r.PathValue("license")
	amended, err := x.clerk().Amend(tx, license, in)
	switch {
	case !x.isShop():
		return amended, err
	case err != nil:
		x.refused = func(tx *store.Tx) error { return x.office.NoteRenewal(tx, license, &in, err) }
		return nil, err
	}
	return amended, x.office.NoteRenewal(tx, license, &in, nil)
}

// readPackUses asks the host how much of a pack is used. A change does not depend on the host, so it never fails.
func readPackUses(x *apiRequest) error {
	h, err := finder(namedEntitlement).hostedLicense(x)
	if err != nil || !h.IsHosted() || !h.IsPack() {
		return nil
	}
	_ = h.ask(x, func(ctx context.Context) error {
		items, err := h.use(ctx, "", x.unix())
		x.packUses = map[string]uint64{}
		for _, item := range items {
			x.packUses[item.ID] = item.Used
		}
		return err
	})
	return nil
}

// EntitlementList is the answer to GET entitlements, newest first unless it is sorted.
type EntitlementList struct {
	Entitlements []Entitlement `json:"entitlements"` // one page of the matching licenses
	// Send it as the parameter "before" for the next page; missing on the last page.
	Next int64 `json:"next,omitempty"`
	All  int   `json:"all"` // the number of all licenses, whatever the filter
}
