package table

import "hash/maphash"

// Index finds a row by a key of 16 bytes, which the row begins with. It holds no
// keys: an open addressed word is a row number and five bits of the hash, and the row itself
// is compared. It is derived from the rows and never stored.
//
// It has 4,096 shards that grow one by one, by a quarter: no pause when one
// grows, and a load between 0.68 and 0.85, that is 4.7 to 5.9 bytes a row.
type Index struct {
	seed   maphash.Seed
	keys   uint32
	shards [1 << shardBits]shard
}

type shard struct {
	words []uint32 // hash tag << rowBits | row + 1, 0: free
	used  int
}

const (
	shardBits = 12
	rowBits   = 27
	rowMask   = 1<<rowBits - 1
	shardMin  = 8
)

// NewIndex makes an index with room for so many rows: growing goes through
// every row of a shard again.
func NewIndex(rows uint32) *Index {
	x := &Index{seed: maphash.MakeSeed()}
	if words := int(rows>>shardBits) * 5 / 4; words >= shardMin {
		for i := range x.shards {
			x.shards[i].words = make([]uint32, words)
		}
	}
	return x
}

// Len is how many keys there are.
func (x *Index) Len() uint32 { return x.keys }

func keyOf(rows *Table, n uint32) *[16]byte { return (*[16]byte)(rows.At(n)) }

func (x *Index) hash(key *[16]byte) uint64 { return maphash.Bytes(x.seed, key[:]) }

// place returns the shard of a hash, the slot where probing starts and the tag
// in its place in a word.
func (x *Index) place(h uint64) (s *shard, slot int, tag uint32) {
	s = &x.shards[h>>(64-shardBits)]
	slot = int(uint64(uint32(h)) * uint64(len(s.words)) >> 32)
	return s, slot, uint32(h>>32) << rowBits
}

// Find returns the row of a key, or ok = false.
func (x *Index) Find(key *[16]byte, rows *Table) (n uint32, ok bool) {
	s, slot, tag := x.place(x.hash(key))
	if len(s.words) == 0 {
		return 0, false
	}
	for {
		w := s.words[slot]
		if w == 0 {
			return 0, false
		}
		if w&^rowMask == tag {
			n = w&rowMask - 1
			if *keyOf(rows, n) == *key {
				return n, true
			}
		}
		if slot++; slot == len(s.words) {
			slot = 0
		}
	}
}

// Touch reads the slot where a search for a key would begin, so that later it is found sooner.
func (x *Index) Touch(key *[16]byte) (sum uint32) {
	if s, slot, _ := x.place(x.hash(key)); len(s.words) > 0 {
		sum = s.words[slot]
	}
	return sum
}

// Add enters a row that is not in the index yet.
func (x *Index) Add(key *[16]byte, n uint32, rows *Table) {
	h := x.hash(key)
	s := &x.shards[h>>(64-shardBits)]
	if s.used*100 >= len(s.words)*85 {
		x.growShard(s, rows)
	}
	x.enter(h, n)
	s.used++
	x.keys++
}

// Remove takes a key out of the index, while its row still begins with it.
func (x *Index) Remove(key *[16]byte, rows *Table) {
	n, ok := x.Find(key, rows)
	if !ok {
		return
	}
	s, slot, tag := x.place(x.hash(key))
	next := func() {
		if slot++; slot == len(s.words) {
			slot = 0
		}
	}
	for s.words[slot] != tag|(n+1) {
		next()
	}
	s.words[slot] = 0
	s.used--
	x.keys--
	for next(); s.words[slot] != 0; next() { // those behind it were entered past it, perhaps
		moved := s.words[slot]&rowMask - 1
		s.words[slot] = 0
		x.enter(x.hash(keyOf(rows, moved)), moved)
	}
}

func (x *Index) enter(h uint64, n uint32) {
	s, slot, tag := x.place(h)
	for s.words[slot] != 0 {
		if slot++; slot == len(s.words) {
			slot = 0
		}
	}
	s.words[slot] = tag | (n + 1)
}

func (x *Index) growShard(s *shard, rows *Table) {
	old := s.words
	s.words = make([]uint32, max(shardMin, len(old)*5/4))
	for _, w := range old {
		if w != 0 {
			n := w&rowMask - 1
			x.enter(x.hash(keyOf(rows, n)), n)
		}
	}
}
