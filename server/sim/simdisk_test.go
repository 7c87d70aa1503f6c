package sim

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"muster/storage"
	"muster/storage/journal"
	"muster/storage/journal/simdisk"
)

// simGenerations keeps generations of pages on a simulated disk.
type simGenerations struct {
	disk  *simdisk.Disk
	sizes int // how often one was asked for its size
}

func (g *simGenerations) names(of func(generation uint32) bool) (names []string, err error) {
	all, err := g.disk.List()
	for _, name := range all { // in order
		var generation uint32
		if _, err := fmt.Sscanf(name, "pages-%d-", &generation); err == nil && of(generation) {
			names = append(names, name)
		}
	}
	return names, err
}

// Open implements storage.Generations.
func (g *simGenerations) Open(number uint32) (storage.Pages, error) {
	p := &simPages{in: g, generation: number}
	return p, p.read()
}

// Retain implements storage.Generations.
func (g *simGenerations) Retain(numbers ...uint32) error {
	names, err := g.names(func(generation uint32) bool { return !slices.Contains(numbers, generation) })
	for _, name := range names {
		err = errors.Join(err, g.disk.Remove(name))
	}
	return err
}

// simPages keeps pages on a simulated disk: a file for each transaction. It
// promises what Badger does, whole transactions, and no more: names and lengths
// have a checksum, values are checked by those who read them.
type simPages struct {
	in         *simGenerations
	generation uint32
	values     map[string]simValue // nil: not read since the last change
	next       uint64
}

// simValue implements storage.Item.
type simValue struct {
	key     string
	version uint64
	value   []byte
}

func (v simValue) Key() []byte                         { return []byte(v.key) }
func (v simValue) Version() uint64                     { return v.version }
func (v simValue) ValueSize() int64                    { return int64(len(v.value)) }
func (v simValue) Value(read func([]byte) error) error { return read(v.value) }

// read reads all transactions from the disk.
func (p *simPages) read() error {
	names, err := p.in.names(func(generation uint32) bool { return generation == p.generation })
	p.values = map[string]simValue{}
	for _, name := range names {
		if strings.HasSuffix(name, ".new") {
			continue
		}
		if _, err := fmt.Sscanf(name[strings.LastIndexByte(name, '-'):], "-%d", &p.next); err != nil {
			return err
		}
		if err := p.transaction(p.in.disk.Contents(name)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return err
}

var errSimPages = errors.New("damaged transaction")

func (p *simPages) transaction(b []byte) error {
	for len(b) > 0 {
		if len(b) < 9 {
			return errSimPages
		}
		key, value := int(b[0]), int(binary.LittleEndian.Uint32(b[1:]))
		if len(b) < 9+key+value || crc32.ChecksumIEEE(slices.Concat(b[:5], b[9:9+key])) != binary.LittleEndian.Uint32(b[5:]) {
			return errSimPages
		}
		name := string(b[9 : 9+key])
		p.values[name] = simValue{name, p.next, b[9+key : 9+key+value]}
		b = b[9+key+value:]
	}
	return nil
}

// Put implements storage.Pages.
func (p *simPages) Put(list []storage.KeyValue) (uint64, error) {
	var b []byte
	for _, kv := range list {
		head := binary.LittleEndian.AppendUint32([]byte{byte(len(kv.Key))}, uint32(len(kv.Value)))
		sum := crc32.ChecksumIEEE(slices.Concat(head, kv.Key))
		b = append(append(binary.LittleEndian.AppendUint32(append(b, head...), sum), kv.Key...), kv.Value...)
	}
	p.next++
	p.values = nil
	disk, name := p.in.disk, fmt.Sprintf("pages-%03d-%08d", p.generation, p.next)
	f, err := disk.Create(name + ".new")
	if err != nil {
		return 0, err
	}
	if _, err = f.WriteAt(b, 0); err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = disk.Rename(name+".new", name)
	}
	if err == nil {
		err = disk.SyncDir()
	}
	return p.next, errors.Join(err, f.Close())
}

// ScanInBackground implements storage.Pages.
func (p *simPages) ScanInBackground(prefix byte, visit func(storage.Item) error) error {
	return p.Scan(prefix, visit)
}

// Scan implements storage.Pages.
func (p *simPages) Scan(prefix byte, visit func(storage.Item) error) error {
	if p.values == nil {
		if err := p.read(); err != nil {
			return err
		}
	}
	for _, key := range slices.Sorted(maps.Keys(p.values)) {
		if key[0] == prefix {
			if err := visit(p.values[key]); err != nil {
				return err
			}
		}
	}
	return nil
}

// Unload implements storage.Pages.
func (p *simPages) Unload() error { p.values = nil; return nil }

// Size implements storage.Pages. A generation is worn soon, so that there are many.
func (p *simPages) Size() (int64, int, error) {
	if p.in.sizes++; p.in.sizes%3 == 0 {
		return 1 << 40, 1, nil
	}
	return 0, 1, nil
}

// Close implements storage.Pages.
func (p *simPages) Close() error { return p.Unload() }

// simMachine is the disks of the server's machine, which lose power together.
type simMachine struct{ journal, state *simdisk.Disk }

func (m simMachine) each(f func(*simdisk.Disk) *simdisk.Disk) simMachine {
	return simMachine{f(m.journal), f(m.state)}
}

func (m simMachine) media(writer func(<-chan func())) (storage.Media, error) {
	return storage.Media{Journal: journal.Disk(m.journal), Generations: &simGenerations{disk: m.state}, Manifest: m.state, Inline: true, Writer: writer}, nil
}
