package diskspace

import "golang.org/x/sys/unix"

// blockBytes is the unit in which statfs counts blocks. Linux counts in fragments, which
// some file systems have smaller than the blocks that are best for reading.
func blockBytes(st *unix.Statfs_t) uint64 {
	if st.Frsize > 0 {
		return uint64(st.Frsize)
	}
	return uint64(st.Bsize) // of file systems that know no fragments
}
