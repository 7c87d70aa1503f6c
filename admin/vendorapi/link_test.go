package vendorapi

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"muster/activation/code"
)

// [LINK-1] [LINK-2]
func TestParseLink(t *testing.T) {
	c := code.New()
	const host, key = "https://licenses.example.com", "8070aabbccddeeff"
	for _, good := range []struct {
		text, address string
		want          Link
	}{
		{host + "/c/" + c + "/" + key, "", Link{host, c, key}},
		{host + "/c/" + c, "https://other.example.com", Link{host, c, ""}},
		{" <" + host + "/c/" + c[:9] + "\r\n" + c[9:] + "/" + strings.ToUpper(key) + ">.", "", Link{host, c, key}},
		{"licenses.example.com/a/c/b/c/" + strings.ToLower(c) + "/?utm=mail", "", Link{host + "/a/c/b", c, ""}},
		{"http://[::1]:8080/c/" + c, "", Link{"http://[::1]:8080", c, ""}},
		{strings.ReplaceAll(c, "-", " "), " licenses.example.com/ ", Link{host, c, ""}},
	} {
		if got, err := ParseLink(good.text, good.address); err != nil || got != good.want {
			t.Errorf("%q: %v, %v", good.text, got, err)
		}
	}
	for text, want := range map[string]string{
		"":                                   "type the activation code in",
		c:                                    "does not say who the vendor is",
		host + "/c/" + c[:20]:                "should have 25",
		host + "/c/" + c + "/" + key[:9]:     "no complete activation link",
		host + "/licenses/100001":            "no complete activation link",
		"ftp://licenses.example.com/c/" + c:  "expected an address",
		"https://a:b@example.com/c/" + c:     "expected an address",
		host + strings.Repeat("/c", linkMax): "more than 2048",
	} {
		_, err := ParseLink(text, "")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), c[:11]) {
			t.Errorf("%.80q: %v; want %q", text, err, want)
		}
	}
}

// What another kind of server answers is not repeated, and a redirect does not get the code.
func TestForeignAnswers(t *testing.T) {
	for want, answer := range map[string]http.HandlerFunc{
		"another kind of page": func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("secret")) },
		"no license":           func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte(`{"secret":1}`)) },
		"403 Forbidden":        func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "secret", http.StatusForbidden) },
		"302 Found":            func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/secret", http.StatusFound) },
		"more than 16 MiB":     func(w http.ResponseWriter, _ *http.Request) { w.Write(make([]byte, answerMax+1)) },
		"the vendor says: a [2J b": func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, `{"type":"urn:muster:problem:x","detail":"a\u001b[2J\nb"}`, http.StatusConflict)
		},
	} {
		server := httptest.NewServer(answer)
		_, err := (&Client{Link: Link{Address: server.URL}}).License(t.Context())
		server.Close()
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%v; want %q", err, want)
		}
	}
}
