package muster

import _ "embed"

// Changelog is the text of CHANGELOG.md for the built-in manual, since Go embeds no file from a parent folder.
// The linker leaves it out of applications. It is only for muster itself.
//
//go:embed CHANGELOG.md
var Changelog []byte
