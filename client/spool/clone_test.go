package spool_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"muster/client"
	"muster/client/spool"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/files"
	"muster/internal/machine"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

// TestCopiedSpool: a directory that was copied to another device is found out. What
// each of the two adds counts once, and neither gets another grant. [CLI-5]
func TestCopiedSpool(t *testing.T) {
	s := startServer()
	defer s.Close()
	ctx := context.Background()
	dir, copied := t.TempDir(), t.TempDir()
	sp := granted(t, s, dir)
	check(sp.Close())
	check(os.CopyFS(copied, os.DirFS(dir)))

	first, second := open(t, s, dir), open(t, s, copied)
	mustAdd(t, first, 1)
	mustSend(t, first)
	mustAdd(t, second, 2)
	mustSend(t, second) // forgiven: it could be the first one, restored from a backup
	mustAdd(t, first, 4)
	mustAdd(t, first, 8)
	if err := first.Send(ctx); client.CodeOf(err) != protocol.Clone {
		t.Errorf("error %v, want 151", err)
	}
	if s.uses(1) != 15 {
		t.Errorf("%d scans counted, want 15: what both have used", s.uses(1))
	}
	for _, sp := range []*spool.Spool{first, second} {
		if _, err := sp.CheckIn(ctx); client.CodeOf(err) != protocol.Clone {
			t.Errorf("error %v, want 151", err)
		}
	}
}

// TestProjectDisabled: while the project is disabled, Send ends; usage in doubt
// stays as it is, and is settled when the project is enabled again.
func TestProjectDisabled(t *testing.T) {
	for name, leave := range map[string]func(*testing.T, *testServer, string){
		"in doubt": inDoubt,
		"not sent": func(t *testing.T, s *testServer, dir string) {
			sp := granted(t, s, dir)
			mustAdd(t, sp, 7)
			check(sp.Close())
		},
	} {
		t.Run(name, func(t *testing.T) { projectDisabled(t, leave) })
	}
}

func projectDisabled(t *testing.T, leave func(*testing.T, *testServer, string)) {
	s := startServer()
	defer s.Close()
	dir := t.TempDir()
	leave(t, s, dir)
	disable := func(disabled bool) {
		check(s.Do(func(c *engine.Core) error {
			_, err := c.EditProject(s.project, catalog.ProjectEdit{Disabled: &disabled})
			return err
		}))
	}
	disable(true)
	sp := open(t, s, dir)
	for range 2 {
		if err := sp.Send(context.Background()); client.CodeOf(err) != protocol.ProjectDisabled {
			t.Errorf("error %v, want 162", err)
		}
	}
	connections := s.Main.Stats.Accepted.Load()
	if _, err := sp.CheckIn(context.Background()); client.CodeOf(err) != protocol.ProjectDisabled || strings.Count(err.Error(), "162") != 1 {
		t.Errorf("error %v, want 162 once", err)
	}
	if n := s.Main.Stats.Accepted.Load() - connections; n != 1 {
		t.Errorf("it was asked for %d times", n)
	}
	disable(false)
	mustSend(t, sp)
	if s.uses(1) != 7 {
		t.Errorf("%d scans counted, want 7", s.uses(1))
	}
}

// imaged is a directory as machines have it that were made from one disk image, of a
// device that had sent 1 scan and not yet 2 more.
func imaged(t *testing.T, s *testServer) (dir string) {
	dir = t.TempDir()
	sp := granted(t, s, dir)
	mustAdd(t, sp, 1)
	mustSend(t, sp)
	mustAdd(t, sp, 2)
	check(sp.Close())
	return dir
}

func copyOf(t *testing.T, dir string) string {
	copied := t.TempDir()
	check(os.CopyFS(copied, os.DirFS(dir)))
	return copied
}

// here and there are two machines of the same make.
var here, there = machine.Facts{{1}, {2}, {3}, {4}}, machine.Facts{{5}, {2}, {6}, {7}}

func openCopy(s *testServer, dir string, choice spool.CopyChoice) (*spool.Spool, error) {
	return spool.Open(spool.Options{Dir: dir, LicenseKey: s.Key, Vendor: s.Ring, Use: scan, Copied: choice})
}

