// Package tamper does to a file what people and cleaning jobs do to those of a running program. It is for tests.
package tamper

import (
	"errors"
	"os"
	"path/filepath"
)

// Moved is the name that a moved file gets.
const Moved = "moved"

// Ways are what can be done to a file, by name.
var Ways = map[string]func(path string) error{
	"deleted":  os.Remove,
	"moved":    func(path string) error { return os.Rename(path, filepath.Join(filepath.Dir(path), Moved)) },
	"replaced": replace,
}

// replace puts a copy in the place of a file.
func replace(path string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return errors.Join(os.Remove(path), os.WriteFile(path, content, 0o600))
}
