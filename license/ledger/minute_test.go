package ledger

import "testing"

// A prepared tree of ten years reads few blocks, and has the same root.
func TestPreparedTree(t *testing.T) {
	read := 0
	hash := func(n int64) Hash {
		read++
		return Hash{byte(n), byte(n >> 8)}
	}
	tree := Tree{Size: 10 * 365 * 24 * 60, Minute: hash, Block: hash}
	want, _ := tree.Root()
	for !tree.Prepare() {
	}
	read = 0
	if got, err := tree.Root(); err != nil || got != want || read > 2*BlockMinutes {
		t.Errorf("root %v from %d hashes, %v; want %v", got, read, err, want)
	}
}
