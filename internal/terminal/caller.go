// Package terminal adapts a program to a terminal: it tells a typed command from a script, fits text and tables to the
// width, and shows progress. Output that goes to a file or a pipe stays as it is.
package terminal

import (
	"io"
	"os"

	"muster/internal/input"
)

// Caller is what has started this process.
type Caller int

// Callers.
const (
	Script  Caller = iota // a program, also one that was started at a terminal
	Unknown               // the input is a terminal, and the system tells no more
	Person                // a command line that was typed at a prompt
)

// CallerOf finds out who is at the standard input.
func CallerOf(stdin io.Reader) Caller {
	if !input.IsTerminal(stdin) {
		return Script
	}
	caller := callerAt(stdin.(*os.File))
	if caller == Person && os.Getenv("CI") != "" { // jobs often give each command a terminal, for its colors
		return Script
	}
	return caller
}
