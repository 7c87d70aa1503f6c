//go:build !unix

package files

// IsMountPoint is false: Windows moves a folder that a disk is mounted at.
func IsMountPoint(string) bool { return false }

// CheckMovable finds nothing: Windows tells only when a folder is moved.
func CheckMovable(string) error { return nil }
