package spool_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"log"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/license"
	"muster/protocol"
	"muster/sdk/testserver"
)

// newUser gives the test a user who has never started an application, and returns the user's state directory.
func newUser(t *testing.T) string {
	home := t.TempDir()
	t.Setenv("XDG_STATE_HOME", home)
	return home
}

func startReader(t *testing.T, s *testserver.Server, key string, options ...spool.Option) *spool.App {
	t.Helper()
	app, err := spool.Start(key, s.VendorKey, "Reader", append(options, spool.WithVersion(3))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { app.Close() })
	return app
}

func unplugged(o *spool.StartOptions) {
	o.Exchange = func(context.Context, *protocol.Request) (*protocol.Answer, error) {
		return nil, &net.OpError{Op: "dial", Err: errors.New("network is unreachable")}
	}
}

func wantUses(t *testing.T, s *testserver.Server, item string, want uint64) {
	t.Helper()
	if got := must(s.Uses(item)); got != want {
		t.Errorf("the server has counted %d uses of %s, want %d", got, item, want)
	}
}

// TestStart: one call gives a licensed application, online and offline, and Close sends. [SDK-9]
func TestStart(t *testing.T) {
	s, key := creditServer(t, "1000")
	newUser(t)
	for i, run := range []struct {
		network spool.Option
		closed  error
		counted uint64
	}{{spool.WithModules(), nil, 3}, {unplugged, spool.ErrUnsent, 3}, {spool.WithModules(), nil, 9}} {
		var told error
		app := startReader(t, s, key, run.network,
			func(o *spool.StartOptions) { o.Problem = func(err error) { told = err } })
		check(app.Add("", 3))
		if err := app.Close(); !errors.Is(err, run.closed) || !errors.Is(told, run.closed) {
			t.Errorf("run %d: Close returns %v and reports %v, want %v", i, err, told, run.closed)
		}
		check(app.Close())
		wantUses(t, s, "few", run.counted)
	}
}

func TestStartWorksInTheBackground(t *testing.T) {
	s := must(testserver.Start())
	defer s.Close()
	newUser(t)
	for manual, counted := range map[bool]uint64{false: 2, true: 0} {
		synctest.Test(t, func(t *testing.T) {
			before := must(s.Uses("scans"))
			app := startReader(t, s, s.LicenseKey(), func(o *spool.StartOptions) { o.Manual = manual })
			synctest.Wait()
			check(app.Add("QR", 2))
			time.Sleep(2 * protocol.SlotSeconds * time.Second)
			wantUses(t, s, "scans", before+counted)
		})
	}
}

// TestStartRenews: a renewal that is due does not depend on the background work.
func TestStartRenews(t *testing.T) {
	s, other := creditServer(t, "1000")
	dir := t.TempDir()
	inDir := func(o *spool.StartOptions) { o.Dir, o.Manual = dir, true }
	synctest.Test(t, func(t *testing.T) {
		check(startReader(t, s, s.LicenseKey(), inDir).Close())
		if g := startReader(t, s, other, inDir).Grant(); g.ItemID != "few" {
			t.Errorf("with the key of another project, the grant is that of %s", g.ItemID)
		}
	})
}

func TestStartWithUsedCredit(t *testing.T) {
	s, key := creditServer(t, "1000")
	newUser(t)
	check(startReader(t, s, key).Close())
	app := startReader(t, s, key, unplugged, func(o *spool.StartOptions) { o.Problem = nil })
	used := useAll(app.Spool)
	app.Close()
	_, err := spool.Start(key, s.VendorKey, "Reader", spool.WithVersion(3), unplugged)
	if !errors.Is(err, client.ErrCredit) {
		t.Errorf("offline, without uses left: %v", err)
	}
	if !startReader(t, s, key).Valid() {
		t.Error("online, the application gets no more uses")
	}
	wantUses(t, s, "few", used)
}

