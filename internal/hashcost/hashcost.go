// Package hashcost lets tests lower what hashing a password or passphrase costs. Tests of the portals and of the
// activation server would spend most of their time on it. A hash states its own cost, so it is checked the same way
// whatever the cost was.
package hashcost

// lowKiB is the memory of a hash after Lower.
const lowKiB = 64

var low bool

// Lower makes all new hashes of this process cheap, and easy to guess. Only tests call it, in an init function.
func Lower() { low = true }

// MemoryKiB returns the memory for a new Argon2 hash: usual, unless Lower was called.
func MemoryKiB(usual uint32) uint32 {
	if low {
		return lowKiB
	}
	return usual
}
