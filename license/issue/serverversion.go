package issue

import (
	"fmt"
	"strings"

	"golang.org/x/mod/semver"

	"muster/license"
)

const (
	oldestServer   = "1.3" // the first release that licenses are made for
	allTermsServer = "1.4" // the first release that knows every term
)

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

// isBefore14 is false for "", an unknown version.
func isBefore14(version string) bool {
	return version != "" && semver.Compare(semver.MajorMinor("v"+version), "v"+allTermsServer) < 0
}

// CheckServer refuses items with a term that the customer's server does not know, because it would refuse the whole
// license file. version is a result of [ServerVersion], or "" if it is not known.
func CheckServer(version string, items []license.Item) error {
	if !isBefore14(version) {
		return nil
	}
	instead := map[string]string{"Tokens": "sell each module as an add-on", "Undated": "set Undated to allowed"}
	for _, it := range items {
		if fields := it.FieldsSince14(); len(fields) > 0 {
			return fault(0, fields[0], "item %s has the term %s, which muster %s refuses: upgrade that server to %s "+
				"and give its new version, or %s", it.ID, fields[0], version, allTermsServer, instead[fields[0]])
		}
	}
	return nil
}
