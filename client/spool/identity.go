package spool

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"muster/client"
	"muster/internal/errno"
	"muster/internal/files"
	"muster/internal/machine"
	"muster/license"
	"muster/protocol"
)

// This file decides which device a program is. The cases are those of the table in docs/internals/SDKS.md, and the other
// two cores have the same ones. First the place is chosen:
//
//	case          when                                                   place        function
//	bound         the server binds the directory's seat to another one   bound-…/     OnMachine
//	further seat  another machine works on the directory's short seat    seat-N/      startOnSeat
//	copied        CopyIsNew, and the directory is another machine's      machine-N/   identify
//
// Then the first case that holds there gives the client UUID, all in identify:
//
//	user       the name of the user, in user-…/; the device has a client UUID as well
//	given      Options.UUID, or the hard-bound one that the directory has used
//	kept       the device file, its copy or a state; it stays for good once the device has had a grant
//	inherited  that of another project's directory which this machine has used
//	default    a random one

const (
	seatPrefix  = "seat-"
	boundPrefix = "bound-"
	userPrefix  = "user-"  // the user's client UUID follows, in hexadecimal
	servedName  = "served" // marks a bound part once it has got a grant
)

// identify makes the directory, and sets the options to the device that it is. Dir may become one of its parts.
func (o *Options) identify() (damage, err error) {
	if err := files.MakeDir(o.Disk, o.Dir); err != nil {
		return nil, err
	}
	o.machine, o.drawn = readMachine(), o.UUID == (license.UUID{})
	machine.Present() // both read the hardware once in a run, which must not keep others waiting at the gate
	gate, err := o.dir().gate(context.Background())
	if err != nil {
		return nil, err
	}
	defer gate.Close()
	if o.drawn && o.Copied == CopyIsNew {
		part, err := o.dir().ownPart()
		if err != nil {
			return nil, err
		} else if part != o.Dir {
			o.Dir = part
			return o.identify() // under both gates
		}
	}
	if !o.drawn {
		o.keepHardBound()
	} else if damage, err = o.keepDevice(); err != nil {
		return damage, err
	}
	o.keepKey()
	if o.User == "" {
		return damage, nil
	}
	user := protocol.UserUUID(o.key().OrganizationID, o.User)
	o.homeDir, o.Dir = o.Dir, filepath.Join(o.Dir, userPrefix+hex.EncodeToString(user[:]))
	o.device, o.UUID, o.drawn = o.UUID, license.UUID(user), false
	return damage, files.MakeDir(o.Disk, o.Dir)
}

// keepDevice finds the client UUID that the directory keeps, and records this machine [CLI-4].
func (o *Options) keepDevice() (damage, err error) {
	known, intact, damage := o.dir().readDevice()
	if damage != nil && !errors.Is(damage, ErrDamaged) {
		return nil, damage
	}
	o.machine = known.like()
	if o.Copied == CopyAsks && known.Machine.Other(o.machine) {
		return nil, fmt.Errorf("%s: %w", o.Dir, ErrCopied)
	}
	o.UUID = known.UUID
	if o.UUID == (license.UUID{}) {
		o.UUID = o.dir().usedUUID()
	}
	if err := o.inherit(); err != nil {
		return damage, err
	}
	if o.UUID == (license.UUID{}) {
		rand.Read(o.UUID[:])
		if damage != nil {
			damage = fmt.Errorf("%w; this is a new device now", damage)
		}
	}
	next := known.on(o.UUID, o.machine)
	o.roams = len(next.Machines) > 1
	if intact && next.equal(known) {
		return damage, nil
	}
	if err := o.dir().writeDevice(next); err != nil && o.UUID != known.UUID { // else the next run writes it
		return damage, err
	}
	return damage, nil
}

// inherit gives a directory that has never had a grant the device of another project's [APP-2]. A machine that has not
// used that one may be a copy of a disk image, and inherits nothing. Of several, the longest seat counts.
func (o *Options) inherit() error {
	others := o.counterparts()
	if len(others) == 0 || o.Copied != CopyContinues || o.UUID != (license.UUID{}) && o.dir().hadGrant() {
		return nil
	}
	isSeat := strings.HasPrefix(filepath.Base(o.Dir), seatPrefix)
	from, best := (*Options)(nil), otherUse
	if o.UUID != (license.UUID{}) {
		best = noGrant // only a seat is worth a change
	}
	for _, other := range others {
		// Machines take turns on a further seat, so that goes by its directory.
		related := isSeat && uuidIn(filepath.Dir(other.Dir)) == uuidIn(filepath.Dir(o.Dir)) || !isSeat && other.dir().usedHere()
		if worth := other.seatWorth(); related && worth > best {
			from, best = other, worth
		}
	}
	if from == nil || from.UUID == o.UUID {
		return nil
	}
	o.UUID = from.UUID
	heir := inheritance{o.UUID, filepath.Base(from.dir().origin().path)}
	return o.dir().replace(o.dir().file(inheritedName), inheritedName, heir)
}

// copiesMax bounds the parts of a directory for copies. Beyond them it is shared by too many machines.
const copiesMax = 1000

// ErrParts means that a directory is used on more machines than it has parts for.
var ErrParts = fmt.Errorf("this directory was used on %d other machines: give this one a directory of its own", copiesMax)

