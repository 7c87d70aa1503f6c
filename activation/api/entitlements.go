package api

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"muster/activation/access"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license/issue"
)

func (s *Server) entitlementRoutes() []route {
	return slices.Concat([]route{
		{Method: "GET", Path: "/api/v1/entitlements", Needs: access.Auditor,
			Handler: plain(listEntitlements, EntitlementList{}),
			Query:   []string{"search", "organization", "order", "host", "state", "show", "sort", "before", "limit", "format"},
			Summary: "List or search entitlements, newest first"},
		{Method: "POST", Path: "/api/v1/entitlements", Needs: access.Issuer, Handler: change(makeEntitlement),
			Status: 201, Summary: "Make an entitlement, and its customer if need be"},
		{Method: "GET", Path: "/api/v1/entitlements/{license}", Needs: access.Auditor, Handler: view(showEntitlement),
			Summary: "Show an entitlement"},
		{Method: "PATCH", Path: "/api/v1/entitlements/{license}", Needs: access.Issuer,
			Handler: change(changeEntitlement),
			Summary: "Change what an entitlement allows; an activated one gets its next license file"},
		{Method: "POST", Path: "/api/v1/entitlements/{license}/state", Needs: access.Issuer, Handler: change(setState),
			Summary: "Hand out, suspend, revoke or end an entitlement, or make it active again"},
	}, s.codeRoutes())
}

// Lists of entitlements that want attention.
const (
	showExpiring    = "expiring"    // in 30 days
	showUnactivated = "unactivated" // active, without a license file
	showWaiting     = "waiting"     // hosted, with a change that has not arrived
)

// expiringSeconds is what "soon" is.
const expiringSeconds = 30 * day

func (x *apiRequest) entitlementFilter() (search string, f filter, err error) {
	q := x.r.URL.Query()
	if organization := q.Get("organization"); organization != "" {
		f.and("organization = ?", organization)
	}
	if order := q.Get("order"); order != "" {
		f.and("doc ->> '$.order' = ?", order)
		if words := matching(order); words != "" { // the search table is the order's index
			f.and("id IN (SELECT rowid FROM entitlement_search WHERE entitlement_search MATCH ?)", words)
		}
	}
	if host := q.Get("host"); host != "" {
		f.and("host = ?", host)
	}
	if state := State(q.Get("state")); state != "" {
		if !slices.Contains([]State{Draft, Active, Suspended, Revoked, Ended}, state) {
			return "", f, web.BadParameter("state", string(state), "draft, active, suspended, revoked or ended")
		}
		f.and("state = ?", state)
	}
	switch show := q.Get("show"); show {
	case "":
	case showExpiring:
		f.and("state = 'active' AND expires BETWEEN ? AND ?", x.unix(), x.unix()+expiringSeconds)
	case showUnactivated:
		f.and("state = 'active' AND revision = 0")
	case showWaiting:
		f.and("id IN (SELECT id FROM entitlements INDEXED BY entitlements_waiting WHERE waiting IS NOT NULL)")
	default:
		return "", f, web.BadParameter("show", show, "expiring, unactivated or waiting")
	}
	if search = strings.TrimSpace(q.Get("search")); !strings.Contains(search, "@") {
		return q.Get("search"), f, nil
	}
	// The search table of entitlements has no mail addresses, and an order number may have an @ too.
	byMail := mailFilter(matching, search)
	f.and("id IN (SELECT id FROM entitlements WHERE organization IN (SELECT organization FROM customers WHERE "+
		byMail.String()+") UNION SELECT rowid FROM entitlement_search WHERE entitlement_search MATCH ?)",
		append(byMail.args, cmp.Or(matching(search), `""`))...)
	return "", f, nil
}

