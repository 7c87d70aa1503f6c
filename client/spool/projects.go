package spool

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/license"
)

// Each project has a default directory of its own, since usage belongs to the project under which it was made [APP-2].
// The directories of a product's other projects are its siblings, and those with the same client UUID are its twins.

const (
	inheritedName = "inherited"
	keyKind       = "key"
)

// inheritance is the file of a directory that has inherited its device.
type inheritance struct {
	UUID license.UUID `json:"uuid"`
	From string       `json:"from"` // the name of the directory that drew the client UUID
}

// origin is the directory that drew the client UUID, while it exists.
func (d directory) origin() directory {
	heir := inheritance{}
	_ = read(d.disk, d.file(inheritedName), inheritedName, &heir) // most directories have none
	from := filepath.Join(filepath.Dir(d.path), filepath.Base(heir.From))
	if heir.From == "" || uuidIn(from) != heir.UUID {
		return d
	}
	return inHome(from)
}

// defaultDir is the default directory in which this process works, perhaps in a part; "" for any other directory.
func (o *Options) defaultDir() string {
	dir := o.home().path
	for strings.HasPrefix(filepath.Base(dir), seatPrefix) || strings.HasPrefix(filepath.Base(dir), boundPrefix) {
		dir = filepath.Dir(dir)
	}
	if filepath.Base(dir) != dirName(o.Use.Product, o.key().LicenseKey) || !belowDefaultParent(dir) {
		return ""
	}
	return dir
}

// sharedParts are a default directory and its seats, whose usage any machine may send. A bound part is left out: a
// check-in from here could move its seat.
func sharedParts(dir string) []string { return slices.Insert(entries(dir, seatPrefix), 0, dir) }

// besides lists the other default directories of the same product, of all SDKs.
func besides(dir string) []string {
	parent, name := filepath.Split(dir)
	all := entries(parent, name[:strings.LastIndex(name, "-")+1])
	return slices.DeleteFunc(all, func(other string) bool { return other == dir })
}

// siblings lists the other default directories of the product. A hosted license has none: each is a purchase of its own.
func (o *Options) siblings() []string {
	own := o.defaultDir()
	if own == "" || o.hosted != nil {
		return nil
	}
	return besides(own)
}

// counterpart is the part of a sibling that has the same name as the one in which this process works.
func (o *Options) counterpart(sibling string) string {
	return sibling + strings.TrimPrefix(o.home().path, o.defaultDir())
}

// counterparts are options for the devices in those parts.
func (o *Options) counterparts() (all []*Options) {
	for _, sibling := range o.siblings() {
		if other := o.at(o.counterpart(sibling)); other.UUID != (license.UUID{}) {
			all = append(all, other)
		}
	}
	return all
}

// at returns options for the device of another directory.
func (o *Options) at(dir string) *Options {
	other := *o
	other.Dir, other.homeDir, other.UUID, other.unstored = dir, "", uuidIn(dir), nil
	return &other
}

// twins are the counterparts with the same client UUID. A release concerns their programs too.
func (o *Options) twins() []*Options {
	return slices.DeleteFunc(o.counterparts(), func(other *Options) bool { return other.UUID != o.UUID })
}

// What a device is worth to another project: a short seat by its end, and a long-term seat more than any of those.
const (
	otherUse int64 = -1 // its grants are for scans, or of another product, organization or server
	noGrant  int64 = 0  // it has released its seat, or may yet get one
	longTerm int64 = 1 << 40
)

func (o *Options) seatWorth() int64 {
	worth, granted := noGrant, false
	for _, k := range o.dir().allStates() {
		g := peek(k.State.Grant)
		if g == nil || k.State.UUID != o.UUID {
			continue
		}
		granted = true
		ours := o.knows(k.Servers) && k.State.Use != nil && k.State.Use.Product == o.Use.Product &&
			strings.HasPrefix(g.Project, o.key().OrganizationID+"-")
		if ours && g.ChargeWay.Leased() {
			worth = max(worth, g.ActiveUntil)
		} else if ours && g.ChargeWay.Period() > 0 {
			worth = max(worth, g.ActiveUntil+longTerm)
		}
	}
	if granted && worth == noGrant {
		return otherUse
	}
	return worth
}

// heldSeats finds the short seats that the directory and its twins hold now, by their numbers. It is nil if the
// directory has another grant, which may be this application's.
func (o *Options) heldSeats() map[int]license.ChargeWay {
	held := map[int]license.ChargeWay{}
	for _, home := range append(o.twins(), o) {
		for _, path := range sharedParts(home.Dir) {
			part := o.at(path)
			seat, _ := strconv.Atoi(strings.TrimPrefix(filepath.Base(path), seatPrefix)) // 0 for the directory itself
			for _, state := range part.stored() {
				g := peek(state.Grant)
				if g == nil || g.ActiveUntil <= time.Now().Unix() || part.endings().of(part, state.Use, state.Grant) != nil {
					continue
				}
				if g.ChargeWay.Leased() {
					held[seat] = g.ChargeWay
				} else if path == o.Dir {
					return nil
				}
			}
		}
	}
	return held
}

// keptKey is the file with the license key of a default directory, one for each server.
type keptKey struct {
	LicenseKey string `json:"licenseKey"`
}

// keepKey lets the programs of other projects send this directory's usage. The caller holds the gate.
func (o *Options) keepKey() {
	if o.Dir != o.defaultDir() || o.hosted != nil {
		return
	}
	key, kept := o.key().LicenseKey, keptKey{}
	path := filepath.Join(o.Dir, fmt.Sprintf("%s-%.8x", keyKind, key.Addresses[0].HandshakeKey))
	if read(o.Disk, path, keyKind, &kept) != nil || kept.LicenseKey != key.String() {
		_ = write(o.Disk, path, keyKind, keptKey{key.String()}) // else the usage waits for its own key
	}
}

// keyOf is a sibling's license key for this server, with today's addresses; nil if it has none. Under this program's
// key, the server could charge the wrong project.
func (o *Options) keyOf(sibling string) (key *parsedKey, path string) {
	for _, path := range entries(sibling, keyKind+"-") {
		kept := keptKey{}
		if read(o.Disk, path, keyKind, &kept) != nil {
			continue
		}
		key := parseKey(kept.LicenseKey)
		if o.knows(key.servers) && dirName(o.Use.Product, key.LicenseKey) == filepath.Base(sibling) {
			key.Addresses = o.key().Addresses
			return parseKey(key.String()), path
		}
	}
	return nil, ""
}
