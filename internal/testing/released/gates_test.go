package released

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// announcement matches the uses of license.Today with which a node says what it runs, and those that stand for a
// customer's server of an unknown or newer version.
var announcement = regexp.MustCompile(
	`(Release: |agreed = |putAgreement\(core, |all, before := | release == |return )license\.Today`)

// A feature of a server that is tied to license.Today would be turned off during the upgrade to the next release.
func TestNoFeatureIsTiedToToday(t *testing.T) {
	for _, top := range []string{"activation", "admin", "engine", "server", "storage"} {
		err := fs.WalkDir(os.DirFS(todaysTree), top, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			for i, line := range strings.Split(string(read(t, filepath.Join(todaysTree, path))), "\n") {
				if strings.Contains(line, "license.Today") && !announcement.MatchString(line) {
					t.Errorf("%s:%d uses license.Today, want the numbered constant of a release", path, i+1)
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
