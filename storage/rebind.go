package storage

import (
	"errors"
	"io/fs"
	"slices"

	"muster/internal/machine"
	"muster/license"
)

// Rebind gives the server a UUID that fits this machine: that of its present hardware, or a former one. Call it before
// [Dir.LoadIdentity]. No UUID is carried over to other hardware: in steps, that would reach any machine.
func (d *Dir) Rebind(uuid license.UUID, here machine.Facts) error {
	f, err := d.readIdentity()
	if errors.Is(err, fs.ErrNotExist) || err == nil && f.Mode == license.BindKey {
		return ErrNoFit
	}
	if err != nil {
		return err
	}
	id, err := f.identity([32]byte{}, false)
	if err != nil {
		return err
	}
	isWanted := func(m machine.Facts) bool { return id.uuidOn(m) == uuid }
	choices := append(slices.Clone(f.Machines), here)
	at := slices.IndexFunc(choices, isWanted)
	if at < 0 {
		return ErrNoFit
	}
	f.Machines = slices.Insert(slices.DeleteFunc(f.Machines, isWanted), 0, choices[at])
	if digest, _, _ := findMachine(&f, here); digest != choices[at].Digest() {
		return ErrNoFit
	}
	return d.writeIdentity(&f)
}

// ErrNoFit means that a server can't have a UUID on this machine.
var ErrNoFit = errors.New("that UUID does not fit this server on this machine")
