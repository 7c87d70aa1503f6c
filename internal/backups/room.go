package backups

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"muster/internal/diskspace"
)

// Backups never fill a disk [OPS-9]:
//
//   - A backup stops before it takes the space that the server needs.
//   - Spare backups stay only while twice that space is free. They are the scheduled backups other than the newest.
//   - A backup that has no room removes spare ones, and begins again.
//   - A schedule that nobody has chosen takes a small part of the server's own disk.
//
// So the newest scheduled backup and the manual ones are never removed for room.

const (
	// defaultShareDivisor gives the default schedule a sixteenth of the data directory's disk.
	defaultShareDivisor = 16
	// Other programs use the disk too. Spare backups leave them a twentieth of it, up to othersMax bytes, and the
	// newest backup up to othersLeast.
	othersDivisor = 20
	othersMax     = 1 << 30
	othersLeast   = 64 << 20
	// negligible is a size of spare backups whose removal would not help a full disk, in bytes.
	negligible = 16 << 20
	// samePoolBytes is how far the free space of two file systems in one pool may differ between two measurements.
	samePoolBytes = 16 << 20
)

var errNoRoom = errors.New("free space, or name a folder on another disk in the setting backup-dir")

func lacksRoom(err error) bool {
	return errors.Is(err, errNoRoom) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// disk is the file system of a folder.
type disk struct {
	measure func() (diskspace.Space, error)
	hasData bool   // the data directory is on it too
	needed  uint64 // bytes that every backup leaves free
}

func (f *Folder) measure(dir string) (diskspace.Space, error) {
	if f.Measure != nil {
		return f.Measure(dir)
	}
	return diskspace.Of(dir)
}

func (f *Folder) disk() disk {
	d := disk{measure: func() (diskspace.Space, error) { return f.measure(f.Path) }}
	space, err := d.measure()
	if err != nil {
		return d
	}
	d.hasData, d.needed = f.sharesDataDisk(space), min(space.Total/othersDivisor, othersLeast)
	if d.hasData && f.Needs != nil {
		d.needed = f.Needs()
	}
	return d
}

// sharesDataDisk also compares the free space: subvolumes of Btrfs and datasets of ZFS have numbers of their own.
func (f *Folder) sharesDataDisk(space diskspace.Space) bool {
	own, ownErr := dirIDOf(f.Path)
	data, dataErr := dirIDOf(f.Data)
	dataSpace, spaceErr := f.measure(f.Data)
	if errors.Join(ownErr, dataErr, spaceErr) != nil {
		return false
	}
	return own.Disk == data.Disk || max(space.Free, dataSpace.Free)-min(space.Free, dataSpace.Free) < samePoolBytes
}

// checkRoom refuses to write more bytes. A file system that reports no size, as some for cloud storage, has room.
func (d disk) checkRoom(bytes int) error {
	space, err := d.measure()
	if err != nil || space.Total == 0 || space.Free >= d.needed+uint64(bytes) {
		return nil
	}
	return fmt.Errorf("the disk has %d MB left, and a backup has to leave %d MB free; %w",
		space.Free/1e6, d.needed/1e6, errNoRoom)
}

// wanted is how many bytes spare backups leave free.
func (d disk) wanted(space diskspace.Space) uint64 {
	return max(2*d.needed, min(space.Total/othersDivisor, othersMax))
}

// CheckDataDisk fails if the data directory's disk has less room than the server needs.
func (f *Folder) CheckDataDisk() error {
	space, err := f.measure(f.Data)
	if err != nil || f.Needs == nil || space.Free >= f.Needs() {
		return err
	}
	return fmt.Errorf("the disk of %s has %d MB left, and a backup needs %d MB there; free space on it",
		f.Data, space.Free/1e6, f.Needs()/1e6)
}

// dataDiskIsShort reports whether spare backups have to leave the data directory's disk. It does not touch the folder,
// which may be on a disk that sleeps.
func (f *Folder) dataDiskIsShort() bool {
	space, err := f.measure(f.Data)
	return err == nil && f.Needs != nil && space.Free < disk{needed: f.Needs()}.wanted(space)
}

// spares returns the newest scheduled backup, and the others, oldest first. Those with a future date are left out, see
// [series].
func (f *Folder) spares(now time.Time) (newest File, spares []File) {
	list, _ := f.List() // a backup reports a folder that can't be read
	list = slices.DeleteFunc(list, func(file File) bool { return seriesOf(file, now) != series{scheduled: true} })
	if len(list) == 0 {
		return File{}, nil
	}
	slices.Reverse(list[1:])
	return list[0], list[1:]
}

func bytesOf(list []File) (sum int64) {
	for _, file := range list {
		sum += file.Bytes
	}
	return sum
}

// fit removes the oldest spare backups until the others fit the disk, and reports whether it removed one.
func (f *Folder) fit(now time.Time, byDefault bool) (removed bool, err error) {
	d := f.disk()
	space, err := d.measure()
	if err != nil || space.Total == 0 {
		return false, nil
	}
	newest, spares := f.spares(now)
	allowed := bytesOf(spares) + int64(space.Free) - int64(d.wanted(space))
	if byDefault && d.hasData {
		allowed = min(allowed, int64(space.Total/defaultShareDivisor)-newest.Bytes)
	}
	for ; bytesOf(spares) > max(allowed, negligible); spares = spares[1:] {
		if err := remove(f.Path, spares[0].Name); err != nil {
			return removed, err
		}
		removed = true
	}
	return removed, nil
}

// removeSpares removes up to count of the oldest spare backups, for a backup that had no room. It removes none, and
// returns false, if a backup like the newest would have no room even without them.
func (f *Folder) removeSpares(now time.Time, count int) bool {
	d := f.disk()
	space, err := d.measure()
	newest, spares := f.spares(now)
	if err != nil || len(spares) == 0 || space.Free+uint64(bytesOf(spares)) < d.needed+uint64(newest.Bytes) {
		return false
	}
	for _, file := range spares[:min(count, len(spares))] {
		if remove(f.Path, file.Name) != nil {
			return false
		}
	}
	return true
}
