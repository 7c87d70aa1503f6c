// Package errno names why a socket or a disk has failed. Windows has numbers of its own for
// that, which errors.Is does not match with those in package syscall.
package errno
