//go:build unix

package owner

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestHandStaysInTheDirectory(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	const service, other = 65534, 65533
	t.Chdir(t.TempDir())
	err := errors.Join(os.MkdirAll("data/state", 0o700), os.Mkdir("outside", 0o700), os.Chown("data", service, service))
	for _, name := range []string{"data/state/table", "data/foreign", "outside/linked", "outside/secret"} {
		err = errors.Join(err, os.WriteFile(name, nil, 0o600))
	}
	err = errors.Join(err, os.Chown("data/foreign", other, other), os.Symlink("../outside", "data/link"),
		os.Link("outside/linked", "data/hard"), HandInside("data"), MakeDir(filepath.Join("data", "new", "deep")))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]uint32{
		"data/state": service, "data/state/table": service, "data/new": service, "data/new/deep": service,
		"data/foreign": other, "outside": 0, "outside/linked": 0, "outside/secret": 0,
	} {
		var stat syscall.Stat_t
		if err := syscall.Stat(name, &stat); err != nil || stat.Uid != want {
			t.Errorf("%s belongs to %d, want %d (%v)", name, stat.Uid, want, err)
		}
	}
}
