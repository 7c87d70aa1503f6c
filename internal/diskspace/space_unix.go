//go:build unix

package diskspace

import "golang.org/x/sys/unix"

func measure(dir string) (Space, error) {
	var st unix.Statfs_t
	err := unix.Statfs(dir, &st)
	return Space{Free: uint64(st.Bavail) * blockBytes(&st), Total: uint64(st.Blocks) * blockBytes(&st)}, err
}
