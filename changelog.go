// Package muster holds the changelog for the built-in manual: Go embeds no file from a parent folder.
// The programs are in cmd, and the SDK for Go is muster/client/spool.
package muster

import _ "embed"

// Changelog is the text of CHANGELOG.md. It is only for muster itself.
//
//go:embed CHANGELOG.md
var Changelog []byte
