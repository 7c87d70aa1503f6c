package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"muster/activation/access"
	"muster/activation/outlook"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/forecast"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
	"muster/license/ledger"
)

// serverOutlook is what the newest statement of a server says of its licenses, as it is stored.
type serverOutlook struct {
	Server license.UUID   `json:"server"`
	Items  []outlook.Item `json:"items"`
}

var outlooks = store.Kind[serverOutlook]{Table: "outlooks"}

// Usage is how an item of a license fits what is used, by the newest usage statement [PLAN-5].
type Usage struct {
	License      string `json:"license"`               // the LicenseId in the license file
	Organization string `json:"organization"`          // the customer number in license files
	Customer     string `json:"customer"`              // the name of the buyer
	Item         string `json:"item"`                  // the ItemId, which is unique within the license
	Description  string `json:"description,omitempty"` // the vendor's name for the item
	Product      string `json:"product,omitempty"`     // the product code that applications pass
	ChargeWay    string `json:"chargeWay"`             // what the quota counts
	Quota        uint64 `json:"quota"`                 // the licensed number of uses or seats
	// The scans or pages used, or the most seats at a time in the last 90 days.
	Used    uint64      `json:"used"`
	Fit     outlook.Fit `json:"fit"`     // how the quota fits the use
	Why     string      `json:"why"`     // the reason for the fit, in words
	Made    time.Time   `json:"made"`    // when the server made the statement
	LastDay string      `json:"lastDay"` // the last valid day, as YYYY-MM-DD
	// The quota that the item needs at this pace if it is renewed for a year. It includes earlier scans and
	// pages. Missing with too little history.
	Renewal uint64 `json:"renewal,omitempty"`
	// How the field renewal relates to the need: at-least if the quota has limited the use, otherwise estimate.
	RenewalKind forecast.Kind `json:"renewalKind,omitempty"`
	// The field renewal of each item of the license, by ItemId.
	Renewals     map[string]uint64 `json:"renewals,omitempty"`
	RenewedUntil string            `json:"renewedUntil"` // the last day after a renewal for a year, as YYYY-MM-DD
	// Sole says that the license has no other item: its quota can be changed as a whole.
	Sole    bool `json:"sole,omitempty"`
	Partial bool `json:"partial,omitempty"` // the field used may be too low, because some days are not known
}

// UsageList is the answer to GET usage, with those first that need a look.
type UsageList struct {
	Counts []FitCount `json:"counts"` // the number of items with each fit, whatever the filter
	Usage  []Usage    `json:"usage"`  // the matching items, those that need attention first
}

// FitCount is how many items fit in a way.
type FitCount struct {
	Fit   outlook.Fit `json:"fit"`   // how the quota fits the use
	Count int         `json:"count"` // how many items have this fit
}

func (s *Server) usageRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/usage", Needs: access.Auditor, Handler: plain(listUsage, UsageList{}),
			Query:   usageQuery,
			Costly:  true,
			Summary: "List the licenses that are too small or hardly used, according to usage statements"},
	}
}

// judged is an item of an active license.
type judged struct {
	outlook.Item
	fit outlook.Fit
	end int64 // of the license
}

