package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"muster/engine"
	"muster/engine/catalog"
	"muster/engine/table"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/storage/journal"
)

// fixture is a data directory with a checkpoint of real state and entries behind it,
// as a kill has left it.
func fixture(t testing.TB) (path string, opt Options) {
	t.Helper()
	testdata := filepath.Join("..", "internal", "testing", "e2e", "testdata")
	ring := &license.KeyRing{}
	if err := ring.Add(must(license.ParsePublicKey(must(os.ReadFile(filepath.Join(testdata, "format-1.vendor.pub")))))); err != nil {
		t.Fatal(err)
	}
	opt = Options{Core: engine.Config{Trusted: ring}, Log: quiet()}
	path = filepath.Join(t.TempDir(), "data")
	backup := must(os.Open(filepath.Join(testdata, "format-1.tar.zst")))
	defer backup.Close()
	if _, err := Restore(backup, path, false, opt, func(string) error { return nil }); err != nil {
		t.Fatal(err)
	}
	return path, opt
}

// numbers is what a state adds up to, and its catalog.
func numbers(c *engine.Core) map[string]string {
	n := map[string]string{"": fmt.Sprint(c.Streams(), c.Clients(), c.UnixNano(), c.Index())}
	for _, item := range c.Catalog().Items {
		if item != nil {
			n[item.Name()] = fmt.Sprintf("%d held, %+v", item.Usage.Held.Load(), c.Totals(engine.Scope{Item: item.Ordinal}))
		}
	}
	for kind := range catalog.ObjectKind(255) {
		for _, id := range c.ObjectIDs(kind) {
			key := catalog.ObjectKey{Kind: kind, ID: id}
			n[fmt.Sprint(key)] = string(c.Object(key))
		}
	}
	return n
}

// harmless says what is wrong with a directory in which something was damaged: it
// is to be refused, naming it, or to add up to the right numbers.
func harmless(path string, opt Options, want map[string]string) error {
	f, err := Verify(path, opt)
	switch {
	case err != nil && (f.Core != nil || !strings.Contains(err.Error(), path)):
		return fmt.Errorf("refused with numbers, or without a place: %w", err)
	case err == nil && !maps.Equal(numbers(f.Core), want):
		return fmt.Errorf("wrong numbers: %v", numbers(f.Core))
	}
	return nil
}

// everyBit flips the bits of data one at a time, each strideth; short tests take
// one of forty. Data is one of so many parts that share a budget of time.
func everyBit(data []byte, stride, parts int, visit func(bit int)) {
	if testing.Short() {
		stride *= 41
	}
	for n := range proof.Spread((len(data)*8+stride-1)/stride, parts) {
		bit := n * stride
		data[bit/8] ^= 1 << (bit % 8)
		visit(bit)
		data[bit/8] ^= 1 << (bit % 8)
	}
}

// TestEveryBitOfBadgersFiles flips every bit of the files that Badger keeps pages
// and objects in, and of the file that the manifest is. DISCARD is statistics, a
// MiB of zeros: of its bits a sample will do, as of those of the log of values,
// which TestEveryBitOfPagesAndObjects flips.
func TestEveryBitOfBadgersFiles(t *testing.T) {
	proof.Long(t)
	t.Parallel()
	path, opt := fixture(t)
	want := numbers(must(Verify(path, opt)).Core)
	files := append(must(filepath.Glob(filepath.Join(path, "state", "*"))), filepath.Join(path, "manifest"))
	if len(files) != 7 {
		t.Fatalf("only %v", files)
	}
	for _, file := range files {
		data, stride, refused := must(os.ReadFile(file)), 1, 0
		switch {
		case filepath.Base(file) == "DISCARD":
			stride = 80001
		case strings.HasSuffix(file, ".vlog"):
			stride = 211
		}
		everyBit(data, stride, len(files), func(bit int) {
			if strings.HasSuffix(file, ".sst") && checkTable(1, data) != nil {
				refused++
				return
			}
			err := os.WriteFile(file, data, 0o600)
			if err == nil {
				err = harmless(path, opt, want)
			}
			if err != nil {
				t.Errorf("%s bit %d: %v", file, bit, err)
			}
		})
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(file, ".sst") && refused == 0 {
			t.Error("no flip in a table is noticed by its checksums")
		}
	}
}