// TestStartDevices: a product and a project have one device, whatever else is in the license key.
func TestStartDevices(t *testing.T) {
	s, otherProject := creditServer(t, "1000")
	home := newUser(t)
	first := startReader(t, s, s.LicenseKey())
	moved := s.Key()
	moved.Addresses = moved.Addresses[:1]
	if second := startReader(t, s, moved.String()); second.UUID() != first.UUID() {
		t.Error("a second start, with other addresses, is another device")
	}
	other := startReader(t, s, otherProject)
	desk := must(spool.Start(s.LicenseKey(), s.VendorKey, "Desk", spool.WithVersion(3)))
	defer desk.Close()
	if got := first.Grant().ItemID + " " + other.Grant().ItemID + " " + desk.Grant().ItemID; got != "scans few seats" {
		t.Errorf("the grants are of %s", got)
	}
	if dirs := must(filepath.Glob(filepath.Join(home, "muster", "*"))); len(dirs) != 3 {
		t.Errorf("two products and two projects have the directories %v", dirs)
	}
}

func TestStartFails(t *testing.T) {
	s := must(testserver.Start())
	defer s.Close()
	home := newUser(t)
	for want, args := range map[string][3]string{
		"license key":            {"nonsense", s.VendorKey, "Reader"},
		"vendor key":             {s.LicenseKey(), "nonsense", "Reader"},
		"the product is missing": {s.LicenseKey(), s.VendorKey, ""},
		"106":                    {s.LicenseKey(), s.VendorKey, "../../Other"},
	} {
		if _, err := spool.Start(args[0], args[1], args[2]); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q in it", err, want)
		}
	}
	if dirs := must(filepath.Glob(filepath.Join(home, "muster", "_Other-*"))); len(dirs) != 1 {
		t.Errorf("a product with a path in its name has the directories %v", dirs)
	}
	file := filepath.Join(home, "file") // not even root can make a directory below it
	check(os.WriteFile(file, nil, 0o600))
	for _, home := range []string{"", file} {
		for _, name := range []string{"XDG_STATE_HOME", "HOME", "LocalAppData"} {
			t.Setenv(name, home)
		}
		if _, err := spool.Start(s.LicenseKey(), s.VendorKey, "Reader"); !errors.Is(err, spool.ErrNoHome) {
			t.Errorf("with the home %q: %v", home, err)
		}
	}
}

// TestStartDefaults: the label is the host name, and an application that is offline logs that once an hour.
func TestStartDefaults(t *testing.T) {
	s := must(testserver.Start())
	defer s.Close()
	newUser(t)
	var logged bytes.Buffer
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	check(startReader(t, s, s.LicenseKey(), func(o *spool.StartOptions) {
		if o.Label != must(os.Hostname()) {
			t.Errorf("the label is %q", o.Label)
		}
	}).Close())
	synctest.Test(t, func(t *testing.T) {
		check(startReader(t, s, s.LicenseKey(), unplugged).Add("QR", 1))
		time.Sleep(90 * time.Minute)
	})
	text := logged.String()
	if strings.Count(text, "muster: ") != 3 || strings.Count(text, spool.ErrUnsent.Error()) != 1 {
		t.Errorf("90 minutes offline and the end are logged as\n%s", text)
	}
}

func TestFileNameAsVendorKey(t *testing.T) {
	for text, want := range map[string]string{
		"acme.key.pub":            "pass the text of the file",
		"/etc/my app/vendor.pub":  "pass the text of the file",
		`C:\keys\acme.txt`:        "pass the text of the file",
		"Dear Sir,\nsee acme.pub": "choose the right key file",
	} {
		if _, err := spool.VendorKeys(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q in it", text, err, want)
		}
	}
}

func TestVendorKeyAsOneWord(t *testing.T) {
	s := must(testserver.Start())
	defer s.Close()
	newUser(t)
	word := base64.StdEncoding.EncodeToString(must(license.ParsePublicKey([]byte(s.VendorKey))).Key)
	if !strings.Contains(s.VendorKey, "PublicKey: "+word+"\n") {
		t.Fatalf("%s is not the word of\n%s", word, s.VendorKey)
	}
	check(must(spool.Start(s.LicenseKey(), word, "Reader", spool.WithVersion(3))).Close())
	forged := base64.StdEncoding.EncodeToString(make([]byte, 32))
	_, err := spool.Start(s.LicenseKey(), forged, "Reader", spool.WithVersion(3))
	if !errors.Is(err, license.ErrGrant) {
		t.Errorf("with the key of another vendor: %v", err)
	}
}
