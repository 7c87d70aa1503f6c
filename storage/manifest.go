package storage

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/storage/journal"
)

// manifest says what a complete checkpoint consists of.
//
//	0  8  magic "musterMF"
//	8  4  version 2
//	   4  generation of the state, see [Generations]; version 1 has none: 0
//	   8  begin: replay starts behind this journal index
//	   8  previous: begin of the checkpoint before
//	then for each table up to the last one with rows, a count first:
//	   4  rows, 4 pages, and for each page 8 index and 4 checksum
//	then the objects: 4 count, and for each 1 kind, 4 id, 8 index, 4 checksum
//	last 4  CRC-32C of all before
type manifest struct {
	generation      uint32
	begin, previous uint64
	rows            [engine.Tables]uint32
	pages           [engine.Tables][]pageMark
	objects         map[catalog.ObjectKey]pageMark
}

// pageMark is how a page or object was copied.
type pageMark struct {
	index uint64
	crc   uint32
	// version is the one that its store gave it. It is known while the server runs.
	version uint32
}

const (
	manifestMagic = "musterMF"
	// The first version is still written where there is no generation to name, as in
	// backups.
	manifestFirst   = 1
	manifestVersion = 2
)

// tablesFirst are those of the first release, which takes a manifest with fewer for a damaged one.
const tablesFirst = 6

func (m *manifest) encode() []byte {
	le := binary.LittleEndian
	b := []byte(manifestMagic)
	if m.generation == 0 {
		b = le.AppendUint32(b, manifestFirst)
	} else {
		b = le.AppendUint32(le.AppendUint32(b, manifestVersion), m.generation)
	}
	b = le.AppendUint64(le.AppendUint64(b, m.begin), m.previous)
	tables := engine.Tables
	for tables > tablesFirst && m.rows[tables-1] == 0 {
		tables-- // a muster that does not know the table yet reads what has no use for it
	}
	b = le.AppendUint32(b, uint32(tables))
	for t := range tables {
		b = le.AppendUint32(le.AppendUint32(b, m.rows[t]), uint32(len(m.pages[t])))
		for _, p := range m.pages[t] {
			b = le.AppendUint32(le.AppendUint64(b, p.index), p.crc)
		}
	}
	b = le.AppendUint32(b, uint32(len(m.objects)))
	byID := func(a, b catalog.ObjectKey) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.ID, b.ID)) }
	for _, k := range slices.SortedFunc(maps.Keys(m.objects), byID) {
		o := m.objects[k]
		b = le.AppendUint32(append(b, byte(k.Kind)), k.ID)
		b = le.AppendUint32(le.AppendUint64(b, o.index), o.crc)
	}
	return le.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

const manifestName = "manifest"

// readManifest reads the manifest file; a missing one is an empty checkpoint.
func readManifest(disk journal.Disk) (*manifest, error) {
	m := &manifest{objects: map[catalog.ObjectKey]pageMark{}}
	b, err := readFile(disk, manifestName)
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	}
	if err != nil {
		return nil, fmt.Errorf("manifest: %w", err)
	}
	if err := m.decode(b); err != nil {
		return nil, fmt.Errorf("manifest in %s: %w; restore the data directory from a backup", disk, err)
	}
	return m, nil
}

var errManifest = errors.New("damaged")

func (m *manifest) decode(b []byte) error {
	le := binary.LittleEndian
	if len(b) < 12 || string(b[:8]) != manifestMagic {
		return errManifest
	}
	if crc32.Checksum(b[:len(b)-4], castagnoli) != le.Uint32(b[len(b)-4:]) {
		return fmt.Errorf("%w: checksum mismatch", errManifest)
	}
	v := le.Uint32(b[8:])
	if v < manifestFirst || v > manifestVersion {
		return fmt.Errorf("version %d, this muster reads up to %d: use the muster version that wrote it, or a newer one", v, manifestVersion)
	}
	r := &fields{b: b[12 : len(b)-4]}
	if v > manifestFirst {
		m.generation = r.u32()
	}
	m.begin, m.previous = r.u64(), r.u64()
	tables := r.u32()
	if tables > engine.Tables {
		return errManifest
	}
	for t := range tables { // one from before a table was added has fewer
		m.rows[t] = r.u32()
		for range r.count(12) {
			m.pages[t] = append(m.pages[t], pageMark{index: r.u64(), crc: r.u32()})
		}
	}
	for range r.count(17) {
		key := catalog.ObjectKey{Kind: catalog.ObjectKind(r.u8()), ID: r.u32()}
		m.objects[key] = pageMark{index: r.u64(), crc: r.u32()}
	}
	if r.short || len(r.b) > 0 {
		return errManifest
	}
	return nil
}

// fields reads little-endian fields.
type fields struct {
	b     []byte
	short bool
}

func (f *fields) take(n int) []byte {
	if n > len(f.b) {
		f.short, f.b = true, nil
		return make([]byte, n)
	}
	p := f.b[:n]
	f.b = f.b[n:]
	return p
}

func (f *fields) u8() uint8   { return f.take(1)[0] }
func (f *fields) u32() uint32 { return binary.LittleEndian.Uint32(f.take(4)) }
func (f *fields) u64() uint64 { return binary.LittleEndian.Uint64(f.take(8)) }

// count reads a count of records of a size, none that the rest can't hold.
func (f *fields) count(size int) int {
	n := int(f.u32())
	if n > len(f.b)/size {
		f.short = true
		return 0
	}
	return n
}

// Badger's backup stream is a series of lists, each behind its size in 8 bytes,
// little-endian. A list is a protocol buffer of which field 1, repeated, is a key with
// its versions, newest first. Badger's own loader asks for as much memory as a size
// says, and takes flags and versions as they are; this one reads a key at a time and
// puts nothing into Badger but pages and objects.
const (
	pairTag = 1<<3 | 2 // field 1, with a length
	// pairMax bounds a key with its value, bytes: of the largest objects, license files
	// of 1 MiB, a transaction holds one.
	pairMax = 2 << 20
)
