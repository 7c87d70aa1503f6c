package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"slices"
	"sync/atomic"

	"github.com/klauspost/compress/zstd"

	"muster/engine"
	"muster/engine/catalog"
	"muster/engine/table"
	"muster/storage/journal"
)

// checkpointer writes passes beside the decider. The decider
// fills one of two buffers while the other is written; when both are full it
// goes on deciding and tries again after the next batch: the disk sets the pace.
type checkpointer struct {
	generations Generations
	disk        journal.Disk // of the manifest
	release     func(below uint64) error
	log         *slog.Logger
	last        *atomic.Pointer[written] // for backups

	work    chan func()
	free    chan *pageBuffer
	filling *pageBuffer

	// What follows belongs to the writer; whole also to the decider between passes.
	pages    Pages    // that passes are written to
	manifest manifest // as it will be when the pass is complete
	complete uint64   // begin of the last complete checkpoint
	named    []uint32 // generations that the manifest on the disk may name
	checked  uint32   // version up to which values have been read back
	live     int64    // bytes of the values that the last checkpoint names
	err      error    // of the pass under way
	whole    bool     // the next pass begins a new generation
}

type pageBuffer struct {
	pages [engine.CheckpointPages]table.Page
	ids   [engine.CheckpointPages]table.PageID
}

func newCheckpointer(m Media, s *Store, last *manifest, log *slog.Logger) *checkpointer {
	c := &checkpointer{
		generations: m.Generations, disk: m.Manifest, release: s.release, log: log, last: &s.last,
		work: make(chan func(), 4), free: make(chan *pageBuffer, 2),
		pages: s.last.Load().pages, manifest: *last, complete: last.begin, named: []uint32{last.generation}, checked: s.checked,
		live: s.loaded,
	}
	c.whole = c.worn()
	c.free <- new(pageBuffer)
	c.free <- new(pageBuffer)
	m.Writer(c.work)
	return c
}

// Whole implements engine.Checkpointer.
func (c *checkpointer) Whole() bool { return c.whole }

// Begin implements engine.Checkpointer.
func (c *checkpointer) Begin(start engine.CheckpointStart) {
	c.work <- func() {
		c.err = nil
		if start.Whole {
			c.err = c.renew()
		}
		c.manifest.previous, c.manifest.begin = c.complete, start.Index
		c.manifest.rows = start.Rows
		for rest := start.Objects; len(rest) > 0 && c.err == nil; {
			n := objectsInTxn(rest)
			c.err = c.writeObjects(rest[:n])
			rest = rest[n:]
		}
	}
}

// renew begins a new generation. What passes have left that failed goes before, for
// the disk may be full of it.
func (c *checkpointer) renew() error {
	if err := c.generations.Retain(c.named...); err != nil {
		return err
	}
	next := c.manifest.generation + 1
	pages, err := c.generations.Open(next)
	if err != nil {
		return err
	}
	c.pages, c.checked = pages, 0
	c.manifest = manifest{generation: next, objects: map[catalog.ObjectKey]pageMark{}}
	return nil
}

// These keep a transaction below Badger's limit of a sixth of a memtable. A larger object, such as a license file of
// 1 MiB, gets a transaction of its own.
const (
	txnObjectsMax = 512
	txnBytesMax   = 256 << 10
)

// objectsInTxn is how many of the first objects share a transaction, and so one sync.
func objectsInTxn(objects []catalog.Object) int {
	size := 0
	for i, o := range objects {
		size += len(o.Data)
		if i == txnObjectsMax || size > txnBytesMax {
			return max(i, 1)
		}
	}
	return len(objects)
}

// Buffer implements engine.Checkpointer.
func (c *checkpointer) Buffer() ([]table.Page, []table.PageID, bool) {
	if c.filling == nil {
		select {
		case c.filling = <-c.free:
		default:
			return nil, nil, false
		}
	}
	return c.filling.pages[:], c.filling.ids[:], true
}

