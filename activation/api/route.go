package api

import (
	"net/http"
	"reflect"
	"slices"

	"github.com/google/jsonschema-go/jsonschema"

	"muster/activation/access"
	"muster/activation/outlook"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/accounts"
	"muster/internal/chain"
	"muster/internal/web/rest"
	"muster/license"
	"muster/license/ledger"
)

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
}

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
		s.entitlementRoutes(), s.activationRoutes(), s.fileRoutes(), s.renewalRoutes(), s.statementRoutes(),
		s.usageRoutes(), s.importRoutes(), s.summaryRoutes(), s.auditRoutes(), s.signerRoutes(), s.messageRoutes(),
		s.mailTextRoutes(), s.backupRoutes(),
	)
	return append(routes, s.description(s.staffRoutes, "muster activation API"))
}

var (
	plainText = rest.Text("text/plain")
	csvText   = rest.Text("text/csv")
	jsonLines = rest.Text("application/jsonl")
	database  = rest.File("application/vnd.sqlite3")
)

// description is the route of an API's OpenAPI document.
func (s *Server) description(routes func() []route, title string) route {
	return rest.Description(rest.About[access.Role]{
		Title: title, Version: s.Version, Description: "See docs/ACTIVATION.md.",
		SessionCookie: access.SessionCookie, Access: whoMay, Schemas: newSchemas, Routes: routes,
	})
}

func whoMay(role access.Role) string {
	if role == codeHolder {
		return "For customers: an activation code as token, or a session."
	}
	return "Role " + string(role) + "."
}

func newSchemas() *rest.Schemas {
	text := &jsonschema.Schema{Type: "string"}
	terms := &jsonschema.Schema{Type: "object", Description: "Terms of an item, under the names of the license text"}
	return rest.NewSchemas(map[reflect.Type]*jsonschema.Schema{reflect.TypeFor[license.UUID](): text, reflect.TypeFor[signer.Terms](): terms},
		map[reflect.Type]string{reflect.TypeFor[chain.Page](): "AuditPage", reflect.TypeFor[ledger.View](): "Use"})
}
