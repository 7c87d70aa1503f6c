//go:build unix && !linux

package diskspace

import "golang.org/x/sys/unix"

// blockBytes is the unit in which statfs counts blocks.
func blockBytes(st *unix.Statfs_t) uint64 { return uint64(st.Bsize) }
