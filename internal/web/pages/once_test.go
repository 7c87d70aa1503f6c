package pages

import (
	"bytes"
	"fmt"
	"io/fs"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// shop is a portal with one form, which orders something.
type shop struct {
	site   *Site
	orders atomic.Int64
}

func (s *shop) send(r *http.Request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	x := &Request{Site: s.site, W: w, R: r, Who: inside}
	order := func(http.ResponseWriter, *http.Request) { s.orders.Add(1) }
	api := &API{Handler: http.HandlerFunc(order), Browser: r, Cookies: w.Header()}
	err := x.Once(api, func() error {
		if err := api.Change(http.MethodPost, "orders", nil, nil); err != nil {
			return err
		}
		return x.Done("orders/5", "It is ordered.")
	})
	if err != nil {
		x.Fail(err, nil)
	}
	return w
}

func upload(id string) *http.Request {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	_ = form.WriteField(idField, id) // to memory
	_, _ = form.CreateFormFile("file", "orders.csv")
	_ = form.Close()
	r := httptest.NewRequest(http.MethodPost, "/orders", &body)
	r.Header.Set("Content-Type", form.FormDataContentType())
	return r
}

func TestConcurrentRepeatsActOnce(t *testing.T) {
	s := &shop{site: site()}
	var clicks sync.WaitGroup
	for range 20 {
		for _, r := range []*http.Request{
			post("/orders", url.Values{idField: {"a"}, "count": {"1"}}), post("/orders", url.Values{idField: {"a"}, "count": {"2"}}),
			post("/orders", url.Values{idField: {"b"}, "count": {"1"}}), upload("a"),
		} {
			clicks.Go(func() {
				if to := s.send(r).Header().Get("Location"); to != "./orders/5" {
					t.Errorf("a click leads to %q, want ./orders/5", to)
				}
			})
		}
	}
	clicks.Wait()
	if got := s.orders.Load(); got != 4 {
		t.Errorf("four different forms made %d orders", got)
	}
}

func TestRememberedFormsAreBounded(t *testing.T) {
	s := &shop{site: site()}
	for i := range 2 * sentFormsMax {
		s.send(post("/orders", url.Values{idField: {fmt.Sprint(i)}}))
	}
	if sent := s.site.sent; len(sent.results) != sentFormsMax || len(sent.locks) != 0 {
		t.Errorf("%d results and %d locks are left, want %d and 0", len(sent.results), len(sent.locks), sentFormsMax)
	}
}

// markForms finds every form of every portal, also those that no walk reaches.
func TestEveryFormIsMarked(t *testing.T) {
	tag := regexp.MustCompile(`^<form( [a-z-]+(="[^">]*")?)*>`) // a ">" in a value would end the tag for markForms
	otherMethod := regexp.MustCompile(`(?i)post"|hx-(post|put|patch|delete)`)
	actions, forms := regexp.MustCompile(`{{.*?}}`), 0
	root := os.DirFS("../../..")
	for _, dir := range []string{"admin", "activation", "internal/web"} {
		err := fs.WalkDir(root, dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".html" {
				return err
			}
			text, err := fs.ReadFile(root, path)
			for _, rest := range strings.Split(actions.ReplaceAllString(string(text), ""), "<form")[1:] {
				forms++
				start := tag.FindString("<form" + rest)
				if start == "" || !postForm.MatchString(start) && otherMethod.MatchString(start) {
					t.Errorf(`%s: <form%.120s: want method="post", and values in double quotes without ">"`, path, rest)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if forms < 150 {
		t.Errorf("%d forms were found", forms)
	}
}
