package remote

import (
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/internal/files"
	"muster/internal/freeport"
	"muster/internal/web"
)

var server = Program{Name: "muster", Env: "MUSTER_TEST", URLFile: "admin.url", TokenFile: "local.token", CertFile: "admin.crt"}

func write(t *testing.T, dir, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text+"\n"), 0o600); err != nil {
		t.Error(err)
	}
}

// closedPort is the address of a closed port that no other test can get.
func closedPort(t *testing.T) string {
	t.Helper()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	return "http://" + address
}

// begin has a server start after some looks at its data directory, which it has locked.
func begin(t *testing.T, dir string) {
	t.Helper()
	lock, err := files.OS{}.Lock(filepath.Join(dir, "lock"))
	if err != nil {
		t.Fatal(err)
	}
	var requests atomic.Int32
	s := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			web.Refuse(http.StatusServiceUnavailable, "not-ready", "the server is starting").Write(w)
			return
		}
		_, _ = w.Write([]byte("{}"))
	})}
	time.AfterFunc(5*startLook, func() {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Error(err)
			return
		}
		write(t, dir, server.TokenFile, "secret")
		write(t, dir, "next", "http://"+l.Addr().String())
		if err := os.Rename(filepath.Join(dir, "next"), filepath.Join(dir, server.URLFile)); err != nil { // as the server does
			t.Error(err)
		}
		_ = s.Serve(l)
	})
	t.Cleanup(func() {
		s.Close()
		lock.Close()
	})
}

// A command that comes right after the start of its server waits for it, also where a server
// that was killed has left its address.
func TestServerStarts(t *testing.T) {
	fresh, killed := t.TempDir(), t.TempDir()
	write(t, killed, server.TokenFile, "secret")
	write(t, killed, server.URLFile, closedPort(t))
	for name, dir := range map[string]string{"a new server": fresh, "after kill -9": killed} {
		begin(t, dir)
		c, err := server.Connect(t.Context(), Flags{Data: dir, DataGiven: true})
		if err == nil {
			err = c.Send(t.Context(), http.MethodGet, "/", "", nil, nil)
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Without a process that holds the data directory, there is nothing to wait for, and the service is not
// started by hand.
func TestNoServer(t *testing.T) {
	dir := t.TempDir()
	p := server
	p.ServiceData, systemd = dir, dir
	defer func() { systemd = "/run/systemd/system" }()
	write(t, dir, "lock", "")
	check := func(err error) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), "systemctl status muster") || !strings.Contains(err.Error(), "journalctl -u muster") {
			t.Error(err)
		}
	}
	if mayStart(t.Context(), dir, time.Now().Add(-2*lockMax)) {
		t.Error("a command waits for a server that is not there")
	}
	flags := Flags{Data: dir, DataGiven: true}
	_, err := p.Connect(t.Context(), flags)
	check(err)
	write(t, dir, p.TokenFile, "secret")
	write(t, dir, p.URLFile, closedPort(t))
	c, err := p.Connect(t.Context(), flags)
	if err != nil {
		t.Fatal(err)
	}
	check(c.Send(t.Context(), http.MethodGet, "/", "", nil, nil))
}