// Write implements engine.Checkpointer.
func (c *checkpointer) Write(n int) {
	buf := c.filling
	c.filling = nil
	c.work <- func() {
		if c.err == nil {
			c.err = c.writePages(buf.pages[:n], buf.ids[:n])
		}
		c.free <- buf
	}
}

// Finish implements engine.Checkpointer.
func (c *checkpointer) Finish(done func(error)) {
	c.work <- func() {
		err := c.err
		if err == nil {
			err = c.finish()
		}
		if err != nil {
			c.whole = true
			err = fmt.Errorf("checkpoint at journal index %d: %w; nothing is lost, the journal has it: check the disk", c.manifest.begin, err)
			c.log.Error("a checkpoint could not be written; all of it will be written again", "error", err)
			if err := c.generations.Retain(c.named...); err != nil { // else it may keep the disk too full for the next one
				c.log.Warn("files of a failed checkpoint could not be removed; the next one tries again", "error", err)
			}
		}
		done(err)
	}
}

// finish lets go of what the checkpoint replaces, but only when the checkpoint has been
// read back and the manifest names it.
func (c *checkpointer) finish() error {
	if err := errors.Join(c.pages.Unload(), c.readBack()); err != nil {
		return err
	}
	if !slices.Contains(c.named, c.manifest.generation) {
		c.named = append(c.named, c.manifest.generation) // also if the next step fails
	}
	manifest := c.manifest.encode()
	if err := replaceFile(c.disk, manifestName, manifest); err != nil {
		return err
	}
	c.complete, c.named = c.manifest.begin, []uint32{c.manifest.generation}
	c.last.Store(&written{manifest, c.pages, true})
	needed := min(c.manifest.previous+1, c.manifest.begin) // a cluster's log has to keep its last final entry
	err := errors.Join(c.release(needed), c.generations.Retain(c.manifest.generation), c.pages.Unload())
	if err != nil {
		c.log.Warn("files that a checkpoint has replaced could not be removed; the next one tries again", "error", err)
	}
	c.whole = c.worn()
	return nil
}

// filesMost is how many files a generation may have beside those that its pages need:
// each pass adds some, and all are opened to read one.
const filesMost = 100

// worn reports whether most of the generation is obsolete.
func (c *checkpointer) worn() bool {
	bytes, files, err := c.pages.Size()
	if err != nil {
		c.log.Warn("the size of a checkpoint's files is unknown; the next one writes all of it again", "error", err)
		return true
	}
	return bytes > 2*c.live+wornBytes || int64(files) > filesMost+3*c.live/reopenBytes
}

// wornBytes is how much may be obsolete however little is not.
const wornBytes = 64 << 20

// settle waits for what is being written.
func (c *checkpointer) settle() {
	done := make(chan struct{})
	c.work <- func() { close(done) }
	<-done
}

func (c *checkpointer) stop() { close(c.work) }

func (c *checkpointer) writeObjects(objects []catalog.Object) error {
	list := make([]KeyValue, len(objects))
	for i, o := range objects {
		list[i] = KeyValue{objectKey(o.Key), objectValue(o)}
	}
	version, err := c.pages.Put(list)
	for i, o := range objects {
		c.manifest.objects[o.Key] = pageMark{o.Index, crc32.Checksum(list[i].Value, castagnoli), uint32(version)}
	}
	return err
}

func (c *checkpointer) writePages(pages []table.Page, ids []table.PageID) error {
	list, marks := make([]KeyValue, len(pages)), make([]pageMark, len(pages))
	for i := range pages {
		marks[i] = pageMark{index: pages[i].Index(), crc: pages[i].Seal()}
		list[i] = KeyValue{pageKey(ids[i]), pages[i][:]}
	}
	version, err := c.pages.Put(list)
	for i, m := range marks {
		m.version = uint32(version)
		c.mark(ids[i], m)
	}
	return err
}

func (c *checkpointer) mark(id table.PageID, m pageMark) {
	marks := &c.manifest.pages[id.Table]
	for uint32(len(*marks)) <= id.Number {
		*marks = append(*marks, pageMark{})
	}
	(*marks)[id.Number] = m
}

