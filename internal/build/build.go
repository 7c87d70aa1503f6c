// Package build says what was built: version, commit and platform. All programs of the module print the same text.
//
// The file VERSION has the version of the sources. Between releases, that is the next release with the suffix -dev.
package build

import (
	"cmp"
	_ "embed"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
)

//go:embed VERSION
var sources string

// The linker sets these. version replaces that of the sources, and commit ends with changed if files were changed.
var version, commit string

const changed = "-dirty"

// Version is that of a release's programs, such as 1.0.0. Other builds add their commit if it is known: 1.1.0-dev+235858ce.
func Version() string { return cmp.Or(version, versionOf(strings.TrimSpace(sources), knownCommit())) }

func versionOf(sources, commit string) string {
	hash, isChanged := strings.CutSuffix(commit, changed)
	switch short := hash[:min(len(hash), 8)]; {
	case isChanged:
		return sources + "+" + short + ".dirty"
	case hash != "":
		return sources + "+" + short
	}
	return sources
}

// Commit is the commit of the sources, or "unknown".
func Commit() string { return cmp.Or(knownCommit(), "unknown") }

func knownCommit() string {
	if info, ok := debug.ReadBuildInfo(); ok && commit == "" { // built by go itself, not by make
		return commitOf(info)
	}
	return commit
}

// commitOf reads the commit of a checkout, or of a module that Go has fetched from a git URL.
func commitOf(info *debug.BuildInfo) string {
	if from := info.Main.Replace; from != nil && strings.Count(from.Version, "-") >= 2 {
		return from.Version[strings.LastIndex(from.Version, "-")+1:] // of v0.0.0-TIME-COMMIT
	}
	var revision, suffix string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			suffix = changed
		}
	}
	return revision + suffix
}

// Text tells a person version, commit, Go and platform of a program.
func Text(program string) string {
	return fmt.Sprintf("%s %s\ncommit %s\n%s %s/%s\n", program, Version(), Commit(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