// ownPart finds where a copy keeps its files that is to be a device of its own: in the directory
// itself if that is this machine's, else in a part of it. So the files of the machine that it was
// copied from stay as they are, also where that still works in the same directory.
func (d directory) ownPart() (string, error) {
	for n, part := 0, d; n <= copiesMax; n, part = n+1, d.part("machine-"+strconv.Itoa(n+1)) {
		known, _, err := part.readDevice()
		lost := known.UUID == (license.UUID{}) && err != nil && n > 0
		if !lost && !known.Machine.Other(known.like()) {
			return part.path, nil
		}
	}
	return "", ErrParts
}

// startInHome starts in the default directory, or in this machine's part of it. Several machines may see it, as in a
// network home [APP-1]. Their facts can't tell that from a move, after which the directory has to keep its seat.
// Simultaneous use and the server's refusal can.
func (o *StartOptions) startInHome(dir string) (s *Spool, err error) {
	home, err := o.identified(dir)
	if err != nil {
		return nil, err
	}
	err = OnMachine(dir, func(part string) (err error) {
		if part != dir {
			home, err = o.identified(part)
		}
		if err == nil {
			s, err = o.startOnSeat(home)
		}
		return err
	})
	return s, err
}

// OnMachine calls try with a default directory, or with this machine's part of it. If the directory's seat is bound to
// another machine, it makes that part, and calls try again. It is only for muster itself.
func OnMachine(dir string, try func(dir string) error) error {
	part, found := inHome(dir).servedPart()
	if !found {
		refusal := try(dir)
		if !boundElsewhere(refusal) {
			return refusal
		}
		var err error
		if part, err = inHome(dir).makeBoundPart(); err != nil {
			return errors.Join(refusal, err)
		}
	}
	if err := try(part.path); err != nil || part.served() {
		return err
	}
	if f, err := part.disk.Create(part.file(servedName)); err == nil { // else the refusal leads here again
		_ = f.Close()
	}
	return nil
}

// servedPart is the bound part in which this machine has got a grant, also under the key of another project.
func (d directory) servedPart() (directory, bool) {
	own := uuidIn(d.path)
	for _, dir := range slices.Insert(besides(d.path), 0, d.path) {
		for _, path := range entries(dir, boundPrefix) {
			if inHome(path).served() && inHome(path).usedHere() && (own == license.UUID{} || own == uuidIn(dir)) {
				return d.part(filepath.Base(path)), true
			}
		}
	}
	return directory{}, false
}

func (d directory) served() bool { return len(entries(d.path, servedName)) > 0 }

// boundElsewhere says whether a refusal concerns only the directory's client UUID. That of a clone names no item.
func boundElsewhere(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && refusal.Code == protocol.Clone && refusal.Item != "" && readMachine().Known() >= machine.Least
}

// makeBoundPart derives the part's client UUID, so a machine that restores its disk at each boot takes one seat.
func (d directory) makeBoundPart() (directory, error) {
	here, home := readMachine(), uuidIn(d.path)
	hash := sha256.New()
	hash.Write(home[:])
	for _, fact := range here[:protocol.MachineFacts] {
		hash.Write(fact[:])
	}
	uuid := license.UUID(hash.Sum(nil))
	part := d.part(fmt.Sprintf("%s%x", boundPrefix, uuid[:8]))
	if err := files.MakeDir(d.disk, part.path); err != nil {
		return part, err
	}
	return part, writeShared(d.disk, part.file(deviceName), deviceName, device{}.on(uuid, here))
}

// startOnSeat starts on the short seat that the claims give to this machine, or else in the directory itself. A further
// seat asks only for one charge way, so it never takes a long-term seat.
func (o *StartOptions) startOnSeat(home *Options) (*Spool, error) {
	dir, claims := home.Dir, home.dir().origin()
	c, drop := claims.takeClaim(0, home.heldSeats())
	if c.seat > 0 && (o.Use.ChargeWay == 0 || o.Use.ChargeWay == c.way) {
		s, err := o.startInSeat(dir, c, drop)
		if !refused(err) && !errno.DiskFull(err) || client.CodeOf(err) == protocol.LimitExceeded {
			return s, err
		}
	}
	drop()
	s, err := o.startIn(dir)
	if err != nil {
		return nil, err
	}
	g := s.Grant()
	if g == nil || !g.ChargeWay.Leased() {
		return s, nil
	}
	c, drop = claims.takeClaim(g.ChargeWay, nil)
	if c.seat == 0 {
		s.dropClaim = drop
		return s, nil
	}
	_ = s.Close() // another machine was first, and this one has counted nothing
	c.way = g.ChargeWay
	if s, err = o.startInSeat(dir, c, drop); errno.DiskFull(err) { // [APP-6]
		return o.startIn(dir)
	}
	return s, err
}

// identified returns the options for the device of a directory, and passes its damage on.
func (o *StartOptions) identified(dir string) (*Options, error) {
	home := o.Options
	home.Dir = dir
	damage, err := home.prepare()
	if damage != nil {
		o.Problem(damage)
	}
	return &home, err
}

func (o *StartOptions) startInSeat(dir string, c claim, drop func()) (*Spool, error) {
	pinned := *o
	pinned.Use.ChargeWay = c.way
	s, err := pinned.startIn(filepath.Join(dir, seatPrefix+strconv.Itoa(c.seat)))
	if err != nil {
		drop()
		return nil, err
	}
	s.dropClaim = drop
	return s, nil
}