// readBack makes sure that the store has every page and object of the manifest, as it
// was put. It reads the values of this pass. Those of passes before have been read, and
// nothing moves them, so their positions are enough.
func (c *checkpointer) readBack() error {
	found, want, newest, live := 0, len(c.manifest.objects), c.checked, int64(0)
	for _, marks := range c.manifest.pages {
		want += len(marks)
	}
	check := func(i Item, want pageMark, sum func([]byte) (uint32, error)) error {
		found++
		live += i.ValueSize()
		if got := uint32(i.Version()); got != want.version {
			return fmt.Errorf("key %x has version %d, the checkpoint wrote %d: a write was lost", i.Key(), got, want.version)
		}
		if want.version <= c.checked {
			return nil
		}
		newest = max(newest, want.version)
		return i.Value(func(value []byte) error {
			crc, err := sum(value)
			if err == nil && crc != want.crc {
				err = fmt.Errorf("key %x has checksum %08x, the checkpoint wrote %08x", i.Key(), crc, want.crc)
			}
			return err
		})
	}
	err := c.pages.ScanInBackground(pagePrefix, func(i Item) error {
		id := pageID(i.Key())
		if marks := c.manifest.pages[id.Table]; id.Number < uint32(len(marks)) {
			return check(i, marks[id.Number], func(value []byte) (uint32, error) { return checkPage(id, value) })
		}
		return nil // of a pass that did not finish before a start
	})
	if err == nil {
		err = c.pages.ScanInBackground(objectPrefix, func(i Item) error {
			if mark, ok := c.manifest.objects[objectID(i.Key())]; ok {
				return check(i, mark, func(value []byte) (uint32, error) { return crc32.Checksum(value, castagnoli), nil })
			}
			return nil
		})
	}
	if err == nil && found != want {
		err = fmt.Errorf("%d of %d pages and objects can be read back: writes were lost", found, want)
	}
	if err == nil {
		c.checked, c.live = newest, live
	}
	return err
}

// pageID is the page that a key names.
func pageID(key []byte) table.PageID {
	return table.PageID{Table: key[1], Number: binary.BigEndian.Uint32(key[2:])}
}

// objectID is the object that a key names.
func objectID(key []byte) catalog.ObjectKey {
	return catalog.ObjectKey{Kind: catalog.ObjectKind(key[1]), ID: binary.BigEndian.Uint32(key[2:])}
}

// checkPage checks a value that is to be a page, and returns its checksum.
func checkPage(id table.PageID, value []byte) (uint32, error) {
	if len(value) != table.PageBytes || id.Table >= engine.Tables {
		return 0, fmt.Errorf("page %d of table %d: not a page of this format: damaged; restore the data directory from a backup", id.Number, id.Table)
	}
	return (*table.Page)(value).Check(id)
}

// packed marks, in the index of an object in Badger, that its data is compressed:
// a license file of 1 MiB is text.
const (
	packed       = 1 << 63
	packFrom     = 512 << 10
	unpackedMost = 16 << 20 // the journal holds no larger object
)

// objectValue is an object in Badger: index u64, then the data.
func objectValue(o catalog.Object) []byte {
	if len(o.Data) < packFrom {
		return append(binary.LittleEndian.AppendUint64(nil, o.Index), o.Data...)
	}
	encoder, err := zstd.NewWriter(nil, zstd.WithAllLitEntropyCompression(true), zstd.WithEncoderConcurrency(1))
	if err != nil {
		panic(err) // only of wrong options
	}
	return encoder.EncodeAll(o.Data, binary.LittleEndian.AppendUint64(nil, o.Index|packed))
}

// objectIndex is the journal index in a value.
func objectIndex(value []byte) uint64 { return binary.LittleEndian.Uint64(value) &^ packed }

// objectData is a copy of the data in a value.
func objectData(value []byte) ([]byte, error) {
	if binary.LittleEndian.Uint64(value)&packed == 0 {
		return append([]byte(nil), value[8:]...), nil
	}
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(unpackedMost), zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	defer decoder.Close()
	return decoder.DecodeAll(value[8:], nil)
}
