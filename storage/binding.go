package storage

import (
	"encoding/hex"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"muster/internal/machine"
	"muster/license"
)

// How a server with hardware binding recognizes its machine [SRV-2].

// findMachine finds this machine among those recorded.
func findMachine(f *identityFile, here machine.Facts) (digest [32]byte, found, changed bool) {
	for _, recorded := range f.Machines {
		digest := recorded.Digest()
		name := hex.EncodeToString(digest[:])
		replaced, known := f.Replaced[name]
		switch {
		case known && replaced.Same(here):
			return digest, true, false
		case known:
		case !recorded.HasPlaceholder():
			if recorded.Same(here) {
				return digest, true, false
			}
		case recorded.SameBut(here):
			if here.Known() < factsNeeded { // nothing better is known
				return digest, true, false
			}
			if f.Replaced == nil {
				f.Replaced = map[string]machine.Facts{}
			}
			f.Replaced[name] = here
			return digest, true, true
		}
	}
	for _, recorded := range f.Machines { // with a network card that is still there, beside a new one
		if !recorded.HasPlaceholder() && recorded.Same(machine.Present().Like(recorded, here)) {
			return recorded.Digest(), true, false
		}
	}
	return digest, false, false
}

// recordMachine finds this machine among those recorded, or records it [SRV-2].
// The digest is that of the recorded reading, so that the UUID stays the same
// when one fact has changed.
func recordMachine(f *identityFile, here machine.Facts) (digest [32]byte, moved, changed bool, err error) {
	if f.Mode == license.BindKey {
		return digest, false, false, nil
	}
	if digest, found, changed := findMachine(f, here); found {
		return digest, false, changed, nil
	}
	if here.Known() < factsNeeded {
		remedy := "begin with key binding (--binding key, or \"binding: key\" in the settings)"
		if runtime.GOOS == "linux" { // on other systems no user can read more
			remedy = "run as a user who may read them, or, in a container, " + remedy
		}
		if len(f.Machines) > 0 {
			remedy = "this server keeps its binding: start it on a machine that shows them, as a service that may read them"
		}
		return digest, false, false, fmt.Errorf("hardware binding needs %d of machine-id, CPU, board serial and MAC of a network card, and here is no %s: %s",
			factsNeeded, strings.Join(here.Missing(), " and no "), remedy)
	}
	for _, recorded := range f.Machines {
		if chip := recorded[machine.TPM]; here[machine.TPM] == (machine.Fact{}) && chip != (machine.Fact{}) && recorded.Matching(here) >= machine.Least {
			return digest, false, false, errors.New("this server is bound to the machine's TPM, which can't be read: let its user read and write /dev/tpmrm0 (deploy/muster.service says how)")
		}
	}
	moved = len(f.Machines) > 0
	f.Machines = append(f.Machines, here)
	return here.Digest(), moved, true, nil
}

// changes names the facts in which this machine differs from a recorded one.
func (f *identityFile) changes(recorded, here machine.Facts) []string {
	digest := recorded.Digest()
	if replaced, known := f.Replaced[hex.EncodeToString(digest[:])]; known {
		recorded = replaced
	}
	return machine.Changed(recorded, machine.Present().Like(recorded, here))
}

// compare notes how this machine differs from the recorded ones.
func (id *Identity) compare(f *identityFile, here machine.Facts) {
	id.former = map[license.UUID][]string{}
	for _, recorded := range f.Machines {
		id.former[id.uuidOn(recorded)] = f.changes(recorded, here)
	}
	id.Changed, id.PresentUUID = id.former[id.Public.UUID()], id.uuidOn(here)
}

func (id *Identity) uuidOn(facts machine.Facts) license.UUID {
	public := id.Public
	public.MachineDigest = facts.Digest()
	return public.UUID()
}

// ChangedSince names the facts that have changed since the server had one of some UUIDs. It returns nil if the server
// still has one of them, or never had.
func (id *Identity) ChangedSince(uuids []license.UUID) (fewest []string) {
	if slices.Contains(uuids, id.Public.UUID()) {
		return nil
	}
	for _, uuid := range uuids {
		if changed := id.former[uuid]; changed != nil && (fewest == nil || len(changed) < len(fewest)) {
			fewest = changed
		}
	}
	return fewest
}
