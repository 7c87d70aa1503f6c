//go:build unix

package storage

import "golang.org/x/sys/unix"

// writable says whether this process may make files in a directory.
func writable(dir string) error { return unix.Access(dir, unix.W_OK|unix.X_OK) }
