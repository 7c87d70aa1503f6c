package diskspace

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestFreeSpaceIsCountedInFragments(t *testing.T) {
	for want, st := range map[uint64]unix.Statfs_t{4096: {Bsize: 1 << 20, Frsize: 4096}, 512: {Bsize: 512}} {
		if got := blockBytes(&st); got != want {
			t.Errorf("blocks of %d bytes, want %d: %+v", got, want, st)
		}
	}
}
