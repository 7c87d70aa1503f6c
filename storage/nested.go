package storage

import (
	"fmt"
	"os"
	"path/filepath"

	"muster/internal/inplace"
)

// Versions up to 1.1.0 could not restore onto a mount point. Their manual restored into its folder "restored", and named
// that in the setting data. Such a volume has two directories that can start, and only the inner one is in force.

const advisedFolder = "restored"

func isDataDir(path string) bool {
	return exists(filepath.Join(path, "FORMAT")) || exists(filepath.Join(path, "identity.json"))
}

// Nested lists the data directories directly inside a directory.
func Nested(path string) (list []string) {
	entries, _ := os.ReadDir(path) // what can't be read can't be served either
	for _, e := range entries {
		inner := filepath.Join(path, e.Name())
		if _, err := os.Stat(filepath.Join(inner, "identity.json")); err == nil && e.IsDir() {
			list = append(list, inner)
		}
	}
	return list
}

// RestoredInside returns the folder of a directory that got the latest restore, "" if there is none. A backup that was
// only restored there to check it does not count.
func RestoredInside(path string) (latest string) {
	var newest int64
	for _, inner := range Nested(path) {
		var restored int64 // the first versions did not record a restore
		if f, err := (&Dir{Path: inner}).readIdentity(); err == nil && len(f.Restores) > 0 {
			restored = f.Restores[len(f.Restores)-1].Time
		}
		served := exists(filepath.Join(inner, "local.token")) // each start writes it, and no restore does
		if filepath.Base(inner) != advisedFolder && (restored == 0 || !served) {
			continue
		}
		if latest == "" || restored > newest {
			latest, newest = inner, restored
		}
	}
	return latest
}

// nestedHint ends an error about a directory that is no data directory itself.
func nestedHint(path string) string {
	if inner := RestoredInside(path); inner != "" {
		return fmt.Sprintf("; a backup was restored into %s, so name that with --data or MUSTER_DATA", inner)
	}
	return ""
}

// checkMovedByParent refuses to begin a new server where a restore of the directory above has moved one away.
func checkMovedByParent(path string) error {
	parent, name := filepath.Split(filepath.Clean(path))
	kept := filepath.Join(parent, inplace.KeptFolder)
	former := []string{beforeRestore(parent)}
	restores, _ := os.ReadDir(kept) // usually there is no such folder
	for _, e := range restores {
		former = append(former, filepath.Join(kept, e.Name()))
	}
	for _, dir := range former {
		if moved := filepath.Join(dir, name); isDataDir(moved) && isDataDir(parent) {
			return fmt.Errorf("a restore into %s has moved %s to %s: name %[1]s with --data or MUSTER_DATA",
				filepath.Clean(parent), path, moved)
		}
	}
	return nil
}
