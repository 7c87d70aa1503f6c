package job

import (
	"errors"
	"path/filepath"
	"runtime"

	"muster/client/spool"
	"muster/internal/files"
)

// Release 1.0.0 made each job a device under every license. So its directories in the pool may hold device seats and
// credit, which no message can move to another device. The first of them becomes the machine's device, if there is
// none yet. The others serve when the machine's device finds no room.

const (
	checkedSuffix = ".checked"
	// creditFolder is where that release kept the credit of a directory.
	creditFolder = "25"
)

// markChecked notes that a directory holds nothing for the machine. A failure only means another try.
func markChecked(dir string) { _ = writeFile(dir+checkedSuffix, nil) }

// formerNames lists the directories that may hold a device seat or credit.
func (p pool) formerNames() (names []string) {
	for _, name := range p.numbered("", "") {
		if !exists(p.path(name) + checkedSuffix) {
			names = append(names, name)
		}
	}
	return names
}

// promoteFormer moves the first former directory to the machine's, if that is empty. After a failure, and on Windows,
// it serves as the other former directories do.
func (p pool) promoteFormer(machineDir string) {
	if !isEmpty(machineDir) {
		return
	}
	names := p.formerNames()
	if len(names) == 0 {
		return
	}
	if e, err := p.lock(names[0]); err == nil {
		moved := runtime.GOOS != "windows" && files.InHome(e.path).Rename(e.path, machineDir) == nil
		e.leave(moved)
	}
}

// orFormer calls try with the machine's device. If that finds no room or no server, it tries the former directories.
func (r *request) orFormer(machine device, try func(device) error) error {
	if machine.person || r.pool == "" {
		return try(machine)
	}
	r.pool.promoteFormer(machine.dir)
	err := try(machine)
	if !noRoom(err) && !serverAway(err) {
		return err
	}
	for _, name := range r.pool.formerNames() {
		former := machine
		former.dir, former.use.ChargeWay = r.pool.path(name), 0
		if r.tryFormer(former, noRoom(err), try) {
			return nil
		}
	}
	return err
}

func (r *request) tryFormer(d device, online bool, try func(device) error) (served bool) {
	usable := online
	if !online {
		r.inspect(d, func(s *spool.Spool) { usable = s.Valid() && !s.HoldsShortSeat() })
	}
	if !usable || isLocked(d.dir+lockSuffix) {
		return false
	}
	err := try(d)
	seatless := noRoom(err) || errors.As(err, new(wrongDevice))
	if seatless && !exists(filepath.Join(d.dir, creditFolder)) {
		markChecked(d.dir)
	}
	return err == nil
}
