package main

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/activation/access"
)

// A login link opens the staff's portal once. Its secret is no session.
func TestLoginLink(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	startProcess(t, dir)
	t.Setenv("MUSTER_VENDOR_DATA", dir)
	if said := muster(t, 1, "login-link", "anna"); !strings.Contains(said, `"muster-vendor account set" on the server's`) {
		t.Errorf("without accounts, it does not say how to make one: %s", said)
	}
	muster(t, 0, "account", "set", "anna", "--role", "owner", "--password-file", passwordFile(t))
	page, secret, found := strings.Cut(strings.TrimSpace(muster(t, 0, "login-link", "anna")), "?link=")
	if !found {
		t.Fatalf("got %q, want a link", page)
	}
	browser := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	follow := func(want int) []*http.Cookie {
		t.Helper()
		answer, err := browser.PostForm(page, url.Values{"link": {secret}})
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		if answer.StatusCode != want {
			t.Fatalf("the link gives status %d, want %d", answer.StatusCode, want)
		}
		return answer.Cookies()
	}
	opensHome := func(cookies ...*http.Cookie) bool {
		t.Helper()
		r, _ := http.NewRequest(http.MethodGet, strings.TrimSuffix(page, "login/link"), nil)
		for _, c := range cookies {
			r.AddCookie(c)
		}
		answer, err := browser.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	}
	if opensHome(&http.Cookie{Name: access.SessionCookie, Value: secret}) {
		t.Error("the secret of the link works as a session")
	}
	if !opensHome(follow(http.StatusSeeOther)...) {
		t.Error("the link did not log in")
	}
	follow(http.StatusForbidden)
}

func passwordFile(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(path, []byte("a long enough password\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
