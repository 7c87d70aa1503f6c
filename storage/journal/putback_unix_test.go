//go:build unix

package journal_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"muster/internal/testing/tamper"
	"muster/storage/journal"
)

// The active segment comes back with the next entry, whatever was done to its file.
func TestSegmentIsPutBack(t *testing.T) {
	for name, harm := range tamper.Ways {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			options := journal.Options{Disk: journal.Dir(dir), SegmentBytes: 64 << 10, Inline: true} // no file changes while it is copied
			j, err := journal.Open(options, 0, nil)
			if err != nil {
				t.Fatal(err)
			}
			const (
				entries   = 40 // of 8 KiB: several segments
				lookEvery = 10e6
			)
			for n := range entries {
				if n%7 == 3 {
					segment, _, _ := j.End()
					if err := harm(filepath.Join(dir, segment)); err != nil {
						t.Fatal(err)
					}
				}
				if _, err := j.Append(1, 0, int64(n)*lookEvery, fmt.Appendf(make([]byte, 8<<10), "entry %d", n)); err != nil {
					t.Fatal(err)
				}
			}
			killed := t.TempDir()
			if err := os.CopyFS(killed, os.DirFS(dir)); err != nil {
				t.Fatal(err)
			}
			read := 0
			report, err := journal.Verify(journal.Options{Disk: journal.Dir(killed)}, func(journal.Entry) error { read++; return nil })
			if err != nil || read != entries {
				t.Errorf("%d of %d entries are there: %v, %+v", read, entries, err, report)
			}
			if err := j.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// While the segment can't be written again, entries go to the open file, and PutBack says why.
func TestSegmentThatCannotComeBack(t *testing.T) {
	dir := t.TempDir()
	j, err := journal.Open(journal.Options{Disk: journal.Dir(dir)}, 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	segment, _, _ := j.End()
	in := filepath.Join(dir, segment)
	if err := errors.Join(os.Remove(in), os.MkdirAll(filepath.Join(in, "in the way"), 0o700)); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if _, err := j.Append(1, 0, 0, []byte("entry")); err != nil {
			t.Fatal(err)
		}
	}
	if name, err := j.PutBack(); name != segment || err == nil {
		t.Errorf("%q comes back over a directory: %v", name, err)
	}
	if err := os.RemoveAll(in); err != nil {
		t.Fatal(err)
	}
	if name, err := j.PutBack(); name != segment || err != nil {
		t.Errorf("%q does not come back: %v", name, err)
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	read := 0
	if _, err := journal.Verify(journal.Options{Disk: journal.Dir(dir)}, func(journal.Entry) error { read++; return nil }); err != nil || read != 3 {
		t.Errorf("%d of 3 entries are there: %v", read, err)
	}
}
