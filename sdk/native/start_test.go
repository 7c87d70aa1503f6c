package native_test

import (
	"bytes"
	"log"
	"strings"
	"testing"
	"time"

	"muster/client/spool"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/sdk/native"
	"muster/sdk/testserver"
)

func started(t *testing.T, s *testserver.Server, quiet bool) *native.Client {
	t.Helper()
	o := native.StartOptions{Options: reader(t, s), Quiet: quiet}
	o.Directory = ""
	id, bad := native.Start(o)
	want(t, bad, native.OK)
	t.Cleanup(func() { native.Close(id, 0) })
	c, bad := native.Find(id)
	want(t, bad, native.OK)
	return c
}

func wantUses(t *testing.T, s *testserver.Server, n uint64) {
	t.Helper()
	if uses, err := s.Uses("scans"); err != nil || uses != n {
		t.Errorf("the server has counted %d, want %d; %v", uses, n, err)
	}
}

// TestFinish: the end of the program sends for clients of Start alone, and they can still count. [SDK-9]
func TestFinish(t *testing.T) {
	s := start(t)
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	first, second := started(t, s, false), started(t, s, false)
	_, opened := open(t, reader(t, s))
	want(t, opened.CheckIn(0), native.OK)
	for i, c := range []*native.Client{first, second, opened} {
		want(t, c.Add("QR", 1<<i), native.OK)
	}
	native.Finish()
	wantUses(t, s, 1+2)
	want(t, first.Add("QR", 8), native.OK)
	native.Finish()
	wantUses(t, s, 1+2+8)
}

func TestFinishOffline(t *testing.T) {
	proof.Slow(t)
	s := start(t)
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	loud, quiet := started(t, s, false), started(t, s, true)
	var logged bytes.Buffer
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	s.Suspend()
	want(t, loud.Add("QR", 1), native.OK)
	want(t, quiet.Add("QR", 1), native.OK)
	native.Finish()
	if strings.Count(logged.String(), "muster: usage is kept on disk for the next run: ") != 1 {
		t.Errorf("one of two clients should log, and the log is\n%s", &logged)
	}
}

func TestStartWithoutHome(t *testing.T) {
	o := native.StartOptions{Options: reader(t, start(t))}
	for _, name := range []string{"XDG_STATE_HOME", "HOME", "LocalAppData"} {
		t.Setenv(name, "")
	}
	id, bad := native.Start(o)
	want(t, bad, native.OK)
	want(t, native.Close(id, 0), native.OK)
	o.Directory = ""
	_, bad = native.Start(o)
	if want(t, bad, native.BadDirectory); strings.Count(bad.Error(), "XDG_STATE_HOME") != 1 {
		t.Errorf("the remedy should be said once: %v", bad)
	}
}

// TestStartedGoesOn: the background work renews after a signal that the program survives, and after a release and a
// new check-in.
func TestStartedGoesOn(t *testing.T) {
	proof.Slow(t)
	s := start(t)
	key, err := s.License(testserver.Item("short", "Reader", "scan", "10", license.Field{Name: "OfflineFor", Value: "2s"}))
	if err != nil {
		t.Fatal(err)
	}
	o := native.StartOptions{Options: reader(t, s), Quiet: true}
	o.LicenseKey = key.String()
	id, bad := native.Start(o)
	want(t, bad, native.OK)
	defer native.Close(id, 0)
	c, _ := native.Find(id)
	renews := func(after string) {
		for n := 0; n < 2; { // one event may wait from before
			event, _ := c.NextEvent(time.Minute)
			if event.Kind == "" {
				t.Fatalf("no renewal after %s", after)
			}
			if event.Kind == spool.Renewed {
				n++
			}
		}
	}
	want(t, c.Add("", 3), native.OK)
	native.SendAll()
	if uses, err := s.Uses("short"); err != nil || uses != 3 {
		t.Errorf("the server has counted %d, want 3; %v", uses, err)
	}
	renews("SendAll")
	want(t, c.Release(0), native.OK)
	want(t, c.CheckIn(0), native.OK)
	renews("a release")
}
