package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/table"
	"google.golang.org/protobuf/proto"

	"muster/internal/errno"
	"muster/internal/files"
)

// checkFiles checks Badger's files before Badger opens them.
func checkFiles(path string) error { return errors.Join(checkTables(path), checkLogs(path)) }

// checkTables reads every block of Badger's tables against its checksum and
// changes nothing. Badger by itself does not; where a length or an offset is
// damaged, or a page can't be read from the disk, it ends the process without
// saying in which file.
func checkTables(path string) error {
	list, _, err := readTableList(path)
	if err != nil {
		return err
	}
	removed := removedTables(path, list)
	var data []byte
	for id := range list { // others are what a killed Badger has left
		if slices.Contains(removed, id) {
			continue
		}
		name := table.NewFilename(id, path)
		if data, err = readInto(data, name); err == nil {
			err = checkTable(id, data)
		}
		if err != nil {
			return damagedFile(name, err)
		}
	}
	return nil
}

func damagedFile(name string, reason error) error {
	if errno.OfMachine(reason) {
		return fmt.Errorf("%s can't be read: %w; nothing is lost: remove the cause and start again", name, reason)
	}
	return fmt.Errorf("%s is damaged: %w; check the disk and restore the data directory from a backup", name, reason)
}

// filesWith are a directory's files with an extension, sorted; none where there is no
// such directory.
func filesWith(path, ext string) (names []string, err error) {
	list, err := os.ReadDir(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, file := range list {
		if filepath.Ext(file.Name()) == ext {
			names = append(names, filepath.Join(path, file.Name()))
		}
	}
	return names, nil
}

// openSized opens a file for reading and tells its size.
func openSized(name string) (*os.File, int64, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, 0, err
	}
	stat, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, stat.Size(), nil
}

// readInto is [os.ReadFile] with a buffer that is used again.
func readInto(buf []byte, name string) ([]byte, error) {
	f, size, err := openSized(name)
	if err != nil {
		return buf, err
	}
	defer f.Close()
	buf = slices.Grow(buf[:0], int(size))[:size]
	_, err = io.ReadFull(f, buf)
	return buf, err
}

// checkTable checks a table. Badger panics at some of what is damaged.
func checkTable(id uint64, data []byte) (err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("a block of it can't be read")
		}
	}()
	if !hasWholeFooter(data) {
		return errors.New("its end does not say where its index is")
	}
	t, err := table.OpenInMemoryTable(data, id, &table.Options{})
	if err != nil {
		return err
	}
	return t.VerifyChecksum()
}

// hasWholeFooter says whether the two lengths at the end of a table, of its index's
// checksum and of the index, stay in it: Badger exits where they do not.
func hasWholeFooter(data []byte) bool {
	end := len(data)
	for range 2 {
		if end -= 4; end < 0 {
			return false
		}
		end -= int(binary.BigEndian.Uint32(data[end:]))
	}
	return end >= 0
}

// Badger lists its tables in the file MANIFEST. Where it can't sync that list, it removes the new table, and writes the
// same content under the next number. The removed table stays in the list, and Badger would not open the directory
// again. So our own file says which tables were there when Badger was last closed: a later one whose file is missing
// was removed in this way, and goes from the list. An earlier one was deleted by somebody, and is missed.

// lastTableName is the file that holds the highest number of those tables.
const lastTableName = "LAST-TABLE"

// noteTables notes the tables of a Badger that has just been closed.
func noteTables(path string) error {
	list, err := unlistTables(path)
	if err != nil {
		return err
	}
	last := uint64(0)
	for id := range list {
		last = max(last, id)
	}
	if last == lastTable(path) {
		return nil
	}
	return files.Replace(files.OS{}, filepath.Join(path, lastTableName), strconv.AppendUint(nil, last, 10))
}

// lastTable is the number that was noted. Where none was, every table has to be there.
func lastTable(path string) uint64 {
	noted, err := os.ReadFile(filepath.Join(path, lastTableName))
	if err != nil {
		return math.MaxUint64
	}
	last, err := strconv.ParseUint(string(noted), 10, 64)
	if err != nil {
		return math.MaxUint64
	}
	return last
}

// readTableList reads which tables Badger needs, and where the list ends in its file. A directory without the file has none.
func readTableList(path string) (tables map[uint64]badger.TableManifest, end int64, err error) {
	f, err := os.Open(filepath.Join(path, badger.ManifestFilename))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, nil
	}
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	list, end, err := badger.ReplayManifestFile(f, 0, badger.Options{})
	if err != nil {
		return nil, 0, damagedFile(f.Name(), err)
	}
	return list.Tables, end, nil
}

// removedTables are those in the list that Badger has removed itself.
func removedTables(path string, list map[uint64]badger.TableManifest) (removed []uint64) {
	last := lastTable(path)
	for id := range list {
		if id > last && !exists(table.NewFilename(id, path)) {
			removed = append(removed, id)
		}
	}
	return removed
}

// unlistTables takes those tables from the list, while Badger is closed, and returns the others.
func unlistTables(path string) (list map[uint64]badger.TableManifest, err error) {
	list, end, err := readTableList(path)
	if err != nil {
		return nil, err
	}
	removed := removedTables(path, list)
	if len(removed) == 0 {
		return list, nil
	}
	changes := &pb.ManifestChangeSet{}
	for _, id := range removed {
		changes.Changes = append(changes.Changes, &pb.ManifestChange{Id: id, Op: pb.ManifestChange_DELETE})
		delete(list, id)
	}
	content, err := proto.Marshal(changes)
	if err != nil {
		return nil, err
	}
	// A set of changes follows its length and its checksum, see Badger's manifest.go.
	set := binary.BigEndian.AppendUint32(nil, uint32(len(content)))
	set = append(binary.BigEndian.AppendUint32(set, crc32.Checksum(content, castagnoli)), content...)
	name := filepath.Join(path, badger.ManifestFilename)
	whole, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	if err := files.Replace(files.OS{}, name, append(whole[:end], set...)); err != nil {
		return nil, fmt.Errorf("list of tables in %s: %w", name, err)
	}
	return list, nil
}
