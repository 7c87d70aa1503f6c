package spool_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/files"
	"muster/internal/testing/proof"
	"muster/internal/testing/simtime"
	"muster/sdk/testserver"
)

// troubledDisk syncs slowly, or fails to read.
type troubledDisk struct {
	files.OS
	slow, unreadable atomic.Bool
}

func (d *troubledDisk) SyncDir(path string) error {
	if d.slow.Load() {
		time.Sleep(time.Second)
		return nil
	}
	return d.OS.SyncDir(path)
}

func (d *troubledDisk) Read(path string) ([]byte, error) {
	if d.unreadable.Load() {
		return nil, &fs.PathError{Op: "open", Path: path, Err: syscall.EMFILE}
	}
	return d.OS.Read(path)
}

// creditDevice is a directory with a credit of 20 uses.
type creditDevice struct {
	*testserver.Server
	options spool.Options
	disk    troubledDisk
}

func newCreditDevice(t *testing.T) *creditDevice {
	s, key := creditServer(t, "1000")
	d := &creditDevice{Server: s}
	d.options = spool.Options{
		Dir: t.TempDir(), LicenseKey: key, Vendor: must(spool.VendorKeys(s.VendorKey)), Disk: &d.disk,
		Use: client.Use{Product: "Reader", Version: 3},
	}
	first := d.open(t)
	must(first.CheckIn(t.Context()))
	check(first.Close())
	return d
}

// open is one more process.
func (d *creditDevice) open(t *testing.T) *spool.Spool {
	sp := must(spool.Open(d.options))
	t.Cleanup(func() { sp.Close() })
	return sp
}

// Goroutines and adders get all of the credit, and no more. [SCAN-4]
func TestCreditOfManyGoroutines(t *testing.T) {
	d := newCreditDevice(t)
	sp, counted := d.open(t), atomic.Int32{}
	var all sync.WaitGroup
	for range 50 {
		for _, add := range []func(string, uint32) error{sp.Add, sp.Adder(0).Add} {
			all.Go(func() {
				if err := add("", 1); err == nil {
					counted.Add(1)
				} else if left, _ := sp.Left(); !errors.Is(err, client.ErrCredit) || left > 0 {
					t.Errorf("with %d left: %v", left, err)
				}
			})
		}
	}
	all.Wait()
	mustSend(t, sp)
	if uses := must(d.Uses("few")); counted.Load() != 20 || uses != 20 {
		t.Errorf("%d uses are confirmed and %d counted, want 20", counted.Load(), uses)
	}
}

// Processes that start and count together wait as long as the lock changes hands. [SDK-4]
func TestManyProcessesOnASlowDisk(t *testing.T) {
	proof.Slow(t)
	d := newCreditDevice(t)
	d.disk.slow.Store(true)
	simtime.Test(t, func(t *testing.T) {
		var opened, ended sync.WaitGroup
		opened.Add(10)
		for range 10 {
			ended.Go(func() {
				sp, err := spool.Open(d.options)
				opened.Done()
				opened.Wait()
				if err == nil {
					err = errors.Join(sp.Add("", 1), sp.Close())
				}
				if err != nil {
					t.Error(err)
				}
			})
		}
		ended.Wait()
	})
	d.disk.slow.Store(false)
	mustLeft(t, d.open(t), 10)
}

// A process that counts without a pause lets another one in.
func TestBusyProcessStarvesNoOther(t *testing.T) {
	d := newCreditDevice(t)
	simtime.Test(t, func(t *testing.T) {
		busy, other := d.open(t), d.open(t)
		d.disk.slow.Store(true)
		var counting sync.WaitGroup
		counting.Go(func() { useAll(busy) })
		time.Sleep(time.Second / 2)
		if err := other.Add("", 1); err != nil {
			t.Error(err)
		}
		counting.Wait()
	})
}

