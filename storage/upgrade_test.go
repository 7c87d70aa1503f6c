package storage

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"muster/internal/files"
	"muster/internal/machine"
	"muster/internal/testing/proof"
	"muster/license"
)

// TestUpgrade: a directory of an older format gets the newest one at its first start, and
// holds a backup with which the older program can go on.
func TestUpgrade(t *testing.T) {
	proof.Slow(t)
	for _, keep := range []bool{true, false} {
		path, opt := fixture(t)
		want := numbers(must(Verify(path, opt)).Core)
		backup := filepath.Join(path, "format-1.backup")
		// Other backups in the directory need no room. This one is a hole as large as the free space.
		other := must(os.Create(filepath.Join(path, "other.backup")))
		if runtime.GOOS == "linux" {
			if err := other.Truncate(int64(must((&Dir{Path: path}).Free()))); err != nil {
				t.Fatal(err)
			}
		}
		other.Close()
		for start := range 2 {
			d := must(OpenDir(path))
			identity := must(d.LoadIdentity(license.BindKey, machine.Facts{}))
			opt.Core.Server, opt.Core.TokenKey = identity.Public, identity.TokenKey
			s := must(d.Open(opt))
			how := Upgrading{Backup: keep, Now: time.Now(), Log: quiet()}
			if err := errors.Join(d.Upgrade(s, how), s.Close(), d.Close()); err != nil {
				t.Fatal(err)
			}
			if format := string(must(os.ReadFile(filepath.Join(path, "FORMAT")))); format != string(formatLine(formatSingle)) {
				t.Errorf("start %d: %s", start, format)
			}
			if _, err := os.Stat(backup); keep == errors.Is(err, fs.ErrNotExist) {
				t.Errorf("start %d: keep is %v, the backup: %v", start, keep, err)
			}
			if !keep {
				continue
			}
			back, old := filepath.Join(t.TempDir(), "data"), must(os.Open(backup))
			if _, err := Restore(old, back, false, opt, func(string) error { return nil }); err != nil {
				t.Fatal(err)
			}
			old.Close()
			if format := string(must(os.ReadFile(filepath.Join(back, "FORMAT")))); !strings.HasSuffix(format, "format 1\n") {
				t.Errorf("the backup is of %s", format)
			}
			mustEqual(t, "in the backup", numbers(must(Verify(back, opt)).Core), want)
		}
		mustEqual(t, "after the upgrade", numbers(must(Verify(path, opt)).Core), want)
	}
}

func TestNoUpgradeWithoutRoomForItsBackup(t *testing.T) { // [OPS-9]
	proof.Slow(t)
	path, opt := fixture(t)
	d := must(OpenDir(path))
	identity := must(d.LoadIdentity(license.BindKey, machine.Facts{}))
	opt.Core.Server, opt.Core.TokenKey = identity.Public, identity.TokenKey
	s := must(d.Open(opt))
	defer func() { _ = errors.Join(s.Close(), d.Close()) }()
	how := Upgrading{Backup: true, Floor: 1 << 60, Now: time.Now(), Log: quiet()}
	err := d.Upgrade(s, how)
	format, left := must(os.ReadFile(d.file("FORMAT"))), must(filepath.Glob(d.file("format-*")))
	if err == nil || string(format) != string(formatLine(1)) || left != nil {
		t.Fatalf("the upgrade ends with %v, and leaves %q and %q", err, format, left)
	}
	how.Backup = false
	if err := d.Upgrade(s, how); err != nil {
		t.Errorf("without a backup: %v", err)
	}
}

// TestTwoVerify: looking takes no exclusive lock, which NFS refuses where a file is only read.
func TestTwoVerify(t *testing.T) {
	proof.Slow(t)
	b := newBed(t)
	b.close()
	first := must(files.LockDir(b.path, true))
	defer first.Close()
	if _, err := Verify(b.path, verifyOptions()); err != nil {
		t.Error(err)
	}
	if _, err := OpenDir(b.path); !errors.Is(err, ErrLocked) {
		t.Errorf("a server starts while the directory is verified: %v", err)
	}
}
