package spool

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"muster/license"
)

// Each project has a default directory of its own, since usage belongs to the project under which it was made. But the
// key of another project takes no second seat [APP-2]: a new directory inherits the device from a sibling, which is the
// directory of another project of the same product. Existing directories keep their devices.

const (
	inheritedName = "inherited"
	keyKind       = "key"
)

// inheritance is the file of a directory that has inherited its device. Earlier releases rewrite the device file, and
// would drop these fields there.
type inheritance struct {
	UUID      license.UUID `json:"uuid"`
	DeviceKey uint64       `json:"deviceKey"`
	From      string       `json:"from"`     // the name of the directory that drew the client UUID
	LongTerm  bool         `json:"longTerm"` // it had a seat for days or longer
}

func (o *Options) inheritance() (heir inheritance) {
	_ = read(o.Disk, filepath.Join(o.Dir, inheritedName), inheritedName, &heir) // most directories have none
	return heir
}

// origin is the directory that drew the client UUID, while it exists.
func (o *Options) origin() *Options {
	heir := o.inheritance()
	dir := filepath.Join(filepath.Dir(o.Dir), filepath.Base(heir.From))
	if heir.From == "" || uuidIn(dir) != heir.UUID {
		return o
	}
	return inDefaultDir(dir)
}

// defaultDir is the default directory in which this process works, perhaps in a part; "" for any other directory.
func (o *Options) defaultDir() string {
	dir := o.home().Dir
	for isPart(dir) {
		dir = filepath.Dir(dir)
	}
	if filepath.Base(dir) != dirName(o.Use.Product, o.key().LicenseKey) || !belowDefaultParent(dir) {
		return ""
	}
	return dir
}

// siblings lists the other default directories of the product. A hosted license has none: each is a purchase of its own.
func (o *Options) siblings() []string {
	own := o.defaultDir()
	if own == "" || o.hosted != nil {
		return nil
	}
	return slices.DeleteFunc(defaultDirs(o.Use.Product), func(dir string) bool { return dir == own })
}

// inherit returns the client UUID for a new directory, or zero. It takes no grant and no stream. The caller holds the
// gate.
func (o *Options) inherit() (license.UUID, error) {
	if o.Dir != o.defaultDir() || o.Copied != CopyContinues {
		return license.UUID{}, nil
	}
	heir, until := inheritance{}, int64(0)
	for _, dir := range o.siblings() {
		sibling := *o
		sibling.Dir, sibling.UUID = dir, uuidIn(dir)
		g := sibling.lastSeat()
		if g == nil || !sibling.usedHere() {
			continue
		}
		longTerm := !shortSeat(g.ChargeWay)
		if longTerm && !heir.LongTerm || longTerm == heir.LongTerm && g.ActiveUntil > until {
			from := cmp.Or(sibling.inheritance().From, filepath.Base(dir))
			heir, until = inheritance{sibling.UUID, sibling.deviceKey(sibling.UUID), from, longTerm}, g.ActiveUntil
		}
	}
	if until == 0 {
		return license.UUID{}, nil
	}
	return heir.UUID, o.replace(filepath.Join(o.Dir, inheritedName), inheritedName, heir)
}

// lastSeat is the grant for a seat that lasts longest, of this product, organization and server; nil if there is none.
func (o *Options) lastSeat() (last *license.Grant) {
	for n := 1; n <= foldersAll; n++ {
		state := o.stored(n)
		if state == nil || state.Use == nil || state.Use.Product != o.Use.Product {
			continue
		}
		g := peek(state.Grant)
		isSeat := g != nil && (shortSeat(g.ChargeWay) || g.ChargeWay.Period() > 0)
		if isSeat && strings.HasPrefix(g.Project, o.key().OrganizationID+"-") &&
			(last == nil || g.ActiveUntil > last.ActiveUntil) {
			last = g
		}
	}
	return last
}

// twins are the siblings with the same client UUID. A release concerns their programs too.
func (o *Options) twins() (all []*Options) {
	for _, dir := range o.siblings() {
		if uuidIn(dir) == o.UUID {
			twin := *o
			twin.Dir, twin.unstored = dir, nil
			all = append(all, &twin)
		}
	}
	return all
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
		_ = o.replace(path, keyKind, keptKey{key.String()}) // else the usage waits for its own key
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
