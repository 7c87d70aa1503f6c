package spool

import (
	"container/list"
	"hash/maphash"
	"sync"
	"time"

	"muster/internal/sdkspec/timing"
)

const (
	repeatWindow = timing.CodeRepeat
	// codesMax is how many codes are remembered. The one that was not seen for the longest goes first.
	codesMax = 4096
)

// AddCode counts 1 as [Spool.Add] does, unless the same code of the module was seen within the last 3
// seconds: a camera reads one code in many frames. Each sighting starts the 3 seconds again; a call that
// fails is none. Codes are kept as hashes, in the memory of this process only.
func (s *Spool) AddCode(module, code string) (counted bool, err error) {
	return s.codes.count(module, code, s.Add)
}

// codes are those that were seen last.
type codes struct {
	mu     sync.Mutex
	byHash map[uint64]*list.Element
	recent list.List // of *sighting, the newest first
}

type sighting struct {
	hash uint64
	at   time.Time
}

var codeSeed = maphash.MakeSeed()

// count calls add for a code that is no repetition. It holds the lock meanwhile, so two threads count a code once.
func (c *codes) count(module, code string, add func(string, uint32) error) (counted bool, err error) {
	hash := maphash.Comparable(codeSeed, [2]string{module, code})
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.byHash[hash]
	if counted = known == nil || time.Since(known.Value.(*sighting).at) >= repeatWindow; counted {
		if err := add(module, 1); err != nil {
			return false, err
		}
	}
	c.see(hash, known)
	return counted, nil
}

func (c *codes) see(hash uint64, known *list.Element) {
	if known != nil {
		known.Value.(*sighting).at = time.Now()
		c.recent.MoveToFront(known)
		return
	}
	if c.byHash == nil {
		c.byHash = map[uint64]*list.Element{}
	}
	if len(c.byHash) == codesMax {
		delete(c.byHash, c.recent.Remove(c.recent.Back()).(*sighting).hash)
	}
	c.byHash[hash] = c.recent.PushFront(&sighting{hash, time.Now()})
}
