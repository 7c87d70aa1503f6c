package pages

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"

	"muster/internal/web"
)

// A form that the browser sends twice acts once, and a confirmation does what its preview showed. [ACT-9]

// The hidden fields that [Request.markForms] adds to each form.
const (
	idField      = "form-id"      // random, new each time a page is shown
	pageField    = "form-page"    // the last page that the browser got by GET
	previewField = "form-preview" // see [Request.Previews]
)

var postForm = regexp.MustCompile(`<form [^>]*method="post"[^>]*>`)

// markForms adds the hidden fields to the forms of a finished page, so no template can leave them out.
func (x *Request) markForms(page []byte, p *Page) []byte {
	from := p.Here
	if x.Who.Account == "" { // the query may hold a login link, or a stranger's text
		from, _, _ = strings.Cut(from, "?")
	}
	const hidden = `<input type="hidden" name="%s" value="%s">`
	fields := fmt.Sprintf(hidden, idField, rand.Text()) + fmt.Sprintf(hidden, pageField, html.EscapeString(from))
	if x.preview != "" {
		fields += fmt.Sprintf(hidden, previewField, x.preview)
	}
	return postForm.ReplaceAllFunc(page, func(tag []byte) []byte { return fmt.Append(nil, string(tag), fields) })
}

func (x *Request) formPage() string { return NextPage(x.R.PostForm.Get(pageField)) }

// Once runs the handler of a route, which makes its changes through api. If the request repeats a form that has
// changed something, it only leads to the result of the first one.
func (x *Request) Once(api *API, handle func() error) error {
	x.api = api
	if x.R.Method != http.MethodPost {
		return handle()
	}
	if err := x.readForm(); err != nil {
		return err
	}
	if !x.R.PostForm.Has(idField) { // it is not from a page
		return handle()
	}
	key := x.formKey()
	unlock, err := x.sent.lock(x.R.Context(), key)
	if err != nil {
		return err
	}
	defer unlock()
	if first, found := x.sent.find(key); found {
		first.notice.Text = strings.TrimSpace("This form was sent twice, and counted once. " + first.notice.Text)
		return x.Tell(first.to, first.notice)
	}
	if x.Who.Account != "" { // a double click cancels the first request, whose result would then be unknown
		api.Browser = api.Browser.WithContext(context.WithoutCancel(api.Browser.Context()))
	}
	x.result = formResult{to: x.formPage()}
	err = handle()
	// A download leaves its page in place, for another one. A login has to answer with its cookie.
	isDownload := x.W.Header().Get("Content-Disposition") != ""
	if api.changed && !api.setCookie && !isDownload {
		x.sent.add(key, x.result)
	}
	return err
}

// readForm reads a form with or without files. The handler gets the error of an upload, to show it at the field.
func (x *Request) readForm() error {
	if err := x.Parse(); err != nil {
		return err
	}
	err := x.R.ParseMultipartForm(web.UploadInMemory)
	if err != nil && !errors.Is(err, http.ErrNotMultipart) {
		failing, w := io.Pipe()
		w.CloseWithError(err)
		x.R.Body = failing
	}
	return nil
}

// formKey is equal for the same form with the same values. After Back, people may send a form with other values.
func (x *Request) formKey() string {
	parts := []any{x.Who.Session, x.R.URL.RequestURI(), x.R.PostForm.Encode()}
	if upload := x.R.MultipartForm; upload != nil {
		for _, file := range upload.File["file"] {
			parts = append(parts, file.Filename, file.Size)
		}
	}
	return digest(parts)
}

func digest(values []any) string {
	sum := sha256.New()
	if err := json.NewEncoder(sum).Encode(values); err != nil {
		panic("pages: " + err.Error())
	}
	return hex.EncodeToString(sum.Sum(nil)[:16])
}

// Previews says that the request has changed nothing, and that its page asks to confirm these facts. They are the values
// that a person decides on, without those that move constantly, such as counts of use. See [Request.Confirm].
func (x *Request) Previews(facts ...any) {
	x.preview, x.api.changed = digest(facts), false
}

// errConfirmed ends a preview that would show the same facts again.
var errConfirmed = errors.New("the preview is unchanged")

// Confirmed is [Request.Confirm] as the change of [Request.Submit].
func (x *Request) Confirmed(preview, change func() error) func() error {
	return func() error { return x.Confirm(preview, change) }
}

// Confirm makes a change if preview still shows the facts that the form was sent for. Otherwise it shows the new preview.
// Confirmations at one address run one at a time, so the second of two tabs sees the change of the first.
func (x *Request) Confirm(preview, change func() error) error {
	if !x.R.PostForm.Has(previewField) { // it is not from a page
		return change()
	}
	unlock, err := x.sent.lock(x.R.Context(), x.R.URL.Path)
	if err != nil {
		return err
	}
	defer unlock()
	x.confirming = true
	err = preview()
	x.confirming, x.preview = false, ""
	if !errors.Is(err, errConfirmed) {
		return err
	}
	return change()
}

// outdated is shown above a preview that replaces a confirmed one.
const outdated = "Nothing was changed, because the data has changed since your preview. Check this page, and confirm again."

// formResult is where a form has led.
type formResult struct {
	to     string
	notice Notice
}

// sentFormsMax is how many forms a portal remembers. A restart forgets them.
const sentFormsMax = 2048

// sentForms are the last forms that have changed something, and the locks of the running ones.
type sentForms struct {
	mu      sync.Mutex
	results map[string]formResult
	keys    []string                 // of results, oldest first
	locks   map[string]chan struct{} // closed by unlock
}

func newSentForms() *sentForms {
	return &sentForms{results: map[string]formResult{}, locks: map[string]chan struct{}{}}
}

// lock waits until no other request holds a key.
func (s *sentForms) lock(ctx context.Context, key string) (unlock func(), err error) {
	for {
		s.mu.Lock()
		other, held := s.locks[key]
		if !held {
			s.locks[key] = make(chan struct{})
		}
		s.mu.Unlock()
		if !held {
			return func() { s.unlock(key) }, nil
		}
		select {
		case <-other:
		case <-ctx.Done():
			return nil, Problem(http.StatusConflict, "conflict", "", "This form is still being handled.")
		}
	}
}

func (s *sentForms) unlock(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.locks[key])
	delete(s.locks, key)
}

func (s *sentForms) find(key string) (formResult, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	result, found := s.results[key]
	return result, found
}

// resultMax bounds the texts of a remembered result, in bytes. Browsers store no larger cookie.
const resultMax = 4096

func (s *sentForms) add(key string, result formResult) {
	if len(fmt.Sprint(result)) > resultMax {
		result = formResult{}
	}
	result.to = strings.Clone(result.to) // it may be a part of a large form
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.keys) == sentFormsMax {
		delete(s.results, s.keys[0])
		s.keys = s.keys[1:]
	}
	s.results[key], s.keys = result, append(s.keys, key)
}
