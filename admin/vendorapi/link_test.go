package vendorapi

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"muster/internal/code"
	"muster/internal/pasted"
	"muster/internal/testing/mailed"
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
		host + "/c/" + c[:20]:                "no complete activation link",
		host + "/c/" + c + "/" + key[:9]:     "no complete activation link",
		host + "/licenses/100001":            "no complete activation link",
		"ftp://licenses.example.com/c/" + c:  "expected an address",
		"https://a:b@example.com/c/" + c:     "expected an address",
		strings.Repeat("/c", pasted.TextMax): "longer than 256 KiB",
		host + "/c/" + c + " " + host + "/c/" + code.New():                       "two different ones",
		host + "/c/" + c + " https://other.example/c/" + c:                       "two different ones",
		"https://protect-eu.mimecast.example/s/AbCd?domain=licenses.example.com": "mail filter",
	} {
		_, err := ParseLink(text, "")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), c[:11]) {
			t.Errorf("%.80q: %v; want %q", text, err, want)
		}
	}
}

func TestLinkIsFoundInTexts(t *testing.T) {
	want := Link{"https://licenses.example.com/acme", code.New(), "8070aabbccddeeff"}
	link := want.Address + "/c/" + want.Code + "/" + want.Fingerprint
	forms := mailed.Forms(link)
	forms["Proofpoint 2"] = "https://urldefense.example/v2/url?u=" + strings.NewReplacer("-", "-2D", ":", "-3A", "/", "_").Replace(link) + "&d=DwMF"
	forms["Proofpoint 3"] = "https://urldefense.example/v3/__" + link + "__;!!AbC$"
	forms["Cisco"] = "https://secure-web.cisco.example/1xYz/" + url.QueryEscape(link)
	forms["shown without its end"] = "<" + link + "|" + link[:len(link)-8] + "…>"
	forms["after another link"] = "See https://acme.example/help\n" + link
	forms["blank in the host"] = link[:13] + " " + link[13:]
	forms["blank in the code"] = link[:45] + " " + link[45:]
	forms["attribute"] = `<a href="` + link + `">Activate</a>`
	for name, text := range forms {
		if got, err := ParseLink(text, ""); got != want || err != nil {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
	for at := range link {
		if got, err := ParseLink("Open this:\n> "+link[:at]+"\n> "+link[at:]+"\n> Best regards", ""); got != want || err != nil {
			t.Errorf("broken after %d: %v, %v", at, got, err)
		}
	}
	if got, err := ParseLink(want.Code, link); got.Address != want.Address || err != nil {
		t.Errorf("the whole link as the address: %v, %v", got, err)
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
