package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// The newest formats of the data directory. A newer one is refused before anything in the directory is read. Whatever a
// released muster would refuse or misread gets a new number, so that the older program reports a newer format.
const (
	formatSingle     = 17
	formatReplicated = 18
)

// replicatedIn has all formats, and says whether the journal of each holds the log of a cluster's node. The numbers'
// digits differ in two bits at least, so a flipped bit is never another format.
var replicatedIn = map[int]bool{
	1: false, 2: true, // the state is one store
	4: false, 7: true, // the state has [Generations]
	8: false, 11: true, // it may hold loans, device licenses and the terms of 0.3.0
	12: false, 14: true, // it may hold packed rows of slots, refusals and use by device
	formatSingle: false, formatReplicated: true, // it may hold token pools, and the holds of seats
}

// errNewer ends the error about a directory of a newer format.
var errNewer = errors.New("start the version that wrote it, or a newer one")

// formatLine is the content of DATA/FORMAT.
func formatLine(version int) []byte {
	return fmt.Appendf(nil, "muster data directory, format %d\n", version)
}

// gate checks the format version, or writes it into an empty directory.
func (d *Dir) gate() error {
	err := d.checkFormat()
	if errors.Is(err, fs.ErrNotExist) {
		return d.initialize()
	}
	return err
}

// checkFormat says whether this muster reads the directory. [fs.ErrNotExist]
// means that it has no format.
func (d *Dir) checkFormat() error {
	got, err := os.ReadFile(d.file("FORMAT"))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s is no muster data directory: %w", d.Path, err)
	case err != nil:
		return unusable(d.Path, err)
	}
	var version int
	fmt.Sscanf(string(got), "muster data directory, format %d", &version)
	replicated, known := replicatedIn[version]
	switch {
	case !bytes.Equal(got, formatLine(version)) || version <= formatReplicated && !known:
		return fmt.Errorf("data directory %s: its file FORMAT says %.60q, which no muster has written: it is damaged; check the disk and restore the data directory from a backup", d.Path, got)
	case version > formatReplicated:
		return fmt.Errorf("data directory %s is of format %d, this muster reads up to %d: %w", d.Path, version, formatReplicated, errNewer)
	}
	d.format, d.Replicated = version, replicated
	return nil
}

// IsReplicated says whether a data directory belongs to a node of a cluster.
func IsReplicated(path string) bool {
	d := &Dir{Path: path}
	return d.checkFormat() == nil && d.Replicated
}

func (d *Dir) initialize() error {
	entries, err := os.ReadDir(d.Path)
	if err != nil {
		return unusable(d.Path, err)
	}
	for _, e := range entries {
		if e.Name() != "lock" && e.Name() != "lost+found" {
			return fmt.Errorf("data directory %s holds %q but no FORMAT file: it is not a muster data directory; name an empty or new one%s", d.Path, e.Name(), nestedHint(d.Path))
		}
	}
	return d.setFormat()
}

// setFormat makes the directory one of the newest format.
func (d *Dir) setFormat() error {
	d.format = formatSingle
	if d.Replicated {
		d.format = formatReplicated
	}
	return WriteFile(d.file("FORMAT"), formatLine(d.format))
}

// Replicate makes the directory that of a cluster's node, for good: no muster before
// clusters reads it any more.
func (d *Dir) Replicate() error {
	d.Replicated = true
	return d.setFormat()
}
