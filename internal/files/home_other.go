//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd)

package files

// InHome is the disk for a path in a user's home. On Windows, files inherit their folder's rights.
func InHome(string) Disk { return OS{} }