func listUsage(x *apiRequest) error {
	_, limit, err := x.pageOf()
	if err != nil {
		return err
	}
	fit := outlook.Fit(x.r.URL.Query().Get("fit"))
	if fit != "" && !slices.Contains(outlook.AllFits, fit) {
		return web.Invalid("fit", "fit %q: expected full, outgrows, unused, fits or unknown", fit)
	}
	if x.asTable() {
		limit = 1 << 62
	}
	answer := UsageList{Counts: []FitCount{}, Usage: []Usage{}}
	err = x.Store.Read(x.r.Context(), func(tx *store.Tx) error {
		all, err := judgeAll(tx)
		if err != nil {
			return err
		}
		for _, f := range outlook.AllFits {
			answer.Counts = append(answer.Counts, FitCount{f, countFit(all, f)})
		}
		renewals := renewalsOf(all)
		for i := range all {
			if uint64(len(answer.Usage)) < limit && (fit == "" || all[i].fit == fit) {
				u, err := all[i].view(tx)
				if err != nil {
					return err
				}
				u.Renewals = renewals[u.License]
				answer.Usage = append(answer.Usage, u)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return web.WriteTable(x.w, x.r, answer, "usage", true, func(row func(...string)) {
		row("license", "organization", "customer", "item", "charge way", "quota", "used", "fit", "why", "statement",
			"last day", "quota for a year", "kind of quota")
		for _, u := range answer.Usage {
			used := fmt.Sprint(u.Used)
			if u.Partial && u.Used == 0 {
				used = "not known"
			}
			row(u.License, u.Organization, u.Customer, u.Item, u.ChargeWay, fmt.Sprint(u.Quota), used,
				string(u.Fit), u.Why, u.Made.Format(time.DateOnly), u.LastDay, fmt.Sprint(u.Renewal),
				string(u.RenewalKind))
		}
	})
}

// renewalsOf are the quotas for a year, by license and item.
func renewalsOf(all []judged) map[string]map[string]uint64 {
	licenses := map[string]map[string]uint64{}
	for i := range all {
		if n := all[i].renewal(); n > 0 {
			if licenses[all[i].License] == nil {
				licenses[all[i].License] = map[string]uint64{}
			}
			licenses[all[i].License][all[i].Item.Item] = n
		}
	}
	return licenses
}

func countFit(all []judged, f outlook.Fit) (n int) {
	for i := range all {
		if all[i].fit == f {
			n++
		}
	}
	return n
}

// term is since when a license is activated, when it ends, and what its items allow.
type term struct {
	from, to int64
	quotas   map[string]uint64 // by item id
	ownEnds  map[string]int64  // of the add-ons that have one
}

// termsOf are the terms of the active licenses of each server. A statement counts for these alone:
// a customer's server could name licenses of others.
func termsOf(tx *store.Tx) (map[string]map[string]term, error) {
	terms := map[string]map[string]term{}
	err := tx.Each(`SELECT s.uuid, e.license, coalesce(e.doc ->> '$.activated', 0), e.expires, e.doc -> '$.items',
		coalesce(e.doc -> '$.ownEnds', '[]') FROM outlooks o
		JOIN servers s ON s.uuid = o.server JOIN entitlements e ON e.id = s.entitlement WHERE e.state = 'active'`, nil, func(scan func(...any) error) error {
		var server, id string
		var t term
		var itemsText, ownEndsText []byte
		var items []signer.Terms
		var ownEnds []string
		err := scan(&server, &id, &t.from, &t.to, &itemsText, &ownEndsText)
		if err == nil {
			err = errors.Join(json.Unmarshal(itemsText, &items), json.Unmarshal(ownEndsText, &ownEnds))
		}
		t.quotas, t.ownEnds = map[string]uint64{}, map[string]int64{}
		for i, item := range items {
			if slices.Contains(ownEnds, item["ItemId"]) {
				t.ownEnds[item["ItemId"]] = sale.SpanOf(items[i : i+1]).Expiry
			}
			t.quotas[item["ItemId"]], _ = strconv.ParseUint(item["Quota"], 10, 64) // 0: there is none
		}
		if terms[server] == nil {
			terms[server] = map[string]term{}
		}
		terms[server][id] = t
		return err
	})
	return terms, err
}

// judgeAll judges the items of all active licenses of which there is a statement.
func judgeAll(tx *store.Tx) ([]judged, error) {
	rows, err := outlooks.All(tx, "true")
	if err != nil {
		return nil, err
	}
	terms, err := termsOf(tx)
	if err != nil {
		return nil, err
	}
	type key struct{ license, item string }
	newest := map[key]judged{} // several servers of a license may have one
	for _, row := range rows {
		of := terms[row.V.Server.String()]
		for _, i := range row.V.Items {
			t, active := of[i.License]
			if k := (key{i.License, i.Item}); active && i.Made >= newest[k].Made {
				i = i.Under(t.quotas[i.Item])
				newest[k] = judged{i, i.Judge(t.from, cmp.Or(t.ownEnds[i.Item], t.to)), t.to}
			}
		}
	}
	all := make([]judged, 0, len(newest))
	for _, j := range newest {
		all = append(all, j)
	}
	slices.SortFunc(all, func(a, b judged) int {
		return cmp.Or(
			cmp.Compare(slices.Index(outlook.AllFits, a.fit), slices.Index(outlook.AllFits, b.fit)),
			cmp.Compare(a.reached(a.Days), b.reached(b.Days)), cmp.Compare(a.License, b.License), cmp.Compare(a.Item.Item, b.Item.Item),
		)
	})
	return all, nil
}

// outgrownCount is how many items are outgrown, and when that was counted.
type outgrownCount struct {
	n  int
	at int64 // unix seconds
}

// outgrownFor is how long a count holds, seconds: with ten thousand statements it takes half a
// second.
const outgrownFor = 600

// countOutgrown counts the items whose quota is reached, or will be before the license ends.
func (s *Server) countOutgrown(tx *store.Tx) (int, error) {
	if last := s.outgrown.Load(); last != nil && last.at > s.unix()-outgrownFor {
		return last.n, nil
	}
	all, err := judgeAll(tx)
	if err != nil {
		return 0, err
	}
	n := countFit(all, outlook.Full) + countFit(all, outlook.Outgrows)
	s.outgrown.Store(&outgrownCount{n, s.unix()})
	return n, nil
}

// reached is the moment so many days after the statement.
func (j *judged) reached(days int) int64 { return j.Made + int64(days)*day }

// renewed is when the license ends if it is renewed for a year.
func (j *judged) renewed() int64 { return sale.LaterEnd(j.end, 12, 0) }

// renewal is the quota that the license needs then. Of one without an end, it is that for a year from now.
func (j *judged) renewal() uint64 {
	if j.end == sale.NoEnd {
		return j.Renewal(j.Made + 365*day)
	}
	return j.Renewal(j.renewed())
}

func (j *judged) view(tx *store.Tx) (Usage, error) {
	row, err := sale.RecordOf(tx, j.License)
	if err != nil {
		return Usage{}, err
	}
	customer, err := sale.CustomerOf(tx, row.V.Organization)
	var item signer.Terms
	if i := slices.IndexFunc(row.V.Items, func(t signer.Terms) bool { return t["ItemId"] == j.Item.Item }); i >= 0 {
		item = row.V.Items[i]
	}
	u := Usage{
		License: j.License, Organization: row.V.Organization, Customer: customer.Name,
		Item: j.Item.Item, Description: item["Description"], Product: item["Product"],
		ChargeWay: j.ChargeWay, Quota: j.Quota, Used: j.Used, Partial: j.Partial,
		Fit: j.fit, Why: j.why(), Made: words.UnixTime(j.Made), LastDay: sale.LastDay(j.end),
		Renewal: j.renewal(), RenewedUntil: sale.LastDay(j.renewed()), Sole: len(row.V.Items) == 1,
	}
	if u.Renewal > 0 {
		u.RenewalKind = j.RenewalKind()
	}
	return u, err
}

// why says in a sentence how an item was judged.
func (j *judged) why() string {
	if j.Partial && !j.Unlimited() {
		return j.reason() + "; the use of some of the last 90 days is not known"
	}
	return j.reason()
}

func (j *judged) reason() string {
	date := func(days int) string { return time.Unix(j.reached(days), 0).UTC().Format(time.DateOnly) }
	quota := words.Number(j.Quota)
	switch {
	case j.Unlimited():
		return "its use is unlimited"
	case j.Skipped && j.fit == outlook.Unknown:
		return fmt.Sprintf("only the %d fullest items of a server get a forecast", outlook.ForecastsMax)
	case j.Every != "" && j.fit != outlook.Unknown:
		return fmt.Sprintf("up to %s of %s a %s were used in the last 90 days; at this pace, a %[3]s needs %s",
			words.Number(j.Used), quota, j.Every, j.RenewalKind().Of(j.InPeriod()))
	case j.fit == outlook.Full && j.Metered:
		return "all " + quota + " are used"
	case j.fit == outlook.Full:
		return fmt.Sprintf("%s of %s were in use at a time in the last 90 days", words.Number(j.Used), quota)
	case j.fit == outlook.Unknown && j.Metered:
		return fmt.Sprintf("its statement has less than %d days of use, too few to look ahead", forecast.HistoryMin)
	case j.fit == outlook.Unknown:
		return fmt.Sprintf("its statement has less than %d days of use, too few to look ahead", forecast.LevelHistoryMin)
	case j.fit == outlook.Outgrows:
		return fmt.Sprintf("at the pace of the last weeks it reaches its quota on %s (%s to %s)", date(j.Days), date(j.Early), date(j.Late))
	case !j.Metered:
		return fmt.Sprintf("at most %s of %s were in use at a time in the last 90 days", words.Number(j.Used), quota)
	case j.fit == outlook.Unused:
		return fmt.Sprintf("%s of %s are used, and a year needs %s at this pace", words.Number(j.Used), quota, words.Number(j.Year))
	}
	return "at the pace of the last weeks its quota lasts until it ends"
}

// readOutlook reads a statement, with the items of its server's active licenses first. It holds no transaction
// meanwhile.
func (s *Server) readOutlook(ctx context.Context, st *ledger.Statement) ([]outlook.Item, error) {
	const query = `SELECT e.license || '/' || coalesce(i.value ->> '$.ItemId', '') FROM servers s
		JOIN entitlements e ON e.id = s.entitlement, json_each(e.doc, '$.items') i
		WHERE s.uuid = ? AND e.state = 'active'`
	active := map[string]bool{}
	err := s.Store.Read(ctx, func(tx *store.Tx) error {
		return tx.Each(query, []any{st.Server.UUID().String()}, func(scan func(...any) error) error {
			var name string
			err := scan(&name)
			active[name] = true
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	return outlook.Read(st, active), nil
}

// keepOutlook keeps what the newest statement of a server says.
func (s *Server) keepOutlook(tx *store.Tx, server license.UUID, items []outlook.Item) error {
	row, found, err := outlooks.One(tx, "server = ?", server.String())
	if err != nil {
		return err
	}
	tx.Done = append(tx.Done, func() { s.outgrown.Store(nil) })
	row.V = serverOutlook{server, items}
	if !found {
		_, err = outlooks.Add(tx, &row.V)
		return err
	}
	return outlooks.Put(tx, &row)
}

// readOldStatements reads statements that were kept by a version without outlooks. Others can write
// between.
func (s *Server) readOldStatements(ctx context.Context) error {
	for {
		var rows []store.Row[statement]
		err := s.Store.Read(ctx, func(tx *store.Tx) (err error) {
			rows, err = statements.All(tx, "server NOT IN (SELECT server FROM outlooks) LIMIT 10")
			return err
		})
		if err != nil || len(rows) == 0 {
			return err
		}
		for i := range rows {
			items := []outlook.Item{}
			if st, err := ledger.Parse([]byte(rows[i].V.Text)); err == nil { // else it says nothing, once
				if items, err = s.readOutlook(ctx, st); err != nil {
					return err
				}
			}
			err := s.Store.Write(ctx, func(tx *store.Tx) error {
				if _, newer, err := outlooks.One(tx, "server = ?", rows[i].V.Server.String()); newer || err != nil {
					return err
				}
				return s.keepOutlook(tx, rows[i].V.Server, items)
			})
			if err != nil {
				return err
			}
		}
	}
}
