package spool

import (
	"crypto/sha256"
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

// Several machines may see a default directory, as in a network home [APP-1]. A machine's facts can't tell that from a
// move, after which the directory has to keep its seat. Simultaneous use and the server's refusal can. In these two
// cases the machine goes on in a part of the directory, with a client UUID of its own.

const (
	seatPrefix  = "seat-"  // a further floating or server seat, see claim
	boundPrefix = "bound-" // a machine that the server has refused under the directory's client UUID
	servedName  = "served" // marks such a part once it has got a grant
)

func isPart(dir string) bool {
	return strings.HasPrefix(filepath.Base(dir), seatPrefix) || strings.HasPrefix(filepath.Base(dir), boundPrefix)
}

// startInHome starts in the default directory, or in this machine's part of it.
func (o *StartOptions) startInHome(dir string) (s *Spool, err error) {
	next := *o
	err = OnMachine(dir, func(dir string) (err error) {
		s, err = next.startOnSeat(dir)
		if client.CodeOf(err) == protocol.LimitExceeded {
			next.Seat.For = 0 // the time to wait is over
		}
		return err
	})
	return s, err
}

// startOnSeat learns the charge way from the directory's own grant, and then leaves a short seat to the machine that
// was first. A part asks only for that charge way, so it never takes a long-term seat.
func (o *StartOptions) startOnSeat(dir string) (*Spool, error) {
	claims := inDefaultDir(dir).origin()
	joined, drop := claims.takeClaim(0)
	if joined.seat > 0 && (o.Use.ChargeWay == 0 || o.Use.ChargeWay == joined.way) {
		s, err := o.startInSeat(dir, joined, drop)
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
	if g == nil || !shortSeat(g.ChargeWay) {
		return s, nil
	}
	c, drop := inDefaultDir(dir).origin().takeClaim(g.ChargeWay) // a first start has just inherited
	if c.seat == 0 {
		s.dropClaim = drop
		return s, nil
	}
	_ = s.Close() // it has counted nothing
	c.way = g.ChargeWay
	if s, err = o.startInSeat(dir, c, drop); errno.DiskFull(err) { // [APP-6]
		return o.startIn(dir)
	}
	return s, err
}

func shortSeat(way license.ChargeWay) bool { return way.BySlot() || way == license.Server }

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

// OnMachine calls try with a default directory, or with this machine's part of it. If the directory's seat is bound to
// another machine, it makes that part, and calls try again. It is only for muster itself.
func OnMachine(dir string, try func(dir string) error) error {
	for _, part := range entries(dir, boundPrefix) {
		if len(entries(part, servedName)) > 0 && inDefaultDir(part).usedHere() {
			return try(part)
		}
	}
	home, refusal := inDefaultDir(dir), try(dir)
	if !home.needsOwnDevice(refusal) {
		return refusal
	}
	part, err := home.makeBoundPart()
	if err != nil {
		return errors.Join(refusal, err)
	}
	if err := try(part); err != nil {
		return err
	}
	if f, err := home.Disk.Create(filepath.Join(part, servedName)); err == nil { // else the refusal leads here again
		_ = f.Close()
	}
	return nil
}

// needsOwnDevice says whether a refusal concerns only the directory's client UUID. That of a clone names no item.
// Servers of 1.1.0 also refuse an inherited seat whose former project has no room.
func (o *Options) needsOwnDevice(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	if !ok {
		return false
	}
	return refusal.Code == protocol.Clone && refusal.Item != "" && readMachine().Known() >= machine.Least ||
		refusal.Code == protocol.LimitExceeded && o.inheritance().LongTerm
}

// makeBoundPart derives the part's client UUID, so a machine that restores its disk at each boot takes one seat.
func (o *Options) makeBoundPart() (string, error) {
	d, home := device{Machine: readMachine()}, uuidIn(o.Dir)
	hash := sha256.New()
	hash.Write(home[:])
	for _, fact := range d.Machine[:protocol.MachineFacts] {
		hash.Write(fact[:])
	}
	copy(d.UUID[:], hash.Sum(nil))
	part := filepath.Join(o.Dir, fmt.Sprintf("%s%x", boundPrefix, d.UUID[:8]))
	if err := files.MakeDir(o.Disk, part); err != nil {
		return "", err
	}
	return part, writeShared(o.Disk, filepath.Join(part, deviceName), deviceName, &d)
}

// usedHere says whether a directory was last used on this machine.
func (o *Options) usedHere() bool {
	known := device{}
	return read(o.Disk, o.devicePath(), deviceName, &known) == nil &&
		!known.Machine.Other(machine.Present().Like(known.Machine, readMachine()))
}

// sharedParts are a default directory and its seats, whose usage any machine may send. A bound part is left out: a
// check-in from here could move its seat.
func sharedParts(dir string) []string { return slices.Insert(entries(dir, seatPrefix), 0, dir) }
