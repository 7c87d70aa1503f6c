//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package files

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// lockFile takes an exclusive lock that the kernel drops with the process. If
// another one has it, lockFile returns ErrLocked.
func lockFile(path string) (io.Closer, error) { return opener(open).lockFile(path) }

// opener opens a file with the flags of open(2).
type opener func(path string, flags int) (*os.File, error)

func (open opener) lockFile(path string) (io.Closer, error) {
	f, err := open.openLocked(path, false)
	if err != nil {
		return nil, err
	}
	return lock{f}, nil
}

// openLocked opens a file and locks it. An exclusive lock makes a file that is not there; a shared one is for
// reading, since NFS refuses it another.
func (open opener) openLocked(path string, shared bool) (*os.File, error) {
	flags, how := unix.O_RDWR|unix.O_CREAT, unix.LOCK_EX
	if shared {
		flags, how = unix.O_RDONLY, unix.LOCK_SH
	}
	f, err := open(path, flags)
	if err != nil {
		return nil, err
	}
	switch err = flock(f, how); err {
	case nil:
		return f, nil
	case unix.EWOULDBLOCK:
		err = ErrLocked
	default:
		err = &os.PathError{Op: "lock", Path: path, Err: err}
	}
	f.Close()
	return nil, err
}

func flock(f *os.File, how int) error {
	return again(func() error { return unix.Flock(int(f.Fd()), how|unix.LOCK_NB) })
}

type lock struct{ *os.File }

// Close gives the lock back, also where a process that was forked meanwhile has the file too.
func (l lock) Close() error {
	_ = flock(l.File, unix.LOCK_UN) // closing does it as a rule
	return l.File.Close()
}