// TestFleetOfOneImage: each machine becomes a device of its own at its start, and the
// original goes on. What was on the image counts once, for the original. [CLI-5]
func TestFleetOfOneImage(t *testing.T) {
	spool.SetMachine(t, here)
	s := startServer()
	defer s.Close()
	ctx := context.Background()
	image := imaged(t, s)
	for n := range byte(3) {
		dir := copyOf(t, image)
		spool.SetMachine(t, machine.Facts{{5, n}, {2}, {6, n}, {7, n}})
		for range 2 { // its first start, and its second
			sp := must(openCopy(s, dir, spool.CopyIsNew))
			must(sp.CheckIn(ctx))
			mustAdd(t, sp, 10)
			mustSend(t, sp)
			check(sp.Close())
		}
	}
	spool.SetMachine(t, here)
	original := must(openCopy(s, image, spool.CopyIsNew))
	defer original.Close()
	must(original.CheckIn(ctx))
	mustSend(t, original)
	if s.uses(1) != 63 || s.streams() != 4 {
		t.Errorf("%d scans of %d devices, want 63 of 4", s.uses(1), s.streams())
	}
}

// TestCopyDiesAtEveryOperation: a copy that is killed at its first start is a new device
// all the same after the next one, and sends nothing that was on the image. [CLI-5]
func TestCopyDiesAtEveryOperation(t *testing.T) {
	proof.Slow(t)
	everyOperation(t, func(t *testing.T, s *testServer, at int, after bool) bool {
		spool.SetMachine(t, here)
		dir := copyOf(t, imaged(t, s))
		before := s.uses(1)
		spool.SetMachine(t, there)
		d := &faultyDisk{Disk: files.OS{}, at: at, after: after, forever: true}
		if sp, err := spool.Open(spool.Options{Dir: dir, LicenseKey: s.Key, Vendor: s.Ring, Use: scan, Copied: spool.CopyIsNew, Disk: d}); err == nil {
			sp.Die()
		}
		sp := must(openCopy(s, dir, spool.CopyIsNew))
		defer sp.Close()
		must(sp.CheckIn(context.Background()))
		mustAdd(t, sp, 10)
		mustSend(t, sp)
		if n := s.uses(1) - before; n != 10 || sp.Damaged() != nil {
			t.Errorf("%d scans counted, want 10; %v", n, sp.Damaged())
		}
		return d.done >= at
	})
}

// TestCopyAsks: a person says whether it was copied or moved. Until then nothing changes.
func TestCopyAsks(t *testing.T) {
	spool.SetMachine(t, here)
	s := startServer()
	defer s.Close()
	dir := imaged(t, s)
	spool.SetMachine(t, there)
	for range 2 {
		if _, err := openCopy(s, dir, spool.CopyAsks); !errors.Is(err, spool.ErrCopied) || !strings.Contains(err.Error(), dir) {
			t.Fatalf("error %v, want ErrCopied", err)
		}
	}
	check(must(openCopy(s, dir, spool.CopyContinues)).Close()) // it was moved
	moved := must(openCopy(s, dir, spool.CopyAsks))
	defer moved.Close()
	mustSend(t, moved)
	if s.uses(1) != 3 || s.streams() != 1 {
		t.Errorf("%d scans of %d devices, want 3 of 1", s.uses(1), s.streams())
	}
}

// TestCloneBecomesNew: copies that the machine's facts do not distinguish, such as
// containers of one image, are refused with 151 and become devices of their own. What
// each of them counts, counts once. [CLI-5]
func TestCloneBecomesNew(t *testing.T) {
	proof.Slow(t)
	t.Run("with a folder", func(t *testing.T) { cloneBecomesNew(t, 0) })
	t.Run("without", func(t *testing.T) { cloneBecomesNew(t, spool.FoldersMax) })
}

// cloneBecomesNew has so many other processes in each directory.
func cloneBecomesNew(t *testing.T, others int) {
	s := startServer()
	defer s.Close()
	ctx := context.Background()
	inUse := func(dir string) string {
		for range others {
			open(t, s, dir)
		}
		return dir
	}
	dir := t.TempDir()
	check(granted(t, s, inUse(dir)).Close())
	var fleet []*spool.Spool
	for range 3 {
		sp := must(openCopy(s, inUse(copyOf(t, dir)), spool.CopyIsNew))
		defer sp.Close()
		fleet = append(fleet, sp)
	}
	for range 4 {
		for _, sp := range fleet {
			must(sp.CheckIn(ctx))
			mustAdd(t, sp, 5)
			if err := sp.Send(ctx); err != nil && client.CodeOf(err) != protocol.Clone {
				t.Fatal(err)
			}
		}
	}
	devices := map[license.UUID]bool{}
	for _, sp := range fleet {
		must(sp.CheckIn(ctx))
		devices[sp.Grant().Client] = true
	}
	if s.uses(1) != 60 || len(devices) != 3 {
		t.Errorf("%d scans of %d devices, want 60 of 3", s.uses(1), len(devices))
	}
}
