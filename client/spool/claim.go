package spool

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"

	"muster/internal/files"
	"muster/internal/machine"
	"muster/license"
)

// claim shows other machines that a program works on one of the home's floating or server seats [APP-1]. It is a locked
// file. Seat 0 is that of the directory itself, and each further one has a part of the directory.
type claim struct {
	seat    int
	way     license.ChargeWay
	machine string
}

// claimName has the fields of a claim, and a random number.
const claimName = "on-%d-%d-%16s-%x"

// thisMachine is the same in all containers of a host, and differs between the nodes of one image.
func thisMachine() string {
	if boot := machine.Start(); boot != "" {
		return digest(boot)
	}
	return digest([]any{readMachine()[machine.MachineID], hostLabel()})
}

// takeClaim joins the seat on which this machine works. Otherwise it takes the first free one, unless way is 0.
// After a failure, as on a mount without locks, the machine shares seat 0.
func (o *Options) takeClaim(way license.ChargeWay) (c claim, drop func()) {
	none := func() {}
	if way == 0 && len(entries(o.Dir, "on-")) == 0 {
		return claim{}, none
	}
	gate, err := o.gate(context.Background())
	if err != nil {
		return claim{}, none
	}
	defer gate.Close()
	c = chooseClaim(o.liveClaims(), way)
	if c.way == 0 {
		return claim{}, none
	}
	path := filepath.Join(o.Dir, fmt.Sprintf(claimName, c.seat, c.way, c.machine, rand.Uint64()))
	lock, err := o.Disk.Lock(path)
	if err != nil {
		return c, none
	}
	return c, sync.OnceFunc(func() { unlockAndRemove(o.Disk, lock, path) })
}

func chooseClaim(live []claim, way license.ChargeWay) claim {
	c := claim{way: way, machine: thisMachine()}
	if i := slices.IndexFunc(live, func(other claim) bool { return other.machine == c.machine }); i >= 0 {
		return live[i]
	}
	for slices.ContainsFunc(live, func(other claim) bool { return other.seat == c.seat }) {
		c.seat++
	}
	return c
}

// liveClaims removes the claims of killed programs. The caller holds the gate.
func (o *Options) liveClaims() (live []claim) {
	for _, path := range entries(o.Dir, "on-") {
		c := claim{}
		_, err := fmt.Sscanf(filepath.Base(path), claimName, &c.seat, &c.way, &c.machine, new(uint64))
		switch {
		case err != nil:
		case held(o.Disk.Lock(path)):
			live = append(live, c)
		default:
			_ = o.Disk.Remove(path) // else next time
		}
	}
	return live
}

// unlockAndRemove may leave the file behind. The next process that finds it unlocked removes it.
func unlockAndRemove(disk files.Disk, lock io.Closer, path string) {
	_ = lock.Close()
	_ = disk.Remove(path)
}
