//go:build !linux && !darwin

package terminal

import "os"

// callerAt can't tell on Windows, where a script runs in the process of the shell that has the prompt.
func callerAt(*os.File) Caller { return Unknown }
