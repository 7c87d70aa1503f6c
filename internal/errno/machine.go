package errno

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"syscall"
)

// OfMachine says whether a failure comes from missing rights, room or memory, and so says nothing about a file's content.
func OfMachine(err error) bool {
	causes := []error{fs.ErrPermission, syscall.ENOSPC, syscall.EROFS, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM}
	return DiskFull(err) || slices.ContainsFunc(causes, func(cause error) bool {
		return errors.Is(err, cause) || strings.Contains(err.Error(), cause.Error()) // Badger passes errors on as text
	})
}
