//go:build unix

package spool_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/client"
	"muster/client/spool"
	"muster/internal/files"
)

// A program that starts in the deleted directory takes the folder's number, and is a new device.
func TestDeletedAndTakenByAnother(t *testing.T) {
	s, dir := startServer(), t.TempDir()
	defer s.Close()
	first := granted(t, s, dir)
	mustAdd(t, first, 3)
	check(os.RemoveAll(dir))
	second := granted(t, s, dir)
	mustAdd(t, first, 4)
	mustAdd(t, second, 10)
	first.Die()
	mustSend(t, second)
	if s.uses(1) != 17 {
		t.Errorf("the server has %d uses, want 17", s.uses(1))
	}
}

// The usage in a directory that went to the trash counts once, also if the directory comes back.
func TestMovedAway(t *testing.T) {
	s, dir, trash := startServer(), t.TempDir(), filepath.Join(t.TempDir(), "trash")
	defer s.Close()
	sp := granted(t, s, dir)
	mustAdd(t, sp, 3)
	check(os.Rename(dir, trash))
	mustSend(t, sp)
	check(sp.Close())
	mustSend(t, open(t, s, trash))
	if s.uses(1) != 3 {
		t.Errorf("the server has %d uses, want 3", s.uses(1))
	}
}

// Another process may send from a copy in the directory's place, so the first one does not write its usage back.
func TestReplacedByCopy(t *testing.T) {
	s, dir := startServer(), t.TempDir()
	defer s.Close()
	sp := granted(t, s, dir)
	mustAdd(t, sp, 3)
	copied := copyOf(t, dir)
	check(errors.Join(os.RemoveAll(dir), os.Rename(copied, dir)))
	if err := sp.Add("QR", 1); !errors.Is(err, files.ErrLost) {
		t.Errorf("add: %v, want ErrLost", err)
	}
	check(sp.Close())
	mustSend(t, open(t, s, dir))
	if s.uses(1) != 3 {
		t.Errorf("the server has %d uses, want 3", s.uses(1))
	}
}

func TestDeletedIsReportedAndKept(t *testing.T) {
	s, dir, problems := sell(t, "scan", "100"), t.TempDir(), make(chan error, 16)
	listen := func(o *spool.StartOptions) { o.Problem = func(err error) { problems <- err } }
	app := startReader(t, s.Server, s.key, in(dir), listen)
	check(os.Rename(dir, filepath.Join(t.TempDir(), "trash")))
	check(app.Add("", 1))
	for err := range problems {
		if errors.Is(err, spool.ErrDeleted) && strings.Contains(err.Error(), dir) {
			break
		}
	}

	sp := s.open(t, dir)
	check(errors.Join(app.Close(), sp.Add("", 2), os.RemoveAll(dir), sp.Close()))
	check(s.open(t, dir).Send(t.Context()))
	wantUses(t, s.Server, "sold", 3)
}

// Deleting the directory under a running program gives no uses of a device license back. [ALONE-3]
func TestDeletedUnderDeviceLicense(t *testing.T) {
	s, dir := sell(t, "scan", "100"), t.TempDir()
	text := s.issue(must(spool.DeviceCode("Reader", in(dir))), 5)
	app := startReader(t, s.Server, text, alone(t, text), in(dir))
	check(app.Add("", 3))
	check(os.Rename(dir, filepath.Join(t.TempDir(), "trash")))
	check(errors.Join(app.Add("", 1), app.Close()))
	app = startReader(t, s.Server, text, alone(t, text), in(dir))
	if err := app.Add("", 2); !errors.Is(err, client.ErrCredit) || app.Add("", 1) != nil {
		t.Errorf("the next run has other uses left than 1: %v", err)
	}
}

// The next run can return a loan whose files were deleted. [BORROW-1]
func TestDeletedUnderLoan(t *testing.T) {
	s, dir := oneSeat(t), t.TempDir()
	sp := s.open(t, dir)
	must(sp.Borrow(t.Context(), s.Now().AddDate(0, 0, 3)))
	check(errors.Join(os.RemoveAll(dir), sp.Add("", 1), sp.Close()))
	check(s.open(t, dir).Release(t.Context()))
	s.holder(t)
}
