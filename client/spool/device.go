package spool

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"

	"muster/client"
	"muster/internal/files"
	"muster/internal/machine"
	"muster/license"
	"muster/protocol"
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
var ErrCopied = errors.New("this directory was copied or moved from another machine")

// device is what the device file holds. It has a copy, so that one damaged file costs no seat [APP-10].
type device struct {
	UUID license.UUID `json:"uuid"`
	// Machine is where it was used last. What this process can't read is kept.
	Machine machine.Facts `json:"machine"`
	// Machines are all that have used it, the newest last. Releases until 1.2 drop them, but not from the copy.
	Machines []machine.Facts `json:"machines,omitempty"`
	// Tally says that the directory has the file of tally.go: removing that gives no uses back.
	Tally bool `json:"tally,omitempty"`
}

const (
	deviceName  = "device"
	copySuffix  = "-copy"
	machinesMax = 64
)

var readMachine = machine.Application // tests put their own in its place

// readDevice reads the device file and its copy. With an error, known is the copy. intact says that both agree.
func (d directory) readDevice() (known device, intact bool, err error) {
	spare := device{}
	_ = read(d.disk, d.file(deviceName+copySuffix), deviceName, &spare) // releases until 1.2 wrote none
	if err = read(d.disk, d.file(deviceName), deviceName, &known); missing(err) {
		return spare, false, nil
	} else if err != nil {
		return spare, false, err
	}
	if known.UUID == spare.UUID {
		known.Machines, known.Tally = spare.Machines, known.Tally || spare.Tally
	}
	return known, known.equal(spare), nil
}

// writeDevice writes both files. The caller holds the gate.
func (d directory) writeDevice(known device) error {
	if err := write(d.disk, d.file(deviceName), deviceName, known); err != nil {
		return err
	}
	return write(d.disk, d.file(deviceName+copySuffix), deviceName, known)
}

// uuidIn is the client UUID of a directory; zero if that can't be read.
func uuidIn(dir string) license.UUID {
	known, _, _ := directory{dir, files.OS{}}.readDevice()
	return known.UUID
}

func (d device) equal(other device) bool {
	return d.UUID == other.UUID && d.Machine == other.Machine && d.Tally == other.Tally && slices.Equal(d.Machines, other.Machines)
}

// like reads this machine, with the disk and the network card that the device knows.
func (d device) like() machine.Facts { return machine.Present().Like(d.Machine, readMachine()) }

func isHere(known machine.Facts) bool { return !known.Other(device{Machine: known}.like()) }

// on returns the device with a client UUID, after its use on this machine.
func (d device) on(uuid license.UUID, here machine.Facts) device {
	others := d.Machines
	if d.UUID != (license.UUID{}) && !slices.Contains(others, d.Machine) {
		others = append(slices.Clip(others), d.Machine)
	}
	for i, fact := range here {
		d.Machine[i] = cmp.Or(fact, d.Machine[i])
	}
	others = slices.DeleteFunc(slices.Clone(others), isHere)
	d.UUID, d.Machines = uuid, append(others[max(0, len(others)+1-machinesMax):], d.Machine)
	return d
}

// usedHere says whether this machine has used a directory.
func (d directory) usedHere() bool {
	known, _, _ := d.readDevice()
	return known.UUID != (license.UUID{}) && (isHere(known.Machine) || slices.ContainsFunc(known.Machines, isHere))
}

// usedUUID is the device's client UUID as the states have it; zero if there are none.
func (d directory) usedUUID() license.UUID {
	for _, k := range d.allStates() {
		if uuid := k.State.UUID; uuid != (license.UUID{}) && !protocol.IsUser(protocol.UUID(uuid)) {
			return uuid
		}
	}
	return license.UUID{}
}

// hadGrant says whether anything may rest on the client UUID of a directory: a grant, a device license, or a part.
func (d directory) hadGrant() bool {
	for _, prefix := range []string{deviceKeyKind, tallyName, asideName, userPrefix, seatPrefix, boundPrefix} {
		if len(entries(d.path, prefix)) > 0 {
			return true
		}
	}
	return slices.ContainsFunc(d.allStates(), func(k *kept) bool {
		return len(k.State.Proof) > 0 || k.State.DeviceKey != 0 || slices.Contains(k.Servers, aloneKey.ProjectID)
	})
}

const deviceKeyKind = "secret"

// deviceKeyPath is that of a copy of the device key. Without the key, a device could not give its seat back.
func (o *Options) deviceKeyPath(uuid license.UUID) string {
	return o.dir().file(deviceKeyKind + "-" + digest([]any{uuid, o.key().Addresses[0].HandshakeKey}))
}

// keepDeviceKey writes that copy, unless the key is 0. After a failure, the next check-in does it.
func (o *Options) keepDeviceKey(key uint64) {
	path, known := o.deviceKeyPath(o.UUID), uint64(0)
	if key == 0 || read(o.Disk, path, deviceKeyKind, &known) == nil && key == known {
		return
	}
	if gate, err := o.Disk.Lock(o.dir().gatePath()); err == nil {
		defer gate.Close()
		_ = write(o.Disk, path, deviceKeyKind, key)
	}
}

// deviceKey is what another program of a client UUID was given by one of the license key's servers, also under
// another project; 0 if none was [CLI-10].
func (o *Options) deviceKey(uuid license.UUID) (key uint64) {
	for _, dir := range slices.Insert(o.counterparts(), 0, o) {
		for _, k := range dir.dir().allStates() {
			if k.State.UUID == uuid && k.State.DeviceKey != 0 && o.knows(k.Servers) {
				return k.State.DeviceKey
			}
		}
		if read(o.Disk, dir.deviceKeyPath(uuid), deviceKeyKind, &key) == nil {
			return key
		}
	}
	return 0
}

// nextDevice is the client UUID that processes of the directory go on with after one was
// refused as a clone. The first of them draws it.
func (d directory) nextDevice(ctx context.Context, refused license.UUID) (uuid license.UUID, err error) {
	gate, err := d.gate(ctx)
	if err != nil {
		return uuid, err
	}
	defer gate.Close()
	known, _, err := d.readDevice()
	if err != nil || known.UUID != refused && known.UUID != (license.UUID{}) {
		return known.UUID, err
	}
	rand.Read(known.UUID[:])
	return known.UUID, d.writeDevice(known)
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
	uuid, err := s.options.dir().nextDevice(ctx, refused)
	if err != nil {
		return err
	}
	return s.own().client.StartOver(uuid)
}

// Elsewhere says that the grant does not hold on this machine, see [client.Client.Elsewhere].
func (s *Spool) Elsewhere() bool { return s.own().client.Elsewhere() }
