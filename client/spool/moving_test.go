package spool_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/files"
	"muster/internal/testing/proof"
	"muster/license"
)

// movingDisk calls moving while a folder becomes a shared one.
type movingDisk struct {
	files.OS
	moving func()
}

func (d *movingDisk) Rename(from, to string) error {
	if filepath.Base(to) == "25" {
		d.moving()
	}
	return d.OS.Rename(from, to)
}

func openMoving(t *testing.T, d *movingDisk) *spool.Spool {
	s, key := creditServer(t, "100")
	ring := &license.KeyRing{}
	check(ring.Add(must(license.ParsePublicKey([]byte(s.VendorKey)))))
	return must(spool.Open(spool.Options{Dir: t.TempDir(), LicenseKey: key, Vendor: ring, Use: client.Use{Product: "Reader", Version: 3}, Disk: d}))
}

// The background goes on while another goroutine checks in, and its process changes the folder.
func TestRunDuringCheckIn(t *testing.T) {
	d, ended := &movingDisk{}, make(chan struct{})
	sp := openMoving(t, d)
	ctx, stop := context.WithCancel(t.Context())
	d.moving = func() {
		go func() {
			defer close(ended)
			sp.Run(ctx, func(error) {})
		}()
		select {
		case <-ended:
			t.Error("Run has ended, though the spool is open")
		case <-time.After(100 * time.Millisecond):
		}
	}
	must(sp.CheckIn(t.Context()))
	stop()
	<-ended
	check(sp.Close())
}

// A spool that is closed while its process changes the folder gives back the new one.
func TestCloseDuringCheckIn(t *testing.T) {
	d, closed := &movingDisk{}, make(chan error)
	sp := openMoving(t, d)
	d.moving = func() {
		go func() { closed <- sp.Close() }()
		time.Sleep(100 * time.Millisecond)
	}
	must(sp.CheckIn(t.Context()))
	check(<-closed)
	if err := sp.Add("", 1); !errors.Is(err, spool.ErrClosed) {
		t.Errorf("the spool was closed, and counts: %v", err)
	}
}

// Where a folder can't be moved, as on Windows while another program looks into it, its grant is still that of its application.
func TestFolderStays(t *testing.T) {
	proof.Slow(t)
	s, key := creditServer(t, "1000")
	ring := &license.KeyRing{}
	check(ring.Add(must(license.ParsePublicKey([]byte(s.VendorKey)))))
	o := spool.Options{Dir: t.TempDir(), LicenseKey: key, Vendor: ring, Use: client.Use{Product: "Reader", Version: 3}, Disk: stayingDisk{}}
	var all []*spool.Spool
	for range spool.FoldersMax {
		all = append(all, must(spool.Open(o)))
	}
	for _, sp := range all {
		must(sp.CheckIn(t.Context()))
	}
	for _, sp := range all {
		check(sp.Close())
	}
	o.Use.Product = "Writer"
	sp := must(spool.Open(o))
	defer sp.Close()
	if g := sp.Grant(); g != nil {
		t.Errorf("an application has the grant of another one, for item %d", g.Item)
	}
}

// stayingDisk moves no folder.
type stayingDisk struct{ files.OS }

func (d stayingDisk) Rename(from, to string) error {
	if filepath.Base(to) == "25" {
		return errors.New("access is denied")
	}
	return d.OS.Rename(from, to)
}
