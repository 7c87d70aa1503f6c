//go:build !linux

package priority

// Set does nothing here.
func Set(int) {}