// TestBadgersLogs flips bits of the logs of a server that was killed: of what
// Badger has not yet made a table of, and of the values, where the pages are. Of
// the bits that are written it is every 3,989th.
func TestBadgersLogs(t *testing.T) {
	proof.Slow(t)
	t.Parallel()
	b := newBed(t)
	b.put(kind, 1, "one")
	b.pass()
	b.put(kind, 1, "two")
	b.unfinished()
	b.put(kind, 2, "behind the checkpoint")
	path := filepath.Join(t.TempDir(), "data")
	err := os.CopyFS(path, os.DirFS(b.path))
	for errors.Is(err, fs.ErrNotExist) { // the next segment got its name meanwhile
		err = errors.Join(os.RemoveAll(path), os.CopyFS(path, os.DirFS(b.path)))
	}
	if err != nil {
		t.Fatal(err)
	}
	opt := verifyOptions()
	want := numbers(must(Verify(path, opt)).Core)
	logs := must(filepath.Glob(filepath.Join(path, "state", "*.mem")))
	if len(logs) != 1 {
		t.Fatalf("there are %v", logs)
	}
	logs = append(logs, must(filepath.Glob(filepath.Join(path, "state", "*.vlog")))...)
	for _, file := range logs {
		written := bytes.TrimRight(must(os.ReadFile(file)), "\x00")
		f := must(os.OpenFile(file, os.O_WRONLY, 0))
		everyBit(written, 3989, len(logs), func(bit int) {
			_, err := f.WriteAt(written, 0)
			if err == nil {
				err = harmless(path, opt, want)
			}
			if err != nil {
				t.Errorf("%s bit %d: %v", file, bit, err)
			}
		})
		if _, err := f.WriteAt(written, 0); err != nil || f.Close() != nil {
			t.Fatal(err)
		}
	}
}

// flipped is what Badger holds, to be flipped without writing it: as if its own
// checksums had missed it.
type flipped struct {
	Pages
	values []KeyValue
}

// head writes the header of a page that a journal entry has changed.
func head(p *table.Page, id table.PageID, index uint64) {
	binary.LittleEndian.PutUint32(p[:], uint32(id.Table))
	binary.LittleEndian.PutUint32(p[4:], id.Number)
	binary.LittleEndian.PutUint64(p[8:], index)
}

// item implements [Item].
type item struct{ kv KeyValue }

func (i item) Key() []byte                         { return i.kv.Key }
func (i item) Version() uint64                     { return 1 }
func (i item) ValueSize() int64                    { return int64(len(i.kv.Value)) }
func (i item) Value(read func([]byte) error) error { return read(i.kv.Value) }

func (p *flipped) Scan(prefix byte, visit func(Item) error) error {
	for _, kv := range p.values {
		if kv.Key[0] == prefix {
			if err := visit(item{kv}); err != nil {
				return err
			}
		}
	}
	return nil
}

// TestEveryBitOfPagesAndObjects flips every bit of what is stored in Badger: pages
// and objects, as they are before Badger adds its checksums.
func TestEveryBitOfPagesAndObjects(t *testing.T) {
	proof.Slow(t)
	t.Parallel()
	path, opt := fixture(t)
	want := numbers(must(Verify(path, opt)).Core)
	pages := must(openBadger(filepath.Join(path, "state"), quiet()))
	values := &flipped{}
	for _, prefix := range []byte{pagePrefix, objectPrefix} {
		if err := pages.Scan(prefix, func(i Item) error {
			return i.Value(func(value []byte) error {
				values.values = append(values.values, KeyValue{slices.Clone(i.Key()), slices.Clone(value)})
				return nil
			})
		}); err != nil {
			t.Fatal(err)
		}
	}
	if err := pages.Close(); err != nil || len(values.values) < 10 {
		t.Fatalf("%d values, %v", len(values.values), err)
	}
	m := must(readManifest(journal.Dir(path)))
	server := must((&Dir{Path: path}).readIdentity())
	identity := must(server.identity([32]byte{}, false))
	opt.Core.Server, opt.Core.TokenKey = identity.Public, identity.TokenKey
	opt.Core.Alloc = func(n int) []byte { return make([]byte, n) }
	load := &Store{Core: engine.New(opt.Core)}
	load.last.Store(&written{pages: values})
	for _, kv := range values.values {
		everyBit(kv.Value, 1, len(values.values), func(bit int) {
			load.durable = 0
			if load.load(m, journal.Dir(path)) != nil {
				return
			}
			f, err := verify(opt, Media{Manifest: journal.Dir(path), Journal: journal.Dir(filepath.Join(path, "journal"))}, values, &allowance{left: allowedFree})
			if err == nil && !maps.Equal(numbers(f.Core), want) {
				t.Errorf("%x bit %d: wrong numbers: %v", kv.Key, bit, numbers(f.Core))
			}
		})
		if err := load.load(m, journal.Dir(path)); err != nil {
			t.Fatal(errors.Join(errors.New("it is refused without a flip"), err))
		}
	}
}

// A file that the system does not open is not called damaged: that needs no backup.
func TestFileThatCantBeOpened(t *testing.T) {
	_, damage := os.ReadFile(t.TempDir() + "/000001.vlog")
	for want, reason := range map[string]error{
		"000001.vlog is damaged":                                     damage,
		"can't be read: open 000001.vlog: too many open files; noth": &fs.PathError{Op: "open", Path: "000001.vlog", Err: syscall.EMFILE},
	} {
		if err := damagedFile("000001.vlog", reason); !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
