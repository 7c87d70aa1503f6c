// Package docs holds the manual, so that a program can show it without internet. Package internal/manual shows it.
package docs

import (
	"embed"

	"muster"
)

// Changelog has the steps before an upgrade, in Markdown.
var Changelog = muster.Changelog

// Files are the pages for users in Markdown, and their pictures. The pages for contributors, in the folder internals,
// are not among them.
//
//go:embed README.md start/*.md install/*.md operate/*.md develop/*.md sell/*.md reference/*.md img/*.png
var Files embed.FS
