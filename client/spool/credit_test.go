package spool_test

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/engine"
	"muster/internal/files"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/sdk/testserver"
)

// creditServer is a server with a license for some scans, of which a device has 20 before it reports.
func creditServer(t *testing.T, quota string) (s *testserver.Server, key string) {
	t.Helper()
	s = must(testserver.Start())
	t.Cleanup(func() { s.Close() })
	project := must(s.Import("1002", testserver.Item("few", "Reader", "scan", quota, license.Field{Name: "Credit", Value: "20"})))
	k := s.Key()
	k.ProjectID = project
	return s, k.String()
}

func openLicensed(t *testing.T, s *testserver.Server, key, dir string) *spool.Spool {
	t.Helper()
	ring := &license.KeyRing{}
	check(ring.Add(must(license.ParsePublicKey([]byte(s.VendorKey)))))
	sp := must(spool.Open(spool.Options{Dir: dir, LicenseKey: key, Vendor: ring, Use: client.Use{Product: "Reader", Version: 3}, Timeout: 20 * time.Second}))
	t.Cleanup(func() { sp.Close() })
	return sp
}

// useAll uses, one by one, all that Left allows.
func useAll(sp *spool.Spool) (used uint64) {
	for sp.Valid() && sp.Add("", 1) == nil {
		used++
	}
	return used
}

func mustLeft(t *testing.T, sp *spool.Spool, want uint64) {
	t.Helper()
	if left, limited := sp.Left(); !limited || left != want || sp.Valid() != (want > 0) {
		t.Fatalf("%d left (limited: %v, valid: %v), want %d", left, limited, sp.Valid(), want)
	}
}

// [SCAN-4] Offline a device uses no more than was set aside for it, in this run and in the next;
// a report brings as many again, until the quota is used up to the last scan.
func TestCredit(t *testing.T) {
	s, key := creditServer(t, "100")
	dir := t.TempDir()
	sp := openLicensed(t, s, key, dir)
	must(sp.CheckIn(context.Background()))
	mustLeft(t, sp, 20)
	check(sp.Add("", 15))
	if err := sp.Add("", 6); !errors.Is(err, client.ErrCredit) {
		t.Fatalf("6 of 5 are counted: %v", err)
	}
	mustLeft(t, sp, 5)
	check(sp.Close())
	sp = openLicensed(t, s, key, dir)
	if used := useAll(sp); used != 5 {
		t.Fatalf("%d used after a restart, 5 were left", used)
	}
	total := uint64(20)
	for mustLeft(t, sp, 0); total < 100; total += useAll(sp) {
		mustSend(t, sp)
		mustLeft(t, sp, 20)
	}
	mustSend(t, sp)
	mustLeft(t, sp, 0)
	if uses := must(s.Uses("few")); uses != 100 || total != 100 {
		t.Errorf("%d used, the server has %d, the quota is 100", total, uses)
	}
	if _, err := sp.CheckIn(context.Background()); client.CodeOf(err) != 120 {
		t.Errorf("a check-in without anything left: %v", err)
	}
}

// [SCAN-4] All processes of a device share what is set aside for it, also offline and in later runs.
func TestCreditOfSeveralProcesses(t *testing.T) {
	s, key := creditServer(t, "100")
	dir := t.TempDir()
	first := openLicensed(t, s, key, dir)
	must(first.CheckIn(t.Context()))
	check(first.Add("", 5))
	s.Suspend()
	second := openLicensed(t, s, key, dir)
	mustLeft(t, second, 15)
	check(second.Add("", 8))
	if err := first.Add("", 8); !errors.Is(err, client.ErrCredit) {
		t.Errorf("8 of 7 are counted: %v", err)
	}
	if used := useAll(first) + useAll(second); used != 7 {
		t.Errorf("%d were used, 7 were left", used)
	}
	first.Die()
	first = openLicensed(t, s, key, dir)
	mustLeft(t, first, 0)
	if first.Unsent() != 20 {
		t.Errorf("%d wait, want 20", first.Unsent())
	}
	s.Resume()
	mustSend(t, first)
	mustLeft(t, first, 20)
	mustLeft(t, second, 20)
	must(second.CheckIn(t.Context()))
	mustAside(t, s, 20, 20)
}

// [SCAN-4] A pool of processes has no more set aside than one, when all begin at the same time, too. Each use counts once.
func TestCreditOfAPool(t *testing.T) {
	proof.Slow(t)
	s, key := creditServer(t, "1000")
	dir, added := t.TempDir(), uint64(0)
	for round := range 3 {
		var pool sync.WaitGroup
		for range 20 {
			sp := openLicensed(t, s, key, dir)
			pool.Go(func() {
				if !sp.Valid() {
					if _, err := sp.CheckIn(t.Context()); err != nil {
						t.Error(err)
					}
				}
				for errors.Is(sp.Add("", 1), client.ErrCredit) {
					if err := sp.Send(t.Context()); err != nil {
						t.Error(err)
					}
				}
				if round > 0 {
					if err := sp.Send(t.Context()); err != nil {
						t.Error(err)
					}
				}
				if err := sp.Close(); err != nil {
					t.Error(err)
				}
			})
		}
		pool.Wait()
		added += 20
	}
	mustAside(t, s, added, 20)
}

