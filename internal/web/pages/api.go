package pages

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"muster/internal/web"
)

// API makes requests to an API in the same process on behalf of a browser's request,
// with the browser's own session, so permissions are decided in one place.
type API struct {
	Handler http.Handler // serves /api/v1
	Browser *http.Request
	Cookies http.Header // of the answer to the browser: sessions that the API begins and ends
	Carried []string    // names of the cookies that the API goes by
	Undo    string      // of the last change, if it can be undone: see [web.UndoHeader]

	changed   bool // a request other than GET has succeeded
	setCookie bool // a session has begun or ended
}

// carried are the headers of the browser's request that the API goes by: who it
// is, and what proxies say of where it comes from.
var carried = []string{"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Prefix", "X-Forwarded-Proto", "X-Real-Ip"}

// Message is one request to the API.
type Message struct {
	Method, Path string // path below /api/v1, with its query
	ContentType  string
	Body         []byte
	IfMatch      string // the state that an edit is for; "" for any
	Key          string // of a change that counts once however often it is sent; "" for none

	take func(v any) bool // see [GetLong]
}

// Answer is what the API says; it is an http.ResponseWriter.
type Answer struct {
	header http.Header
	status int
	body   bytes.Buffer
	take   func(v any) bool
	taken  bool
}

// TakeValue implements [web.ValueTaker].
func (a *Answer) TakeValue(v any) bool {
	a.taken = a.take != nil && a.take(v)
	return a.taken
}

// Header is the answer's header.
func (a *Answer) Header() http.Header { return a.header }

// Body is the answer's body.
func (a *Answer) Body() []byte { return a.body.Bytes() }

// WriteHeader keeps the first status.
func (a *Answer) WriteHeader(status int) {
	if a.status == 0 {
		a.status = status
	}
}

// Write keeps a part of the body.
func (a *Answer) Write(p []byte) (int, error) {
	a.WriteHeader(http.StatusOK)
	return a.body.Write(p)
}

// Get reads what is at a path into out.
func (a *API) Get(path string, out any) error {
	_, err := a.Send(Message{Method: http.MethodGet, Path: path}, out)
	return err
}

// GetLong is [API.Get] for long lists, whose JSON would take most of a page's time. It gets the handler's own value,
// so the caller must not change what the handler keeps.
func GetLong[T any](a *API, path string) (out T, err error) {
	take := func(v any) (ok bool) {
		out, ok = v.(T)
		return ok
	}
	_, err = a.Send(Message{Method: http.MethodGet, Path: path, take: take}, &out)
	return out, err
}

// Change sends JSON, unless in is nil, and reads the answer into out, unless that is nil.
func (a *API) Change(method, path string, in, out any) error {
	m := Message{Method: method, Path: path}
	if in != nil {
		body, err := json.Marshal(in)
		if err != nil {
			return err
		}
		m.ContentType, m.Body = "application/json", body
	}
	_, err := a.Send(m, out)
	return err
}

// Send makes a request; a refusal is a *web.Problem.
func (a *API) Send(m Message, out any) (*Answer, error) {
	r, err := a.request(m)
	if err != nil {
		return nil, err
	}
	got := &Answer{header: http.Header{}, take: m.take}
	a.Handler.ServeHTTP(got, r)
	for _, cookie := range got.header.Values("Set-Cookie") {
		a.Cookies.Add("Set-Cookie", cookie)
		a.setCookie = true
	}
	a.Undo = cmp.Or(got.header.Get(web.UndoHeader), a.Undo)
	if got.status/100 == 3 { // the router would clean the path: one of its parts is empty, or a dot
		return got, web.NotFound("the address lacks a name, or has a wrong one; go back, and choose again")
	}
	if got.status >= 400 {
		return got, problemOf(m, got)
	}
	a.changed = a.changed || m.Method != http.MethodGet
	if out == nil || got.taken {
		return got, nil
	}
	if err := json.Unmarshal(got.body.Bytes(), out); err != nil {
		return got, fmt.Errorf("%s %s: the answer does not read: %w", m.Method, m.Path, err)
	}
	return got, nil
}

// request is the request as it would have come from the browser itself: the checks
// before the API look at the same host, address and transport.
func (a *API) request(m Message) (*http.Request, error) {
	r, err := http.NewRequestWithContext(a.Browser.Context(), m.Method, "/api/v1/"+m.Path, bytes.NewReader(m.Body))
	if err != nil {
		return nil, err
	}
	r.Host, r.RemoteAddr, r.TLS, r.RequestURI = a.Browser.Host, a.Browser.RemoteAddr, a.Browser.TLS, r.URL.RequestURI()
	for _, name := range carried {
		if values := a.Browser.Header.Values(name); len(values) > 0 {
			r.Header[name] = values
		}
	}
	for _, name := range a.Carried {
		if cookie, err := a.Browser.Cookie(name); err == nil {
			r.AddCookie(cookie)
		}
	}
	r.Header.Set("Origin", "http://"+r.Host) // as of a page of this server: the API then names cookies for its browser
	if m.ContentType != "" {
		r.Header.Set("Content-Type", m.ContentType)
	}
	if m.IfMatch != "" {
		r.Header.Set("If-Match", m.IfMatch)
	}
	if m.Key != "" {
		r.Header.Set("Idempotency-Key", m.Key)
	}
	return r, nil
}

// problemOf is the problem that the API answered with.
func problemOf(m Message, got *Answer) error {
	p := &web.Problem{}
	if err := json.NewDecoder(io.LimitReader(&got.body, 1<<20)).Decode(p); err != nil || p.Status == 0 {
		return fmt.Errorf("%s %s: status %d without a problem document", m.Method, m.Path, got.status)
	}
	return p
}

// KindOf is the kind of problem that an error is, "" if it is none.
func KindOf(err error) string {
	if p := (*web.Problem)(nil); errors.As(err, &p) {
		return p.Kind()
	}
	return ""
}

// ProblemIn is the API's answer to what was asked for wrongly, nil for any other
// error.
func ProblemIn(err error) *web.Problem {
	var p *web.Problem
	if errors.As(err, &p) && (p.Status == http.StatusBadRequest || p.Status == http.StatusNotFound || p.Status == http.StatusUnprocessableEntity) {
		return p
	}
	return nil
}