// entitlementRows are entitlements that a search and a filter find, newest first.
func entitlementRows(tx *store.Tx, search string, f filter, before, limit uint64) ([]store.Row[entitlement], error) {
	if search == "" {
		f.and("id < ?", before)
		return entitlements.All(tx, f.String()+" ORDER BY id DESC LIMIT ?", append(f.args, limit)...)
	}
	words := matching(search)
	if words == "" {
		return nil, nil
	}
	f.and("entitlement_search MATCH ? AND entitlement_search.rowid < ?", words, before)
	return entitlementsSearched.All(tx, f.String()+" ORDER BY entitlement_search.rowid DESC LIMIT ?", append(f.args, limit)...)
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
		var rows []store.Row[entitlement]
		if page.order != "" {
			rows, answer.Next, err = sortedRows(tx, entitlements, "entitlement_search", search, f, page)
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
			answer.Entitlements = append(answer.Entitlements, rows[i].V.view(names[rows[i].V.Organization]))
		}
		return err
	})
}

// customerNames are the names of the customers of entitlements, by organization.
func customerNames(tx *store.Tx, of []store.Row[entitlement]) (map[string]string, error) {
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
	row, err := entitlementOf(tx, x.r.PathValue("license"))
	if err != nil {
		return answer, err
	}
	answer, err = withCustomer(tx, &row.V)
	answer.Warnings = row.V.warnings(x.unix())
	if err == nil && answer.Hosting != nil {
		answer.Hosting.Newer, err = hostHasNewer(tx, &row.V)
	}
	return answer, err
}

// Amended is an entitlement after a change.
type Amended struct {
	Entitlement Entitlement  `json:"entitlement"`
	Changes     []TermChange `json:"changes"`        // of the terms
	File        *File        `json:"file,omitempty"` // the license file that the change made
	// Losses say, in a preview, what the change takes away from the customer.
	Losses []string `json:"losses,omitempty"`
	// Newer are, in a preview, terms that the license could have, and a new one would have unless they are on request. It goes
	// on without them unless a change names them.
	Newer []issue.Default `json:"newer,omitempty"`
}

// NewState is where an entitlement is to stand.
type NewState struct {
	State  State  `json:"state"`
	Reason string `json:"reason,omitempty"` // for the customer and the history
}

// steps are the states that each state may be followed by.
var steps = map[State][]State{
	Draft:     {Active, Ended},
	Active:    {Suspended, Revoked, Ended},
	Suspended: {Active, Revoked, Ended},
	Revoked:   {Active},
	Ended:     {},
}

func setState(x *apiRequest, tx *store.Tx, in NewState) (*Amended, error) {
	return x.clerk().changeState(tx, x.r.PathValue("license"), in)
}

// changeState hands out, suspends, revokes or ends a license, or makes it active again.
func (cl clerk) changeState(tx *store.Tx, id string, in NewState) (*Amended, error) {
	row, err := entitlementOf(tx, id)
	if err != nil {
		return nil, err
	}
	was := row.V.State
	if !slices.Contains(steps[was], in.State) {
		if was == Ended {
			return nil, web.Conflict("license %s has ended; extend it with a later last day instead", row.V.License)
		}
		return nil, web.Conflict("license %s is %s and can't become %q; it can become %s", row.V.License, was, in.State, joinStates(steps[was]))
	}
	before, err := withCustomer(tx, &row.V)
	if err != nil {
		return nil, err
	}
	a := licenseEdit{Amendment: Amendment{Reason: in.Reason}}
	if in.State == Revoked || in.State == Ended {
		if err := row.V.keepTerms(cl.unix()); err != nil {
			return nil, err
		}
	}
	switch {
	case in.State == Revoked:
		a.transition = revoking
	case was == Revoked:
		a.transition = reinstating
	case in.State == Ended && was != Draft && row.V.Expires > cl.unix():
		a.LastDay, a.transition = lastDay(cl.unix()+1), ending
	}
	row.V.State = in.State
	return cl.amend(tx, &row, before, &a)
}

func joinStates(states []State) string {
	names := make([]string, len(states))
	for i, s := range states {
		names[i] = string(s)
	}
	return words.Joined(names, "or")
}