// mustAside compares what the server has counted, and has set aside.
func mustAside(t *testing.T, s *testserver.Server, uses, aside uint64) {
	t.Helper()
	check(s.Edit(func(c *engine.Core) error {
		item, _ := c.Catalog().ItemByName("1002/few")
		if u := item.Usage; u.Uses.Load() != uses || u.SetAside.Load() != aside || u.NotReported.Load() != 0 {
			t.Errorf("%d used, %d set aside, %d not reported, want %d, %d, 0", u.Uses.Load(), u.SetAside.Load(), u.NotReported.Load(), uses, aside)
		}
		return nil
	}))
}

// [SCAN-4] Usage that is deleted before it is sent was taken from the quota at the check-in.
func TestCreditOfADeletedDirectory(t *testing.T) {
	proof.Slow(t)
	s, key := creditServer(t, "100")
	used := uint64(0)
	for range 6 {
		dir := filepath.Join(t.TempDir(), "data")
		sp := openLicensed(t, s, key, dir)
		if _, err := sp.CheckIn(context.Background()); client.CodeOf(err) != 0 && client.CodeOf(err) != 120 {
			t.Fatal(err)
		}
		used += useAll(sp)
		check(sp.Close())
		check(os.RemoveAll(dir))
	}
	if used != 100 {
		t.Errorf("%d scans were done with a quota of 100", used)
	}
	check(s.Step(8 * 24 * time.Hour))
	check(s.Edit(func(c *engine.Core) error { return nil }))
	check(s.Edit(func(c *engine.Core) error {
		item, _ := c.Catalog().ItemByName("1002/few")
		if u := item.Usage; u.SetAside.Load() != 0 || u.NotReported.Load() != 100 || u.Uses.Load() != 0 {
			t.Errorf("set aside %d, not reported %d, used %d", u.SetAside.Load(), u.NotReported.Load(), u.Uses.Load())
		}
		return nil
	}))
}

// [SCAN-4] The background sends when half of the credit is used: a device in
// contact goes on, however much it uses.
func TestCreditInContact(t *testing.T) {
	s, key := creditServer(t, "100000")
	sp := openLicensed(t, s, key, t.TempDir())
	must(sp.CheckIn(context.Background()))
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		sp.Run(ctx, func(err error) {
			if ctx.Err() == nil {
				t.Error(err)
			}
		})
	}()
	for used := 0; used < 200; {
		switch err := sp.Add("", 1); {
		case err == nil:
			used++
		case !errors.Is(err, client.ErrCredit):
			t.Fatal(err)
		default:
			time.Sleep(time.Millisecond) // faster than the network
		}
	}
	stop()
	<-ended
	mustSend(t, sp)
	if uses := must(s.Uses("few")); uses != 200 {
		t.Errorf("the server has %d, want 200", uses)
	}
}

// Processes of earlier versions lock a shared folder while they talk to the server. Left does not wait for them.
func TestLeftDuringSend(t *testing.T) {
	s, key := creditServer(t, "100")
	dir := t.TempDir()
	first, second := openLicensed(t, s, key, dir), openLicensed(t, s, key, dir)
	must(first.CheckIn(t.Context()))
	must(second.CheckIn(t.Context()))
	check(second.Add("", 20))
	mustLeft(t, second, 0)
	mustSend(t, first)
	earlier := must(files.OS{}.Lock(filepath.Join(dir, "25", "lock")))
	defer earlier.Close()
	mustLeft(t, second, 20)
}

// A process of an earlier version knows no shared credit: with the state of a later one it has to check in at once. A
// process of this version does not.
func TestCreditForEarlierVersions(t *testing.T) {
	s, key := creditServer(t, "100")
	dir := t.TempDir()
	sp := openLicensed(t, s, key, dir)
	must(sp.CheckIn(t.Context()))
	must(sp.CheckIn(t.Context()))
	check(sp.Close())
	spool.EditState(t, dir, func(state *client.State) {
		if len(state.Grant) == 0 || state.Credit != (client.Credit{}) {
			t.Errorf("a grant of %d bytes with %+v, want one without a credit", len(state.Grant), state.Credit)
		}
	})
	if sp = openLicensed(t, s, key, dir); sp.RenewAt().IsZero() {
		t.Error("the next process has to check in, though 20 uses are left")
	}
}

// [SCAN-4] A process that stops while it has a lock of the shared folder keeps the others waiting once. They go on, also
// beyond what is left.
func TestCreditBesideStoppedProcess(t *testing.T) {
	proof.Long(t)
	for name, lock := range map[string]func(path string) (io.Closer, error){
		"sending":  func(path string) (io.Closer, error) { return files.OS{}.Lock(filepath.Join(path, "sending")) },
		"counting": func(path string) (io.Closer, error) { return files.LockDir(path, false) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, key := creditServer(t, "1000")
			dir := t.TempDir()
			sp := openLicensed(t, s, key, dir)
			must(sp.CheckIn(t.Context()))
			stopped := must(lock(filepath.Join(dir, "25")))
			defer stopped.Close()
			for used := 0; used < 50; {
				err := sp.Add("", 1)
				if errors.Is(err, client.ErrCredit) || errors.Is(err, spool.ErrHeld) {
					if err = sp.Send(t.Context()); errors.Is(err, spool.ErrHeld) {
						err = nil // of what the stopped process keeps
					}
					if err == nil && sp.RenewAt().IsZero() { // as Run does
						_, err = sp.CheckIn(t.Context())
					}
				} else if err == nil {
					used++
				}
				if err != nil {
					t.Fatalf("after %d uses: %v", used, err)
				}
			}
			check(stopped.Close())
			mustSend(t, sp)
			if uses := must(s.Uses("few")); uses != 50 {
				t.Errorf("%d uses are counted, want 50", uses)
			}
		})
	}
}