// A stopped process that keeps the credit locked is named as that, and the license stays valid.
func TestStoppedProcessIsNoUsedUpCredit(t *testing.T) {
	d := newCreditDevice(t)
	simtime.Test(t, func(t *testing.T) {
		sp := d.open(t)
		stopped := must(files.LockDir(filepath.Join(d.options.Dir, "25"), false))
		if err := sp.Add("", 1); !errors.Is(err, spool.ErrHeld) || errors.Is(err, client.ErrCredit) {
			t.Errorf("Add gave %v, want only ErrHeld", err)
		}
		mustLeft(t, sp, 20)
		if len(sp.Events()) > 0 || !sp.RenewAt().IsZero() {
			t.Errorf("%d events, a check-in at %v; want none, and one now for another credit", len(sp.Events()), sp.RenewAt())
		}
		check(stopped.Close())
		check(sp.Add("", 1))
		mustLeft(t, sp, 19)
	})
}

// The file that another process is writing does not count beside the one that it replaces.
func TestSheetBeingWrittenTakesNoCredit(t *testing.T) {
	d := newCreditDevice(t)
	check(d.open(t).Add("", 10))
	sheet := filepath.Join(d.options.Dir, "25", "sheet-1")
	check(os.WriteFile(sheet+files.BesideSuffix, must(os.ReadFile(sheet)), 0o600))
	mustLeft(t, d.open(t), 10)
}

func TestUnreadableCreditIsNotUsedUp(t *testing.T) {
	d := newCreditDevice(t)
	sp := d.open(t)
	d.disk.unreadable.Store(true)
	for _, err := range []error{sp.Reason(), sp.Add("", 1)} {
		if !errors.Is(err, syscall.EMFILE) || errors.Is(err, client.ErrCredit) {
			t.Errorf("%v, want only the error of the disk", err)
		}
	}
	if len(sp.Events()) > 0 {
		t.Errorf("the event %+v, want none", <-sp.Events())
	}
	d.disk.unreadable.Store(false)
	mustLeft(t, sp, 20)
}

func TestUnreadableDeviceLicenseIsNotUsedUp(t *testing.T) {
	s, dir, disk := sell(t, "scan", "100"), t.TempDir(), &troubledDisk{}
	text := s.issue(must(spool.DeviceCode("Reader", in(dir))), 3)
	app := startReader(t, s.Server, text, in(dir), func(o *spool.StartOptions) { o.Disk = disk })
	check(app.Add("", 1))
	disk.unreadable.Store(true)
	if err := app.Add("", 1); !errors.Is(err, syscall.EMFILE) {
		t.Errorf("Add gave %v, want the error of the disk", err)
	}
	mustLeft(t, app.Spool, 2)
	disk.unreadable.Store(false)
}

// A directory that fails is no reason to ask the user for another license. [HOST-4]
func TestFailingDirectoryIsNoBadCode(t *testing.T) {
	p, dir, disk := newPortal(t), t.TempDir(), &troubledDisk{}
	start := func(text string) error {
		app, err := spool.Start(text, p.host.VendorKey, "Reader", spool.WithVersion(3), in(dir),
			spool.WithPortal(p.URL), func(o *spool.StartOptions) { o.Disk = disk })
		if err != nil {
			return err
		}
		return app.Close()
	}
	check(start(p.host.LicenseKey()))
	disk.unreadable.Store(true)
	if err := start(""); !errors.Is(err, syscall.EMFILE) || errors.Is(err, spool.ErrBadCode) {
		t.Errorf("%v, want only the error of the disk", err)
	}
	disk.unreadable.Store(false)
	defer must(disk.Lock(filepath.Join(dir, "lock"))).Close()
	simtime.Test(t, func(t *testing.T) {
		if err := start(""); !errors.Is(err, spool.ErrHeld) || errors.Is(err, spool.ErrBadCode) {
			t.Errorf("%v, want only ErrHeld", err)
		}
	})
}
