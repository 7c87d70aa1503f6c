package operator

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/admin"
	"muster/server/replica"
)

// What keeps the CLI from its server is said, with the way out.
func TestUnreachable(t *testing.T) {
	for _, name := range []string{"MUSTER_URL", "MUSTER_TOKEN", "MUSTER_DATA"} {
		t.Setenv(name, "")
	}
	dir := t.TempDir()
	status := []string{"status", "--data", dir}
	fails(t, false, "no server runs in "+dir, status...)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	closed := "http://" + l.Addr().String()
	l.Close()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(admin.URLFile, closed)
	fails(t, false, admin.TokenFile, status...)
	write(admin.TokenFile, "secret")
	fails(t, false, "no server answers at "+closed+" (from ", status...)
	witness := t.TempDir()
	if err := os.WriteFile(filepath.Join(witness, replica.File), []byte(`{"kind": "witness"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	fails(t, false, "run this command on one of its servers", "status", "--data", witness)
	fails(t, true, "without a token", "status", "--url", closed)
	fails(t, true, "expected https://host:port", "status", "--url", "10.0.0.5:48080", "--token", "testdata/token")
	fails(t, true, "expected https://host:port", "status", "--url", "http://user@10.0.0.5", "--token", "testdata/token")
	if os.Getuid() == 0 {
		return // whom no permission is denied
	}
	if err := os.Chmod(filepath.Join(dir, admin.TokenFile), 0); err != nil {
		t.Fatal(err)
	}
	fails(t, false, "permission denied", status...)
}

// The token is sent to its own address alone, not to where that redirects, and
// the error names an answer that comes from another program.
func TestOtherServer(t *testing.T) {
	stranger := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("a redirect was followed, with %q", r.Header.Get("Authorization"))
	}))
	defer stranger.Close()
	answers := map[string]http.HandlerFunc{
		"302 Found, and not as a muster does": func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, stranger.URL, http.StatusFound)
		},
		"404 Not Found, and not as a muster does": http.NotFound,
		"its log says why":                        func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"not muster's":                            func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("<html>")) },
	}
	for want, answer := range answers {
		s := httptest.NewServer(answer)
		fails(t, false, want, "status", "--url", s.URL, "--token", "testdata/token")
		s.Close()
	}
	plain := httptest.NewServer(http.NotFoundHandler())
	defer plain.Close()
	fails(t, false, "check the address", "status", "--url", "https"+strings.TrimPrefix(plain.URL, "http"), "--token", "testdata/token")
}

// All clones are served again only by who says so.
func TestClearNoClone(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("request %s", r.URL) }))
	defer s.Close()
	fails(t, true, "name one device", "device", "clear-clone", "--all=false", "--url", s.URL, "--token", "testdata/token")
}

// A token from a file or a secret store has a line end behind it.
func TestTokenWithLineEnd(t *testing.T) {
	var got []string
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got = append(got, r.Header.Get("Authorization"))
		http.NotFound(w, r)
	}))
	defer s.Close()
	t.Setenv("MUSTER_URL", s.URL+"\r")
	for _, token := range []string{"secret", "secret\n", "secret\r\n", "\ufeffsecret", " secret "} {
		t.Setenv("MUSTER_TOKEN", token)
		fails(t, false, "404 Not Found", "status")
		t.Setenv("MUSTER_TOKEN", "")
		file := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(file, []byte(token), 0o600); err != nil {
			t.Fatal(err)
		}
		fails(t, false, "404 Not Found", "status", "--token", file)
	}
	for _, token := range got {
		if token != "Bearer secret" {
			t.Errorf("the server gets %q", token)
		}
	}
	t.Setenv("MUSTER_TOKEN", "sec ret")
	fails(t, true, "the token has a ' ' in it", "status")
}
