package web

import (
	"os"
	"path/filepath"
)

// DemoFile marks a data directory that "muster demo" has filled. The portals then say that their data is invented.
const DemoFile = "demo"

// IsDemo reports whether a data directory has that mark.
func IsDemo(data string) bool {
	info, err := os.Stat(filepath.Join(data, DemoFile))
	return err == nil && info.Mode().IsRegular()
}
