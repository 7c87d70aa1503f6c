package spool

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"muster/client"
	"muster/internal/files"
	"muster/internal/sdkspec/sentences"
)

// lastEntry says what the user of a program with a portal has entered last [HOST-4].
type lastEntry struct {
	Portal     portal `json:"portal"`     // an activation code is in the purchase file of this portal
	LicenseKey string `json:"licenseKey"` // the text with a license key or a device license; "" after a code
}

const entryKind = "entered"

// entryFiles keep the last entry for a product: one for each vendor key, and one for the portal. An update of the
// program may change either of them.
type entryFiles struct {
	disk    files.Disk
	dir     string
	product string
	portal  portal
	paths   []string
}

// entryFiles are in the application's directory, or beside the default ones, whose names depend on the license key.
func (o *StartOptions) entryFiles(at portal) (*entryFiles, error) {
	f := &entryFiles{disk: o.Disk, dir: o.Dir, product: o.Use.Product, portal: at}
	if f.dir == "" {
		home, err := stateHome()
		if err != nil {
			return nil, noHome(err)
		}
		f.dir = filepath.Join(home, "muster")
	}
	if f.disk == nil {
		f.disk = diskOf(f.dir)
	}
	for _, key := range o.Vendor.List() {
		f.paths = append(f.paths, f.path(entryKind, hex.EncodeToString(key.Key)))
	}
	f.paths = append(f.paths, f.path(entryKind, string(at)))
	return f, nil
}

func (f *entryFiles) path(kind, owner string) string {
	return filepath.Join(f.dir, kind+"-"+digest([]string{f.product, owner}))
}

func (f *entryFiles) purchaseAt(at portal) purchaseFile {
	return purchaseFile{f.disk, f.path(purchaseKind, string(at))}
}

// read returns the first intact entry, or an empty one.
func (f *entryFiles) read() lastEntry {
	for _, path := range f.paths {
		var e lastEntry
		if read(f.disk, path, entryKind, &e) == nil {
			return e
		}
	}
	return lastEntry{}
}

// unreadable returns the error of the disk, if that may hide an entry or its purchase.
func (f *entryFiles) unreadable() error {
	purchases := []string{f.purchaseAt(f.portal).path, f.purchaseAt(f.read().Portal).path}
	for _, path := range slices.Concat(f.paths, purchases) {
		if _, err := f.disk.Read(path); err != nil && !missing(err) {
			return withOwnerRemedy(fmt.Errorf("the license that was entered last can't be read: %w", err), f.dir)
		}
	}
	return nil
}

// write replaces the files that have another entry.
func (f *entryFiles) write(licenseKey string) error {
	e := lastEntry{f.portal, licenseKey}
	for _, path := range f.paths {
		var there lastEntry
		if read(f.disk, path, entryKind, &there) == nil && there == e {
			continue
		}
		if err := writeShared(f.disk, path, entryKind, e); err != nil {
			return err
		}
	}
	return nil
}

// writeShared replaces a file that other processes write too.
func writeShared(disk files.Disk, path, kind string, v any) error {
	in := directory{filepath.Dir(path), disk}
	gate, err := in.gate(context.Background())
	if err != nil {
		return fmt.Errorf("%w: %w", client.ErrNotKept, err)
	}
	defer gate.Close()
	return in.replace(path, kind, v)
}

// startWithKey keeps a license key or a device license that works, or that only lacks room. No portal can replace a
// kept one that fails, so the error is then [ErrBadCode]: the program asks its user again.
func (o *StartOptions) startWithKey(f *entryFiles, entered bool) (*Spool, error) {
	s, err := o.start()
	switch {
	case err == nil || slices.Contains(noRoom, client.CodeOf(err)):
		if err := f.write(o.LicenseKey); err != nil {
			o.Problem(err)
		}
	case !entered && !errors.Is(err, context.Canceled) && !directoryFails(err):
		return nil, &BuyerError{fmt.Sprintf(sentences.KeptKeyFails, err), sentences.KeptKeyFailsRemedy, ErrBadCode}
	}
	return s, err
}

// directoryFails says whether an error is that of a lock or of the disk, and so says nothing about a license.
func directoryFails(err error) bool {
	return errors.Is(err, ErrHeld) || errors.Is(err, client.ErrNotKept) || errors.As(err, new(*fs.PathError))
}
