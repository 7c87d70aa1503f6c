//go:build unix

package private

import (
	"fmt"
	"os"
)

// Remedy is the command by which an administrator mends a directory for which Keep fails.
func Remedy(dir string) string { return fmt.Sprintf("chown -R %d %s/", os.Geteuid(), dir) }

// Keep takes a file or directory from everybody but its owner, and says whether others
// could get at it.
func Keep(path string) (open bool, err error) {
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm()&0o077 == 0 {
		return false, err
	}
	return true, os.Chmod(path, info.Mode().Perm()&^0o077)
}
