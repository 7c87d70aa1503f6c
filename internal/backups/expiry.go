package backups

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// Two kinds of backups are pushed out by no newer one: those of upgrades, and those on a node that no longer leads its
// cluster. They hold keys and deleted data, so they expire at the age at which the schedule drops a backup [OPS-7].

// OfUpgrades names the backups that upgrades have left in a data directory.
func OfUpgrades(data string) []string {
	names, _ := fs.Glob(os.DirFS(data), "format-*.backup") // the pattern is valid
	return names
}

// RemoveOfUpgrades removes these backups at once, for the erasure of a buyer [SALE-7].
func RemoveOfUpgrades(data string) (err error) {
	for _, name := range OfUpgrades(data) {
		err = errors.Join(err, remove(data, name))
	}
	return err
}

// expiredBefore is the time before which such a backup has expired. With a schedule, the last good backup stays.
// Without one, the backups of upgrades stay as long as daily backups would.
func (k *Keeper) expiredBefore(s *State) time.Time {
	_, earlier := k.Server.Clocks()
	before := earlier.Add(-time.Duration(s.Keep) * max(s.Interval(), day))
	if last := k.lastGood(&s.Status); s.Every != Off && last.Before(before) {
		return last
	}
	return before
}

func (k *Keeper) removeExpired(s *State) (err error) {
	f, before := k.Folder, k.expiredBefore(s)
	for _, name := range OfUpgrades(f.Data) {
		if info, gone := os.Stat(filepath.Join(f.Data, name)); gone == nil && info.ModTime().Before(before) {
			err = errors.Join(err, remove(f.Data, name))
		}
	}
	if k.Server.Leads() || s.Every == Off || !f.Default { // the leader may use the same named folder
		return err
	}
	list, _ := f.List() // a backup reports a folder that can't be read
	for _, file := range list {
		if file.Scheduled && file.Time.Before(before) {
			err = errors.Join(err, remove(f.Path, file.Name))
		}
	}
	return err
}
