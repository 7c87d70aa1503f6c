package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"
	"time"

	"muster/engine"
)

// After a restore, a node of a cluster exports the uses in its log since the fork [HA-12]. A purge or a low disk
// releases entries early, so the node first sums up their reports, entry by entry, in a file of its own. The sums name
// no device.
//
//	 0   8  after: the file covers the entries after this one
//	 8   8  through: and up to this one
//	16      any number of entryUses
//	last 4  CRC-32C of all before
//
// Integers are little-endian.
const releasedUsesFile = "released-uses"

// releasedUsesMax is how many sums are kept, 16 MiB. They cover about as many entries as a full segment has.
const releasedUsesMax = 16 << 20 / 36

// entryUses is one of the sums of an entry.
type entryUses struct {
	Entry uint64
	Unix  uint32 // time of the entry
	engine.DayUses
}

// releasedUses is the content of the file.
type releasedUses struct {
	after, through uint64
	sums           []entryUses
}

// readReleasedUses reads the sums that the log continues. Without any, it covers nothing.
func (s *Store) readReleasedUses() (r releasedUses, err error) {
	first := s.Log.First()
	none := releasedUses{after: first, through: first}
	b, err := readFile(s.files, releasedUsesFile)
	if errors.Is(err, fs.ErrNotExist) {
		return none, nil
	}
	if err != nil {
		return none, err
	}
	end := len(b) - crc32.Size
	if end < 16 || crc32.Checksum(b[:end], castagnoli) != binary.LittleEndian.Uint32(b[end:]) {
		return none, nil // an export then says that it is incomplete
	}
	r.after, r.through = binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])
	if r.through+1 < first { // entries after them were released as usual
		return none, nil
	}
	r.sums = make([]entryUses, (end-16)/binary.Size(entryUses{}))
	_, err = binary.Decode(b[16:end], binary.LittleEndian, r.sums)
	return r, err
}

func (r *releasedUses) encode() ([]byte, error) {
	b := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, r.after), r.through)
	b, err := binary.Append(b, binary.LittleEndian, r.sums)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli)), err
}

// add covers the next entry, and gives up the oldest ones beyond the limit.
func (r *releasedUses) add(unixNano int64, list []engine.DayUses) {
	r.through++
	for _, uses := range list {
		r.sums = append(r.sums, entryUses{r.through, uint32(unixNano / int64(time.Second)), uses})
	}
	for len(r.sums) > releasedUsesMax || len(r.sums) > 0 && r.sums[0].Entry == r.after {
		r.after, r.sums = r.sums[0].Entry, r.sums[1:]
	}
}

// keepUses sums up the final entries below an index, before the log releases them.
func (s *Store) keepUses(below uint64) error {
	r, err := s.readReleasedUses()
	if err != nil || r.through+1 >= below {
		return err
	}
	for c, err := range s.Log.Between(r.through+1, below) {
		if err != nil {
			return err
		}
		uses, err := engine.UsesIn(c.Effects)
		if err != nil {
			return fmt.Errorf("entry %d: %w", r.through+1, err)
		}
		r.add(c.Time, uses)
	}
	b, err := r.encode()
	if err != nil {
		return err
	}
	return replaceFile(s.files, releasedUsesFile, b)
}

// Uncounted is what a node has counted, for others that go on without it: the uses after a fork, or with 0 the totals,
// see [engine.Core.Uncounted]. whole is false if the node's records do not reach back to the fork any more. The caller
// keeps core and log from changing.
func (s *Store) Uncounted(since int64, fork uint64) (u engine.Uncounted, whole bool, err error) {
	s.keeping.mu.Lock() // no entry is released meanwhile
	defer s.keeping.mu.Unlock()
	u = engine.Uncounted{Counts: []engine.Counted{}, Last: []engine.LastChange{}, Fork: fork}
	behind, whole := fork, true // the entry behind which the log is read
	if fork == 0 {
		u, behind = s.Core.Uncounted(since), s.Core.Index()
	} else if fork < s.Log.First() {
		r, err := s.readReleasedUses()
		if err != nil {
			return u, false, err
		}
		r.addTo(&u, s.Core)
		behind, whole = max(fork, r.through), r.after <= fork
	}
	var broken error
	err = u.AddTail(s.Core, func(yield func([]byte) bool) {
		for c, err := range s.Log.From(behind + 1) {
			broken = err
			if err != nil || !yield(c.Effects) {
				return
			}
		}
	})
	return u, whole, errors.Join(broken, err)
}

// addTo adds the uses after an export's fork, and the last changes of the streams that may have made them.
func (r *releasedUses) addTo(u *engine.Uncounted, core *engine.Core) {
	first := slices.IndexFunc(r.sums, func(e entryUses) bool { return e.Entry > u.Fork })
	if first < 0 {
		return
	}
	var list []engine.DayUses
	for _, e := range r.sums[first:] {
		list = append(list, e.DayUses)
	}
	u.AddUses(core, list)
	u.Last = core.LastChanges(int64(r.sums[first].Unix))
}
