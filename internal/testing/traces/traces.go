// Package traces searches backups and data directories for erased words, byte by byte and in any case.
package traces

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// In returns those of the lower-case words that the data has. It unpacks the backup of a license server.
func In(t testing.TB, data []byte, words ...string) (found []string) {
	t.Helper()
	data = unpacked(t, data)
	for i, b := range data { // bytes.ToLower is slow for data that is no text
		if 'A' <= b && b <= 'Z' {
			data[i] += 'a' - 'A'
		}
	}
	for _, word := range words {
		if bytes.Contains(data, []byte(word)) {
			found = append(found, word)
		}
	}
	return found
}

func unpacked(t testing.TB, data []byte) []byte {
	t.Helper()
	if !bytes.HasPrefix(data, []byte("\x28\xb5\x2f\xfd")) {
		return bytes.Clone(data)
	}
	decoder, _ := zstd.NewReader(nil) // only options can fail
	defer decoder.Close()
	data, err := decoder.DecodeAll(data, nil)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// InDir returns "FILE: WORD" for each word in each file below a directory, outside folders of backups.
func InDir(t testing.TB, dir string, words ...string) (found []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		var data []byte
		if err == nil && e.Type().IsRegular() && filepath.Base(filepath.Dir(path)) != "backups" {
			data, err = os.ReadFile(path)
		}
		if errors.Is(err, fs.ErrNotExist) && path != dir { // a running server has removed it
			return nil
		}
		for _, word := range In(t, data, words...) {
			found = append(found, e.Name()+": "+word)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}
