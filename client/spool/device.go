package spool

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"

	"muster/client"
	"muster/internal/files"
	"muster/internal/machine"
	"muster/license"
)

// CopyChoice is what a copy of a spool's directory does on another machine, such as one
// that was made from a disk image [CLI-5]. Open sees by the machine's facts that it is
// there. Where they do not tell, as with containers of one image, the server finds out,
// and answers 151.
type CopyChoice int

const (
	// CopyContinues goes on as the device that the directory belongs to. That is right when
	// it was moved. If the original goes on too, the server refuses both.
	CopyContinues CopyChoice = iota
	// CopyAsks makes Open fail with ErrCopied, with nothing changed. Ask a person, and open
	// again with one of the other choices.
	CopyAsks
	// CopyIsNew makes the copy a device of its own, with a seat of its own, in a part of the
	// directory. Usage that was not sent when the directory was copied is left to the original;
	// after 151, what waits is sent first. It has no effect with Options.UUID.
	CopyIsNew
)

// ErrCopied means that the directory was used on another machine.
var ErrCopied = errors.New("spool: this directory was copied or moved from another machine")

// device is what the device file holds.
type device struct {
	UUID license.UUID `json:"uuid"`
	// Machine is where it was used last. What this process can't read is kept.
	Machine machine.Facts `json:"machine"`
	// Tally says that the directory has the file of tally.go: removing that gives no uses back.
	Tally bool `json:"tally,omitempty"`
}

const deviceName = "device"

var readMachine = machine.Application // tests put their own in its place

func (o *Options) devicePath() string { return filepath.Join(o.Dir, deviceName) }

// deviceUUID reads the client UUID of the directory, or draws one [CLI-4]. If its
// file is damaged, the folders have it too. The caller holds the gate.
func deviceUUID(o *Options) (uuid license.UUID, damage, err error) {
	known := device{}
	switch err := read(o.Disk, o.devicePath(), deviceName, &known); {
	case errors.Is(err, ErrDamaged):
		damage = err
	case err != nil && !missing(err):
		return uuid, nil, err
	}
	here := machine.Present().Like(known.Machine, readMachine())
	o.machine = here
	if o.Copied == CopyAsks && known.Machine.Other(here) {
		return uuid, nil, fmt.Errorf("%s: %w", o.Dir, ErrCopied)
	}
	before := known
	for n := 1; n <= foldersAll && known.UUID == (license.UUID{}); n++ {
		k := kept{}
		if read(o.Disk, filepath.Join(o.folderPath(n), stateName), stateName, &k) == nil {
			known.UUID = k.State.UUID
		}
	}
	if known.UUID == (license.UUID{}) {
		if known.UUID, err = o.inherit(); err != nil {
			return uuid, damage, err
		}
	}
	if known.UUID == (license.UUID{}) {
		rand.Read(known.UUID[:])
		if damage != nil {
			damage = fmt.Errorf("%w; this is a new device now", damage)
		}
	}
	for i, fact := range here {
		if fact != (machine.Fact{}) {
			known.Machine[i] = fact
		}
	}
	if known == before {
		return known.UUID, damage, nil
	}
	err = o.writeDevice(&known)
	if known.UUID == before.UUID {
		err = nil // only a fact has changed: the next run writes it
	}
	return known.UUID, damage, err
}

func (o *Options) writeDevice(d *device) error {
	data, err := encode(deviceName, d)
	if err != nil {
		return err
	}
	return files.Replace(o.Disk, o.devicePath(), data)
}

// nextDevice is the client UUID that processes of the directory go on with after one was
// refused as a clone. The first of them draws it.
func (o *Options) nextDevice(ctx context.Context, refused license.UUID) (uuid license.UUID, err error) {
	gate, err := o.gate(ctx)
	if err != nil {
		return uuid, err
	}
	defer gate.Close()
	known := device{}
	if err := read(o.Disk, o.devicePath(), deviceName, &known); err != nil {
		return uuid, err
	}
	if known.UUID != refused {
		return known.UUID, nil
	}
	rand.Read(known.UUID[:])
	return known.UUID, o.writeDevice(&known)
}

// startOver makes this process another device after it was refused as a clone. Reports
// of a clone are counted [CLI-5]: what waits is sent first.
func (s *Spool) startOver(ctx context.Context, refused license.UUID) error {
	for {
		refusals, err := s.own().send(ctx)
		s.tell(refusals)
		if err != nil {
			return err
		}
		if err := s.become(ctx, refused); !errors.Is(err, client.ErrWaits) {
			return err
		}
	}
}

// become changes the client UUID, unless something was added meanwhile.
func (s *Spool) become(ctx context.Context, refused license.UUID) error {
	s.adding.Lock()
	defer s.adding.Unlock()
	switch {
	case s.own().client.State().UUID != refused:
		return nil // another call did it
	case s.own().waits():
		return client.ErrWaits
	}
	uuid, err := s.options.nextDevice(ctx, refused)
	if err != nil {
		return fmt.Errorf("spool: %w", err)
	}
	return s.own().client.StartOver(uuid)
}

// partsMax bounds the parts of a directory. Beyond them it is shared by too many machines.
const partsMax = 1000

// ErrParts means that a directory is used on more machines than it has parts for.
var ErrParts = fmt.Errorf("spool: this directory was used on %d other machines: give this one a directory of its own", partsMax)

// ownPart finds where a copy keeps its files that is to be a device of its own: in the directory
// itself if that is this machine's, else in a part of it. So the files of the machine that it was
// copied from stay as they are, also where that still works in the same directory.
func (o *Options) ownPart() (dir string, err error) {
	gate, err := o.gate(context.Background())
	if err != nil {
		return "", err
	}
	defer gate.Close()
	here := readMachine()
	for n := 0; n <= partsMax; n++ {
		part := *o
		if n > 0 {
			part.Dir = filepath.Join(o.Dir, "machine-"+strconv.Itoa(n))
		}
		known := device{}
		switch err := read(o.Disk, part.devicePath(), deviceName, &known); {
		case err == nil && !known.Machine.Other(machine.Present().Like(known.Machine, here)), n == 0 && err != nil: // opening it finds faults
			return part.Dir, nil
		case errors.Is(err, ErrDamaged):
			continue
		case missing(err):
			return part.Dir, part.begin(here)
		case err != nil:
			return "", err
		}
	}
	return "", ErrParts
}

// begin makes a part of this machine's.
func (o *Options) begin(here machine.Facts) error {
	if err := files.MakeDir(o.Disk, o.Dir); err != nil {
		return err
	}
	d := device{UUID: license.UUID{}, Machine: here}
	rand.Read(d.UUID[:])
	return o.writeDevice(&d)
}

// Elsewhere says that the grant does not hold on this machine, see [client.Client.Elsewhere].
func (s *Spool) Elsewhere() bool { return s.own().client.Elsewhere() }
