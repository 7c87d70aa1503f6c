package build

import (
	"runtime/debug"
	"strings"
	"testing"

	"muster/license/issue"
)

const someCommit = "235858ce238fa531e91f50be59fe9d27126912c4"

func TestBuildsAddTheirCommit(t *testing.T) {
	for _, c := range []struct{ sources, commit, want string }{
		{"1.0.0", someCommit, "1.0.0+235858ce"},
		{"1.0.0", someCommit + changed, "1.0.0+235858ce.dirty"},
		{"1.1.0-dev", someCommit, "1.1.0-dev+235858ce"},
		{"1.1.0-dev", someCommit + changed, "1.1.0-dev+235858ce.dirty"},
		{"1.1.0-dev", "", "1.1.0-dev"},
	} {
		if got := versionOf(c.sources, c.commit); got != c.want {
			t.Errorf("sources %s at %q: got %s, want %s", c.sources, c.commit, got, c.want)
		}
	}
}

func TestCommitOfBuildsByGo(t *testing.T) {
	checkout := func(modified string) *debug.BuildInfo {
		return &debug.BuildInfo{Settings: []debug.BuildSetting{
			{Key: "vcs.revision", Value: someCommit}, {Key: "vcs.modified", Value: modified},
		}}
	}
	fetched := func(version string) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Replace: &debug.Module{Version: version}}}
	}
	for info, want := range map[*debug.BuildInfo]string{
		checkout("false"): someCommit,
		checkout("true"):  someCommit + changed,
		fetched("v0.0.0-20261226120000-235858ce238f"): "235858ce238f",
		fetched("v1.0.0"): "",
	} {
		if got := commitOf(info); got != want {
			t.Errorf("%v: got %q, want %q", info, got, want)
		}
	}
}

// A vendor passes the output of "muster --version" to --for.
func TestVendorsRecognizeThisVersion(t *testing.T) {
	for _, commit := range []string{"", someCommit, someCommit + changed} {
		version := versionOf(strings.TrimSpace(sources), commit)
		if got, err := issue.ServerVersion("muster " + version); got != version {
			t.Errorf("%s is taken for %v (%v), want it unchanged", version, got, err)
		}
	}
}
