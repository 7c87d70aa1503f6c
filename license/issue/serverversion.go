package issue

import (
	"fmt"
	"strings"

	"golang.org/x/mod/semver"
)

// oldestServer is the first release that licenses are made for. It knows every term.
const oldestServer = "1.3"

// ServerVersion finds the version in the output of a server's "muster --version". It refuses one before 1.3.
func ServerVersion(text string) (string, error) {
	version := ""
	if words := strings.Fields(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "muster ")); len(words) > 0 {
		version = strings.TrimPrefix(words[0], "v") // the commit, Go and the platform follow
	}
	release := semver.MajorMinor("v" + version)
	switch {
	case release == "":
		return "", fmt.Errorf(`%q is no version of muster: give the one from "muster --version", such as 1.3.0`, version)
	case semver.Compare(release, "v"+oldestServer) < 0:
		return "", fmt.Errorf("muster %s is too old, and may refuse the license file: upgrade that server to %s or newer, "+
			"and give its new version", version, oldestServer)
	}
	return version, nil
}
