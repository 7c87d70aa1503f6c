// Package code makes and reads activation codes, for programs that import this path. muster itself uses
// muster/internal/code, so that the SDK and the license server import nothing of the activation server.
package code

import "muster/internal/code"

// New makes a code.
func New() string { return code.New() }

// Parse finds a code in a typed or pasted text, and returns it in its usual form.
func Parse(text string) (string, error) { return code.Parse(text) }

// Hide removes the code from the addresses of buyers' pages in a text.
func Hide(text string) string { return code.Hide(text) }
