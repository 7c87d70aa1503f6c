// Package rest is what our HTTP APIs share: routes that describe themselves.
//
// An API is a list of [Route]. Each has a [Handler], which is made from a function such as
//
//	func (a *projectAPI) createProject(r *http.Request, in NewProject) (Project, error)
//
// The handler reads and writes the JSON. [Description] describes the API in OpenAPI 3.1, from
// the routes and the types of these functions, so the description can't fall behind.
//
// [Mux] serves the routes, and refuses unknown methods and paths. For each request the server
// checks the caller's role, calls [Route.Check] and [Route.Serve], and answers their errors.
package rest

import (
	"net/http"
	"slices"

	"muster/internal/web"
)

// Route is one operation of an API whose callers have roles of type Role.
type Route[Role ~string] struct {
	Method, Path string
	Needs        Role // the lowest role that may call it; "" for everybody
	Handler      Handler
	Summary      string
	Query        []string // parameters that it knows; any other is refused
	BodyMax      int64    // bytes; 0 for the server's default
	Status       int      // of a successful answer; 0 for 200, or for 204 if the answer has no body
	MayCreate    bool     // it answers 201 instead after [Created]

	// In a cluster, each node answers reads and passes changes on to the leader. These are the exceptions.
	ReadOnly   bool // it changes nothing, whatever its method
	Local      bool // it is about the node that gets the request
	OnLeader   bool // the leader answers although it is a read
	Leaderless bool // the node that gets the request answers while the cluster has no leader
}

// Statuses are those of successful answers, the usual one first.
func (rt *Route[Role]) Statuses() []int {
	switch {
	case rt.MayCreate:
		return []int{http.StatusOK, http.StatusCreated}
	case rt.Status != 0:
		return []int{rt.Status}
	case rt.Handler.Out == nil:
		return []int{http.StatusNoContent}
	}
	return []int{http.StatusOK}
}

// Serve runs the route's handler. After an error, the caller writes the answer.
func (rt *Route[Role]) Serve(w http.ResponseWriter, r *http.Request) error {
	a := &answer{w: w, status: rt.Statuses()[0]}
	return rt.Handler.Serve(w, r.WithContext(a.in(r.Context())))
}

// Check refuses a parameter that the route does not know.
func (rt *Route[Role]) Check(r *http.Request) error {
	if rt.Method == "" { // it refuses the whole request
		return nil
	}
	for name := range r.URL.Query() {
		if !slices.Contains(rt.Query, name) {
			return web.RefuseField(http.StatusBadRequest, "unknown-parameter", name,
				"%s has no parameter %q; %s", rt.Path, name, known(rt.Query))
		}
	}
	return nil
}

// known says which parameters a route takes.
func known(parameters []string) string {
	if len(parameters) == 0 {
		return "it takes none"
	}
	return "it takes " + web.Joined(parameters, "and")
}

// Mux serves routes; serve wraps each in the server's checks. An unknown method or path gets a
// route without a Method, whose handler refuses the request.
func Mux[Role ~string](routes []Route[Role], serve func(*Route[Role]) http.HandlerFunc) *http.ServeMux {
	mux := http.NewServeMux()
	methods := map[string][]string{}
	for _, rt := range routes {
		mux.HandleFunc(rt.Method+" "+rt.Path, serve(&rt))
		methods[rt.Path] = append(methods[rt.Path], rt.Method)
	}
	for path, allowed := range methods {
		mux.HandleFunc(path, serve(&Route[Role]{Handler: methodNotAllowed(path, allowed)}))
	}
	mux.HandleFunc("/", serve(&Route[Role]{Handler: Does(noSuchRoute)}))
	return mux
}

func methodNotAllowed(path string, allowed []string) Handler {
	return Does(func(r *http.Request) error {
		for _, method := range allowed {
			Header(r).Add("Allow", method)
		}
		return web.Refuse(http.StatusMethodNotAllowed, "method-not-allowed",
			"%s does not take %s; it takes %s", path, r.Method, web.Joined(allowed, "and"))
	})
}

func noSuchRoute(r *http.Request) error {
	return web.Refuse(http.StatusNotFound, "not-found",
		"there is nothing at %q; the API begins at /api/v1/, see docs/API.md", r.URL.Path)
}
