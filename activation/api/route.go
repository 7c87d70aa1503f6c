package api

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"muster/activation/access"
	"muster/activation/outlook"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/accounts"
	"muster/internal/calendar"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license/ledger"
)

const day = calendar.DaySeconds

// route is one operation of the API.
type route = rest.Route[access.Role]

// codeHolder stands for the role in the routes for customers, who come with an activation code or a session.
const codeHolder access.Role = "code holder"

// apiRequest is a request and its answer.
type apiRequest struct {
	*Server
	w        http.ResponseWriter
	r        *http.Request
	route    *route
	who      accounts.Caller
	opened   []int64 // entitlements that a customer opened
	body     []byte  // of a change
	location string  // of what a change made

	statement *ledger.Statement // that the body is
	outlook   []outlook.Item    // of the statement

	hostCounts *hostCounts       // of a license that leaves its host
	packUses   map[string]uint64 // of a hosted pack that is changed, by item

	// refused stores the refusal of a payment, see [Server.noteRefusal]; nil if the change was not refused.
	refused func(*store.Tx) error
}

func (x *apiRequest) isCustomer() bool { return len(x.opened) > 0 }

// clerk makes changes in the caller's name.
func (x *apiRequest) clerk() sale.Clerk { return sale.Clerk{Office: x.office, Who: x.who.Who()} }

type requestKey struct{}

// requestOf returns what [Server.serve] has put into the context of a request.
func requestOf(r *http.Request) *apiRequest { return r.Context().Value(requestKey{}).(*apiRequest) }

// plain is a handler that writes its answer itself; out describes the answer.
func plain(f func(*apiRequest) error, out any) rest.Handler {
	return rest.Plain(func(_ http.ResponseWriter, r *http.Request) error { return f(requestOf(r)) }, out)
}

// view is a handler that reads its answer from one state of the store.
func view[Out any](f func(*apiRequest, *store.Tx) (Out, error)) rest.Handler {
	return rest.Gives(func(r *http.Request) (out Out, err error) {
		x := requestOf(r)
		err = x.Store.Read(r.Context(), func(tx *store.Tx) error {
			out, err = f(x, tx)
			return err
		})
		return out, err
	})
}

func (s *Server) staffRoutes() []route {
	routes := slices.Concat(
		s.enterRoutes(), s.accountRoutes(), s.productRoutes(), s.templateRoutes(), s.customerListRoutes(),
		s.entitlementRoutes(), s.activationRoutes(), s.fileRoutes(), s.deviceLicenseRoutes(), s.renewalRoutes(), s.statementRoutes(),
		s.usageRoutes(), s.importRoutes(), s.summaryRoutes(), s.auditRoutes(), s.signerRoutes(), s.messageRoutes(),
		s.mailTextRoutes(), s.backupRoutes(), s.hostRoutes(), s.logoRoutes(), linkRoutes(), erasureRoutes(),
		monitoringRoutes(),
		hostedRoutes("entitlements", namedEntitlement, access.Support, access.Issuer),
	)
	return append(routes, rest.Description(s.aboutStaff()))
}

var (
	plainText = rest.Text("text/plain")
	csvText   = rest.Text("text/csv")
	database  = rest.File("application/vnd.sqlite3")
)

// list reads an answer in one state of the store, and sends it.
func (x *apiRequest) list(answer any, read func(*store.Tx) error) error {
	if err := x.Store.Read(x.r.Context(), read); err != nil {
		return err
	}
	return web.WriteJSON(x.w, http.StatusOK, answer)
}

const (
	pageRows    = 100
	pageRowsMax = 1000
)

// pageOf reads the parameters of a page: newest first, below a number.
func (x *apiRequest) pageOf() (before, limit uint64, err error) {
	before, limit, err = web.PageOf(x.r, pageRows, pageRowsMax)
	if before == 0 {
		before = 1 << 62
	}
	return before, limit, err
}

// columns are what a list can be sorted by, in SQL.
type columns map[string]string

var (
	customerOrders    = columns{"name": "name COLLATE NOCASE", "organization": "organization"}
	entitlementOrders = columns{"license": "license", "state": "state", "lastDay": "expires", "customer": "customer"}
)

// sortedPage is a page of a list that is sorted by a column.
type sortedPage struct {
	order        string // in SQL; "": the newest comes first, and pages are those of pageOf
	after, limit uint64 // rows
}

// sortedBy reads the parameter "sort": a column, such as name, or -name for the last one first.
func (x *apiRequest) sortedBy(known columns) (p sortedPage, err error) {
	sort := x.r.URL.Query().Get("sort")
	if sort == "" {
		return p, nil
	}
	name, descending := strings.CutPrefix(sort, "-")
	column := known[name]
	if column == "" {
		names := slices.Sorted(maps.Keys(known))
		return p, web.BadParameter("sort", sort, words.Joined(names, "or")+", or one of them after a -")
	}
	if p.order = column + ", id"; descending {
		p.order = column + " DESC, id DESC"
	}
	p.after, p.limit, err = web.PageOf(x.r, pageRows, pageRowsMax)
	return p, err
}

// sortedRows are the rows of a page, and what asks for the next one as "before". They are chosen first and read then,
// since an index has what the lists are sorted by.
func sortedRows[T any](tx *store.Tx, kind store.Kind[T], searchTable, search string, f store.Filter, p sortedPage) (rows []store.Row[T], next int64, err error) {
	if search != "" {
		words := store.Matching(search)
		if words == "" {
			return nil, 0, nil
		}
		f.And("id IN (SELECT rowid FROM "+searchTable+" WHERE "+searchTable+" MATCH ?)", words)
	}
	chosen := "SELECT id FROM " + kind.Table + " WHERE " + f.String() + " ORDER BY " + p.order + " LIMIT ? OFFSET ?"
	rows, err = kind.All(tx, "id IN ("+chosen+") ORDER BY "+p.order, append(f.Args, p.limit, p.after)...)
	if uint64(len(rows)) == p.limit {
		next = int64(p.after + p.limit)
	}
	return rows, next, err
}
