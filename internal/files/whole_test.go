package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestWriteWhole(t *testing.T) {
	dir, broken := t.TempDir(), errors.New("broken off")
	path := filepath.Join(dir, "backup")
	write := func(text string, result error) error {
		return WriteWhole(path, func(partial string) error {
			if _, err := os.Stat(path); err == nil {
				t.Error("the file has its name before it is whole")
			}
			return errors.Join(os.WriteFile(partial, []byte(text), 0o600), result)
		})
	}
	if err := os.WriteFile(path+".ABCDEF.partial", nil, 0o600); err != nil { // of a writer that was killed
		t.Fatal(err)
	}
	if err := write("ha", broken); !errors.Is(err, broken) {
		t.Errorf("got %v, want the writer's error", err)
	}
	if err := write("whole", nil); err != nil {
		t.Fatal(err)
	}
	if err := write("other", nil); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a second time: got %v, want that it exists", err)
	}
	entries, _ := os.ReadDir(dir)
	if text, _ := os.ReadFile(path); string(text) != "whole" || len(entries) != 1 {
		t.Errorf("the file has %q, and the folder %v", text, entries)
	}
}
