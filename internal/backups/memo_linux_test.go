package backups

import (
	"os"
	"testing"
)

func TestDefaultFolderOnAnotherDiskIsGuarded(t *testing.T) {
	disk, err := os.MkdirTemp("/dev/shm", "muster-backups-")
	if err != nil {
		t.Skipf("there is no second file system: %v", err)
	}
	defer os.RemoveAll(disk)
	g := newGuarded(t)
	g.Default = true
	g.must(os.Symlink(disk, g.Path))
	g.backUp(nil)
	g.must(os.RemoveAll(disk))
	g.backUp(ErrReplaced)
}
