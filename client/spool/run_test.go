package spool_test

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/testing/proof"
	"muster/internal/testing/simtime"
	"muster/license"
	"muster/protocol"
	"muster/sdk/testserver"
)

// runs has Run work until the test ends.
func runs(t *testing.T, sp *spool.Spool) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		sp.Run(ctx, func(error) {})
	}()
	t.Cleanup(func() { cancel(); <-ended })
}

// contacts are the moments within an hour at which Run tries to reach a server that is away.
func contacts(t *testing.T, key string, ring *license.KeyRing, use client.Use, dir string) (at []time.Duration) {
	simtime.Test(t, func(t *testing.T) {
		began := time.Now()
		sp := must(spool.Open(spool.Options{
			Dir: dir, LicenseKey: key, Vendor: ring, Use: use,
			Exchange: func(context.Context, *protocol.Request) (*protocol.Answer, error) {
				if now := time.Since(began); len(at) == 0 || now != at[len(at)-1] {
					at = append(at, now)
				}
				return nil, &net.OpError{Op: "dial", Err: errors.New("refused")}
			},
		}))
		t.Cleanup(func() { sp.Close() })
		runs(t, sp)
		time.Sleep(time.Hour)
	})
	return at
}

// TestRunTriesAgain: Run waits for the next slot while the work goes on, and where it can't, or not for
// long, it tries again soon. [CLI-3] [SCAN-4]
func TestRunTriesAgain(t *testing.T) {
	s, key := creditServer(t, "1000")
	reader := client.Use{Product: "Reader", Version: 3}
	ring := &license.KeyRing{}
	check(ring.Add(must(license.ParsePublicKey([]byte(s.VendorKey)))))
	short := s.Key()
	short.ProjectID = must(s.Import("1003", testserver.Item("short", "Reader", "scan", "10", license.Field{Name: "OfflineFor", Value: "2m"})))
	for name, c := range map[string]struct {
		key     string
		used    uint32 // 0: it was never granted
		soon    bool
		stopped bool // the application can't work
	}{
		"no grant":          {key: key, soon: true, stopped: true},
		"much credit":       {key: key, used: 5},
		"little credit":     {key: key, used: 15, soon: true},
		"a grant for long":  {key: s.LicenseKey(), used: 5},
		"a grant that ends": {key: short.String(), used: 5, soon: true, stopped: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if c.used > 0 {
				sp := openLicensed(t, s, c.key, dir)
				must(sp.CheckIn(t.Context()))
				check(sp.Add("", c.used))
				check(sp.Close())
			}
			at := contacts(t, c.key, ring, reader, dir)
			least, most := 19, 70
			if c.stopped { // every 10 to 20 seconds [APP-5]
				least, most = 200, 300
			}
			if len(at) < least || len(at) > most {
				t.Fatalf("%d contacts in an hour: %v", len(at), at)
			}
			if first := at[1] - at[0]; c.soon != (first < 2*time.Second) || !c.soon && first != protocol.SlotSeconds*time.Second {
				t.Errorf("after the first failure it waits for %v", first)
			}
			for n := range at[1:] {
				if wait := at[n+1] - at[n]; wait > protocol.SlotSeconds*time.Second {
					t.Errorf("it waits for %v", wait)
				}
			}
		})
	}
}

// TestRunAfterRelease: Run does not take the seat again that the application has given back. [CLI-6]
func TestRunAfterRelease(t *testing.T) {
	s := must(testserver.Start())
	defer s.Close()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		sp := openLicensed(t, s, s.LicenseKey(), dir)
		runs(t, sp) // an application that has released nothing yet need not check in by itself
		time.Sleep(time.Second)
		if !sp.Valid() {
			t.Fatal("Run does not check in")
		}
		check(sp.Release(t.Context()))
		time.Sleep(time.Hour)
		if sp.Grant() != nil {
			t.Error("Run has checked in after the release")
		}
		if must(sp.CheckIn(t.Context())); !sp.Valid() {
			t.Error("the application can't check in after the release")
		}
	})
}

// TestReleaseOffline: a release that reaches no server changes nothing: the server still holds the
// seat, and the user goes on, also in the next run. [CLI-6]
func TestReleaseOffline(t *testing.T) {
	proof.Slow(t)
	s := must(testserver.Start())
	dir := t.TempDir()
	sp := openLicensed(t, s, s.LicenseKey(), dir)
	must(sp.CheckIn(t.Context()))
	check(s.Close())
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	if err := sp.Release(ctx); err == nil || !sp.Valid() {
		t.Errorf("offline: %v, valid: %v", err, sp.Valid())
	}
	check(sp.Close())
	if !openLicensed(t, s, s.LicenseKey(), dir).Valid() {
		t.Error("the next run has no grant")
	}
}

// TestSecondProcessReleases: a process that began with the device's grant, and had no contact yet, gives the seat back too.
// [CLI-6]
func TestSecondProcessReleases(t *testing.T) {
	s := must(testserver.Start())
	defer s.Close()
	dir := t.TempDir()
	first := openLicensed(t, s, s.LicenseKey(), dir)
	must(first.CheckIn(t.Context()))
	second := openLicensed(t, s, s.LicenseKey(), dir)
	if !second.Valid() {
		t.Fatal("the second process has no grant")
	}
	if err := second.Release(t.Context()); err != nil || second.Grant() != nil {
		t.Errorf("%v; the grant after the release: %+v", err, second.Grant())
	}
}

// TestRunEndsSilently: a call that the application has ended is not reported as a problem.
func TestRunEndsSilently(t *testing.T) {
	s := startServer()
	defer s.Close()
	ctx, stop := context.WithCancel(t.Context())
	sp := must(spool.Open(spool.Options{
		Dir: t.TempDir(), LicenseKey: s.Key, Vendor: s.Ring, Use: scan,
		Exchange: func(ctx context.Context, _ *protocol.Request) (*protocol.Answer, error) {
			stop()
			return nil, ctx.Err()
		},
	}))
	defer sp.Close()
	sp.Run(ctx, func(err error) { t.Errorf("Run reports: %v", err) })
}

// Run renews a seat without a connection. [FLEET-3]
func TestRunRenewsByDatagram(t *testing.T) {
	t.Parallel()
	s, _ := creditServer(t, "1000")
	key := s.Key()
	lease := license.Field{Name: "ActiveTime", Value: "10h"}
	key.ProjectID = must(s.Import("1003", testserver.Item("cad", "Cad", "server", "1", lease)))
	app := must(spool.Start(key.String(), s.VendorKey, "Cad", spool.WithVersion(3), func(o *spool.StartOptions) {
		o.Dir, o.Label, o.Manual = t.TempDir(), "", true
	}))
	t.Cleanup(func() { app.Close() })
	proof.Until(t, "the Ping is answered", func() bool { return s.Traffic().Answers > 0 })
	check(app.Add("", 1))
	first, before := app.Grant(), s.Traffic()
	check(s.Step(time.Until(app.RenewAt()) + time.Second)) // the first Send asks for the time
	runs(t, app.Spool)
	proof.Until(t, "the grant is renewed", func() bool { return app.Grant() != first })
	if n := s.Traffic().Connections - before.Connections; n != 0 {
		t.Errorf("a report and a renewal took %d connections, want none", n)
	}
}
