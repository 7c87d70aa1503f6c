package rest

import (
	"context"
	"net/http"
	"reflect"

	"muster/internal/web"
)

// Handler answers the requests of a route, and knows the types of their bodies. [JSON], [Gives],
// [Takes], [Does] and [Reads] make one from a function and take the types from its signature.
// [Plain] is for a function that writes the answer itself.
type Handler struct {
	Serve func(w http.ResponseWriter, r *http.Request) error
	// In and Out describe the bodies of the request and of a successful answer: a value of the
	// body's type, a [Body], or nil for no body.
	In, Out any
	// Repeatable says that a POST may be sent again with the same [KeyHeader].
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
