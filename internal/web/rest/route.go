// Package rest is what our HTTP APIs share: routes that describe themselves.
//
// An API is a list of [Route]. Each has a [Handler], which is made from a function such as
//
//	func (a *projectAPI) createProject(r *http.Request, in NewProject) (Project, error)
//
// The handler reads and writes the JSON. [Description] describes the API in OpenAPI 3.1, from
// the routes and the types of these functions, so the description can't fall behind.
//
// The comment of a field is its description, once "make reference" has run. A field is required unless its JSON tag
// has omitempty or omitzero, or it has the tag api:"optional".
//
// [Mux] serves the routes, and refuses unknown methods and paths. For each request the server
// checks the caller's role, calls [Route.Check] and [Route.Serve], and answers their errors.
package rest

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"reflect"

	"muster/internal/web"
	"muster/internal/words"
)

// Route is one operation of an API whose callers have roles of type Role.
type Route[Role ~string] struct {
	Method, Path string
	Needs        Role // the lowest role that may call it; "" for everybody
	Handler      Handler
	Summary      string
	Query        Query // parameters that it knows; any other is refused
	BodyMax      int64 // bytes; 0 for the server's default
	Status       int   // of a successful answer; 0 for 200, or for 204 if the answer has no body
	MayCreate    bool  // it answers 201 instead after [Created]
	Costly       bool  // its memory grows with the server's data, see [web.Reserve]

	// Bulk is set if the JSON may have a long list or a bundle of certificates, in up to [BulkMax] bytes. It tells the
	// limit in the user's words, for the refusal of a larger request.
	Bulk string

	// In a cluster, each node answers reads and passes changes on to the leader. These are the exceptions.
	ReadOnly   bool // it changes nothing, whatever its method
	Local      bool // it is about the node that gets the request
	OnLeader   bool // the leader answers although it is a read
	Leaderless bool // the node that gets the request answers while the cluster has no leader
}

// BulkMax has room for 1 MiB of text with the escapes of JSON.
const BulkMax = 1536 << 10

// Limit is how many bytes the body of a request may have, given the server's default.
func (rt *Route[Role]) Limit(usual int64) int64 {
	if rt.Bulk != "" {
		return BulkMax
	}
	return cmp.Or(rt.BodyMax, usual)
}

// Explain turns the error of a body beyond its limit into a refusal. It returns other errors unchanged.
func (rt *Route[Role]) Explain(err error) error {
	cut, ok := errors.AsType[*http.MaxBytesError](err)
	if !ok {
		return err
	}
	if rt.Bulk != "" {
		return web.Refuse(http.StatusRequestEntityTooLarge, "too-large", "the request is too large: %s", rt.Bulk)
	}
	return web.Refuse(http.StatusRequestEntityTooLarge, "too-large",
		"the request's body has more than %d bytes, which is the limit here", cut.Limit)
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
	if rt.Costly {
		if err := web.Reserve(r.Context()); err != nil {
			return err
		}
	}
	a := &answer{w: w, status: rt.Statuses()[0]}
	return rt.Explain(rt.Handler.Serve(w, r.WithContext(a.in(r.Context()))))
}

// Check refuses a parameter that the route does not know.
func (rt *Route[Role]) Check(r *http.Request) error {
	if rt.Method == "" { // it refuses the whole request
		return nil
	}
	for name := range r.URL.Query() {
		if !rt.Query.has(name) {
			return web.RefuseField(http.StatusBadRequest, "unknown-parameter", name,
				"%s has no parameter %q; %s", rt.Path, name, known(rt.Query.Names()))
		}
	}
	return nil
}

// known says which parameters a route takes.
func known(parameters []string) string {
	if len(parameters) == 0 {
		return "it takes none"
	}
	return "it takes " + words.Joined(parameters, "and")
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
			"%s does not take %s; it takes %s", path, r.Method, words.Joined(allowed, "and"))
	})
}

func noSuchRoute(r *http.Request) error {
	return web.Refuse(http.StatusNotFound, "not-found",
		"there is nothing at %q; the API begins at /api/v1/, see docs/operate/api.md", r.URL.Path)
}

