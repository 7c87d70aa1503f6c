package operator

import (
	"muster/internal/remote"
)

// UsageError is a mistake in the command line: nothing was done.
type UsageError = remote.UsageError

// Usage marks an error as a mistake in the command line.
func Usage(err error) error { return remote.UsageError{Err: err} }
