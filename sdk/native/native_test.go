package native_test

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/files"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/sdk/native"
	"muster/sdk/testserver"
)

func start(t *testing.T) *testserver.Server {
	t.Helper()
	s, err := testserver.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func reader(t *testing.T, s *testserver.Server) native.Options {
	return native.Options{Directory: t.TempDir(), LicenseKey: s.LicenseKey(), VendorKey: s.VendorKey, Product: "Reader", Version: 3, Modules: "QR, 1D"}
}

func open(t *testing.T, o native.Options) (uint64, *native.Client) {
	t.Helper()
	id, bad := native.Open(o)
	want(t, bad, native.OK)
	c, bad := native.Find(id)
	want(t, bad, native.OK)
	t.Cleanup(func() { native.Close(id, 0) })
	return id, c
}

func want(t *testing.T, bad *native.Fault, code native.Code) {
	t.Helper()
	switch {
	case bad == nil && code == native.OK:
	case bad == nil:
		t.Fatalf("no error, want %s", code.Name())
	case bad.Code != code || bad.What == "" || bad.Remedy == "":
		t.Fatalf("%s: %v; want %s", bad.Code.Name(), bad, code.Name())
	}
}

// TestTimeOut: a server that says nothing costs no more than the time-out, also when
// another call is in the way.
func TestTimeOut(t *testing.T) {
	s := start(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	key := s.Key()
	key.Addresses = key.Addresses[:1]
	key.Addresses[0].HostPort = silent.Addr().String()
	o := reader(t, s)
	o.LicenseKey = key.String()
	id, c := open(t, o)
	c.Start()
	conn, err := silent.Accept() // from here on, the background has its turn for ten seconds
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	want(t, c.CheckIn(50*time.Millisecond), native.Unreachable)
	want(t, c.Send(time.Millisecond), native.Unreachable)
	want(t, c.Send(-time.Millisecond), native.BadTimeout)

	waits := make(chan *native.Fault)
	go func() { waits <- c.CheckIn(time.Hour) }()
	want(t, native.Close(id, 0), native.OK)
	want(t, <-waits, native.Closed)
	want(t, native.Close(id, 0), native.Closed)
}

// TestCloseIsBounded: closing takes no longer than it was given, also while another process,
// which was stopped, holds the directory.
func TestCloseIsBounded(t *testing.T) {
	o := reader(t, start(t))
	synctest.Test(t, func(t *testing.T) {
		id, c := open(t, o)
		for _, ended := range []string{"2", "3"} {
			if err := os.MkdirAll(filepath.Join(o.Directory, ended), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		stopped, err := files.OS{}.Lock(filepath.Join(o.Directory, "lock"))
		if err != nil {
			t.Fatal(err)
		}
		defer stopped.Close()
		c.Start()
		synctest.Wait() // it looks for what others have left
		began := time.Now()
		want(t, native.Close(id, 3*time.Second), native.OK)
		if took := time.Since(began); took > 4*time.Second {
			t.Errorf("it took %v", took)
		}
	})
}

// TestBackground: what goes wrong in the background can be read, once.
func TestBackground(t *testing.T) {
	s := start(t)
	yes := true
	if err := s.Edit(func(c *engine.Core) error {
		_, err := c.EditProject(s.Project(), catalog.ProjectEdit{Disabled: &yes})
		return err
	}); err != nil {
		t.Fatal(err)
	}
	_, c := open(t, reader(t, s))
	c.Start()
	c.Start()
	problem := c.Problem()
	for end := time.Now().Add(10 * time.Second); problem == nil && time.Now().Before(end); problem = c.Problem() {
		time.Sleep(time.Millisecond)
	}
	want(t, problem, native.Code(162))
	want(t, c.Problem(), native.OK)
}

// TestReleaseFails: the background goes on after a release that failed, also without a grant.
func TestReleaseFails(t *testing.T) {
	proof.Slow(t)
	s := start(t)
	_, c := open(t, reader(t, s))
	want(t, c.CheckIn(0), native.OK) // with its ticket, the next check-in leaves the machine
	want(t, c.Release(0), native.OK)
	s.Suspend()
	c.Start()
	if c.CheckIn(0) == nil || c.Release(0) == nil { // both wait behind the background, and the release behind the check-in
		t.Fatal("a server that does not serve has answered")
	}
	s.Resume()
	bad := c.Valid()
	for end := time.Now().Add(20 * time.Second); bad != nil && time.Now().Before(end); bad = c.Valid() {
		time.Sleep(10 * time.Millisecond)
	}
	want(t, bad, native.OK)
}

// TestVendorKeys: several keys are trusted, and a license that none of them signed is not.
func TestVendorKeys(t *testing.T) {
	s, other := start(t), start(t)
	o := reader(t, s)
	o.VendorKey = other.VendorKey
	_, c := open(t, o)
	want(t, c.CheckIn(0), native.UnknownVendorKey)
	o.Directory, o.VendorKey = t.TempDir(), strings.Replace(other.VendorKey, "Acme Inc", "Acme Ltd", 1)+"\n"+s.VendorKey
	_, c = open(t, o)
	want(t, c.CheckIn(0), native.OK)
	want(t, c.Valid(), native.OK)

	o.VendorKey = "muster vendor private key\nVendor: Acme Inc\n"
	_, bad := native.Open(o)
	want(t, bad, native.BadVendorKey)
	if !strings.Contains(bad.What, "private key, which nobody") {
		t.Errorf("a private key: %v", bad)
	}
}

// TestNothingWaits: closing without a server is no error when there is no usage.
func TestNothingWaits(t *testing.T) {
	proof.Slow(t)
	s := start(t)
	for _, uses := range []int64{0, 1} {
		o := reader(t, s)
		id, c := open(t, o)
		want(t, c.CheckIn(0), native.OK)
		if uses > 0 {
			want(t, c.Add("", uses), native.OK)
		}
		s.Suspend()
		_ = c.CheckIn(50 * time.Millisecond) // in doubt: it is asked again
		if bad := native.Close(id, 3*time.Second); (bad != nil) != (uses > 0) {
			t.Errorf("with %d uses that wait: %v", uses, bad)
		}
		s.Resume()
	}
}

// TestGrantOver: a grant ends by the server's clock, and says so.
func TestGrantOver(t *testing.T) {
	s := start(t)
	project, err := s.Import("1002", testserver.Item("short", "Reader", "scan", "10", license.Field{Name: "OfflineFor", Value: "1s"}))
	if err != nil {
		t.Fatal(err)
	}
	key := s.Key()
	key.ProjectID = project
	o := reader(t, s)
	o.LicenseKey, o.Modules = key.String(), ""
	_, c := open(t, o)
	want(t, c.CheckIn(0), native.OK)
	bad := c.Valid()
	for end := time.Now().Add(10 * time.Second); bad == nil && time.Now().Before(end); bad = c.Valid() {
		time.Sleep(10 * time.Millisecond)
	}
	want(t, bad, native.GrantOver)
	if bad.Item != "1002/short" {
		t.Errorf("it is about item %q", bad.Item)
	}
	want(t, c.Add("", 1), native.OK) // late usage counts
}