// Handler answers the requests of a route, and knows the types of their bodies. [JSON], [Gives],
// [Takes], [Does] and [Reads] make one from a function and take the types from its signature.
// [Plain] is for a function that writes the answer itself.
type Handler struct {
	Serve func(w http.ResponseWriter, r *http.Request) error
	// In and Out describe the bodies of the request and of a successful answer: a value of the
	// body's type, a [Body], or nil for no body.
	In, Out any
	// Repeatable says that a POST or PATCH may be sent again with the same [KeyHeader].
	Repeatable bool
}

// KeyHeader marks a request that may be sent again (draft-ietf-httpapi-idempotency-key-header).
const KeyHeader = "Idempotency-Key"

// JSON is a handler that takes JSON and answers with JSON.
func JSON[In, Out any](f func(*http.Request, In) (Out, error)) Handler {
	return Reads(func(r *http.Request, read Reader[In]) (out Out, err error) {
		var in In
		if err := read(&in); err != nil {
			return out, err
		}
		return f(r, in)
	})
}

// Reader reads the JSON of a request. Fields that the request leaves out keep their values.
type Reader[In any] func(*In) error

// Reads is like [JSON] for a function that checks the path first, or has defaults for the body.
func Reads[In, Out any](f func(*http.Request, Reader[In]) (Out, error)) Handler {
	return Gives(func(r *http.Request) (Out, error) {
		return f(r, func(in *In) error { return web.ReadJSON(r, in) })
	}).Taking(Zero[In]())
}

// Gives is a handler that answers with JSON.
func Gives[Out any](f func(*http.Request) (Out, error)) Handler {
	return Plain(func(w http.ResponseWriter, r *http.Request) error {
		out, err := f(r)
		if err != nil {
			return err
		}
		return web.WriteJSON(w, answerTo(r).status, out)
	}, Zero[Out]())
}

// Takes is a handler that takes JSON and answers without a body.
func Takes[In any](f func(*http.Request, In) error) Handler {
	return Does(func(r *http.Request) error {
		var in In
		if err := web.ReadJSON(r, &in); err != nil {
			return err
		}
		return f(r, in)
	}).Taking(Zero[In]())
}

// Does is a handler without a body in the request or in the answer.
func Does(f func(*http.Request) error) Handler {
	return Plain(func(w http.ResponseWriter, r *http.Request) error {
		if err := f(r); err != nil {
			return err
		}
		w.WriteHeader(answerTo(r).status)
		return nil
	}, nil)
}

// Plain is a handler that writes its answer itself: a stream, a file or a table. out describes the answer.
func Plain(f func(http.ResponseWriter, *http.Request) error, out any) Handler {
	return Handler{Serve: f, Out: out}
}

// Taking describes a request's body that the function's signature does not show.
func (h Handler) Taking(in any) Handler {
	h.In = in
	return h
}

// Giving describes an answer's body that the function's signature does not show.
func (h Handler) Giving(out any) Handler {
	h.Out = out
	return h
}

// Zero is the value that describes a body of type T, or of the type that T points to.
func Zero[T any]() any {
	t := reflect.TypeFor[T]()
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return reflect.Zero(t).Interface()
}

// answer is what a handler's function may set beside the body. It travels in the request's context.
type answer struct {
	w      http.ResponseWriter
	status int
}

type answerKey struct{}

func (a *answer) in(ctx context.Context) context.Context {
	return context.WithValue(ctx, answerKey{}, a)
}

func answerTo(r *http.Request) *answer { return r.Context().Value(answerKey{}).(*answer) }

// Header is the header of the answer to a request that a route serves.
func Header(r *http.Request) http.Header { return answerTo(r).w.Header() }

// SetCookies adds cookies to the answer to a request that a route serves.
func SetCookies(r *http.Request, cookies ...*http.Cookie) {
	for _, cookie := range cookies {
		http.SetCookie(answerTo(r).w, cookie)
	}
}

// Created sets the status of the answer to 201. It is for routes with MayCreate.
func Created(r *http.Request) { answerTo(r).status = http.StatusCreated }
