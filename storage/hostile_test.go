package storage

import (
	"archive/tar"
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4/pb"
	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/proto"

	"muster/engine/catalog"
	"muster/engine/table"
	"muster/internal/testing/proof"
	"muster/storage/journal"
	"muster/storage/journal/simdisk"
)

// archived is a file of a backup.
type archived struct {
	name string
	data []byte
}

// unpacked are the files of a backup.
func unpacked(t testing.TB, backup []byte) (list []archived) {
	t.Helper()
	compressed := must(zstd.NewReader(bytes.NewReader(backup)))
	defer compressed.Close()
	for files := tar.NewReader(compressed); ; {
		h, err := files.Next()
		if err == io.EOF {
			return list
		}
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, archived{h.Name, must(io.ReadAll(files))})
	}
}

// packedUp is a backup of files.
func packedUp(t testing.TB, list []archived) []byte {
	t.Helper()
	var out bytes.Buffer
	compressed := must(zstd.NewWriter(&out, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1)))
	b := &backup{tar: tar.NewWriter(compressed)}
	for _, f := range list {
		if err := b.add(f.name, f.data); err != nil {
			t.Fatal(err)
		}
	}
	if b.tar.Close() != nil || compressed.Close() != nil {
		t.Fatal("the backup could not be written")
	}
	return out.Bytes()
}

// frame is a list of Badger's backup stream with the size that it says.
func frame(size uint64, list *pb.KVList) []byte {
	return append(binary.LittleEndian.AppendUint64(nil, size), must(proto.Marshal(list))...)
}

func framed(pairs ...*pb.KV) []byte {
	list := &pb.KVList{Kv: pairs}
	return frame(uint64(proto.Size(list)), list)
}

// A backup that somebody has made to do harm is refused: nothing in it makes a restore
// panic, or ask for memory that the backup does not fill.
func TestHostileBackups(t *testing.T) {
	proof.Slow(t)
	b := newBed(t)
	b.put(kind, 1, "one")
	b.pass()
	b.put(kind, 2, "two")
	genuine := unpacked(t, b.backup())
	with := func(name string, data []byte) []archived {
		list := slices.Clone(genuine)
		i := slices.IndexFunc(list, func(f archived) bool { return f.name == name })
		list[i].data = data
		return list
	}
	sealedPage := func(id table.PageID) []byte {
		p := &table.Page{}
		head(p, id, 0)
		p.Seal()
		return p[:]
	}
	far := table.PageID{Number: math.MaxUint32 / table.RowsPerPage}
	rows := must(readManifest(journal.Dir(b.path)))
	rows.rows[0] = math.MaxUint32
	object := objectKey(catalog.ObjectKey{Kind: kind, ID: 1})
	for name, c := range map[string]struct {
		files []archived
		says  string
	}{
		"a list of more than all memory":    {with("state/000001", frame(math.MaxUint64, &pb.KVList{})), ""},
		"a list that is longer than it is":  {with("state/000001", frame(1<<40, &pb.KVList{Kv: []*pb.KV{{Key: pageKey(table.PageID{})}}})), ""},
		"a value longer than any":           {with("state/000001", framed(&pb.KV{Key: object, Value: make([]byte, pairMax)})), "its state is not"},
		"an empty key":                      {with("state/000001", framed(&pb.KV{})), "its state is not"},
		"a key that is cut short":           {with("state/000001", framed(&pb.KV{Key: []byte("p")})), "its state is not"},
		"an object without an index":        {with("state/000001", framed(&pb.KV{Key: object, Value: []byte("x")})), "its state is not"},
		"a page far out":                    {with("state/000001", framed(&pb.KV{Key: pageKey(far), Value: sealedPage(far), Version: math.MaxUint64})), "no muster has written this"},
		"a manifest of more rows than fit":  {with("manifest", rows.encode()), "rows on"},
		"a file that goes elsewhere":        {append(slices.Clone(genuine), archived{"../elsewhere", nil}), "it holds"},
		"a segment that goes elsewhere":     {append(slices.Clone(genuine), archived{"journal/../../elsewhere", nil}), "it holds"},
		"a file twice":                      {append(slices.Clone(genuine), archived{"FORMAT", nil}), ""},
		"nothing but what it is and an end": {[]archived{genuine[0], {backupLastFile, nil}}, ""},
	} {
		path := filepath.Join(t.TempDir(), "data")
		_, err := Restore(bytes.NewReader(packedUp(t, c.files)), path, false, verifyOptions(), func(unpacked string) error {
			_, err := Verify(unpacked, verifyOptions())
			return err
		})
		if err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A row that names an item or a project beyond all limits is refused, before a list is
// made as long.
func TestHostileRows(t *testing.T) {
	path, opt := fixture(t)
	server := must((&Dir{Path: path}).readIdentity())
	identity := must(server.identity([32]byte{}, false))
	opt.Core.Server, opt.Core.TokenKey = identity.Public, identity.TokenKey
	const itemOfSeat = table.RowBytes + 36 // of the first device, table 1: see docs/internals/ARCHITECTURE.md
	for item, says := range map[uint32]string{1: "", 0x3d3d3d3d: "beyond all limits"} {
		h := &hostile{disk: simdisk.New(), log: simdisk.New()}
		err := eachPair(bufio.NewReader(bytes.NewReader(stateOf(t, path))), func(kv *pb.KV) error {
			if bytes.Equal(kv.Key, pageKey(table.PageID{Table: 1})) {
				binary.LittleEndian.PutUint32(kv.Value[itemOfSeat:], item)
			}
			return h.add(kv)
		})
		if err != nil {
			t.Fatal(err)
		}
		h.write(t, nil)
		_, err = verify(opt, Media{Manifest: h.disk, Journal: h.log}, h, &allowance{left: 64 << 20})
		if (err == nil) != (says == "") || err != nil && !strings.Contains(err.Error(), says) {
			t.Errorf("item %d: %v", item, err)
		}
	}
}

// TestChangedLastEntryOfABackup: a backup says where its journal ends, so a change of the last
// entry is damage, and not the torn end that a power cut leaves.
func TestChangedLastEntryOfABackup(t *testing.T) {
	b := newBed(t)
	b.put(kind, 1, "one")
	b.put(kind, 2, "the last entry")
	files := unpacked(t, b.backup())
	restore := func() error {
		path := filepath.Join(t.TempDir(), "data")
		_, err := Restore(bytes.NewReader(packedUp(t, files)), path, false, verifyOptions(), func(unpacked string) error {
			_, err := Verify(unpacked, verifyOptions())
			return err
		})
		return err
	}
	if err := restore(); err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if at := bytes.Index(f.data, []byte("the last entry")); at >= 0 {
			f.data[at] ^= 1
		}
	}
	if err := restore(); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("restored with %v", err)
	}
}
