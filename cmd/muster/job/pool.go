package job

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"muster/client"
	"muster/client/spool"
	"muster/internal/files"
	"muster/internal/machine"
	"muster/protocol"
)

// pool is the folder of a product's jobs. Each user has as many entries as their jobs ever ran or waited at once.
//
//	1/ 2/ …        the device of a job with a seat of its own, see client/spool
//	1-5f0c…/       the same for one --user, by a digest of the name: a device never passes to another user
//	1.lock         held while a job has the entry
//	1.use          the job's [record]. It stays until the seat was given back
//	1.checked      the directory has no device seat or credit, see former.go
//	1/nested-…     held by a job that runs inside of that job
//	shared-1.…     lock and record of a job on the device of its machine or its parent
//	borrowed.…     lock and record of the one job on the machine's borrowed seat
//	reaper.lock    held by the one waiting job that looks for abandoned directories
//
// A directory is abandoned if it has a record and its lock is free: its job was killed, and may still have a seat.
type pool string

const (
	lockSuffix   = ".lock"
	useSuffix    = ".use"
	nestedPrefix = "nested-"
)

func openPool(key, product string) (pool, error) {
	dir, err := spool.DefaultDir(key, product+" jobs") // no product has a blank
	return pool(dir), err
}

// record describes a job to the commands inside of it, and to the job that finds it abandoned.
type record struct {
	client.Use
	Dir     string `json:"dir,omitempty"` // of its device, relative to the pool; "" is that of the entry
	User    string `json:"user,omitempty"`
	Person  bool   `json:"person,omitempty"`  // see [device]
	Process string `json:"process,omitempty"` // the name under which it asks
	PID     int    `json:"pid,omitempty"`     // of its "muster run"
}

// entry is a place in the pool that this process has locked.
type entry struct {
	path string
	lock io.Closer
}

func (p pool) path(name string) string { return filepath.Join(string(p), name) }

func (p pool) lock(name string) (*entry, error) {
	lock, err := lockFile(p.path(name) + lockSuffix)
	if err != nil {
		return nil, err
	}
	if hasNestedJob(p.path(name)) {
		return nil, errors.Join(files.ErrLocked, lock.Close())
	}
	return &entry{p.path(name), lock}, nil
}

// lockNumbered locks the first free entry with a number between a prefix and a suffix.
func (p pool) lockNumbered(prefix, suffix string) (*entry, error) {
	for n := 1; ; n++ {
		e, err := p.lock(prefix + strconv.Itoa(n) + suffix)
		if err == nil {
			return e, nil
		}
		if !errors.Is(err, files.ErrLocked) {
			return nil, fmt.Errorf("no directory for the job: %w", err)
		}
	}
}

// userSuffix ends the names of a user's directories.
func userSuffix(user string) string {
	if user == "" {
		return ""
	}
	digest := sha256.Sum256([]byte(protocol.UserName(user)))
	return "-" + hex.EncodeToString(digest[:8])
}

// takeOwn locks an entry with a directory of a user. It prefers an abandoned one, whose seat the job then takes over.
func (p pool) takeOwn(user string) (*entry, error) {
	suffix := userSuffix(user)
	if e := p.abandoned(suffix); e != nil {
		return e, nil
	}
	e, err := p.lockNumbered("", suffix)
	if err == nil && suffix == "" && !exists(e.path) {
		markChecked(e.path)
	}
	return e, err
}

// anyUser is a pattern for the results of userSuffix.
const anyUser = `(-[0-9a-f]+)?`

// numbered lists the entries with a directory of their own that have a file with a suffix. user is a pattern.
func (p pool) numbered(user, suffix string) (names []string) {
	all, _ := files.OS{}.List(string(p))
	entry := regexp.MustCompile(`^\d+` + user + `$`)
	for _, file := range all {
		if name, has := strings.CutSuffix(file, suffix); has && entry.MatchString(name) {
			names = append(names, name)
		}
	}
	return names
}

// abandoned locks an abandoned directory of the users that match a pattern; nil if there is none.
func (p pool) abandoned(user string) *entry {
	for _, name := range p.numbered(user, useSuffix) {
		e, err := p.lock(name)
		if err != nil {
			continue
		}
		if exists(e.path + useSuffix) { // else its job has just ended
			return e
		}
		_ = e.lock.Close()
	}
	return nil
}

// lockNested keeps other jobs out of a directory, in case that this job outlives its parent.
func (e *entry) lockNested(dir string) (io.Closer, error) {
	return lockFile(filepath.Join(dir, nestedPrefix+filepath.Base(e.path)))
}

func hasNestedJob(dir string) bool {
	names, _ := files.OS{}.List(dir)
	for _, name := range names {
		if strings.HasPrefix(name, nestedPrefix) && isLocked(filepath.Join(dir, name)) {
			return true
		}
	}
	return false
}

// write records that this process runs a job on a device.
func (e *entry) write(d device) error {
	dir, err := filepath.Rel(filepath.Dir(e.path), d.dir)
	if err != nil {
		return err
	}
	text, err := json.Marshal(record{d.use, dir, d.user, d.person, machine.ProcessName(), os.Getpid()})
	if err != nil {
		return err
	}
	return writeFile(e.path+useSuffix, text)
}

// readJob reads the record of an entry.
func readJob(path string) (d device, pid int, err error) {
	text, err := readFile(path + useSuffix)
	if err != nil {
		return d, 0, err
	}
	r := record{Dir: filepath.Base(path)}
	err = json.Unmarshal(text, &r)
	d = device{kind: parentDevice, dir: filepath.Join(filepath.Dir(path), r.Dir)}
	d.use, d.user, d.person, d.process = r.Use, r.User, r.Person, r.Process
	return d, r.PID, err
}

// leave unlocks the entry. If it may still have a seat, it is abandoned from now on.
func (e *entry) leave(seatless bool) (free bool) {
	defer e.lock.Close()
	return seatless && files.InHome(e.path).Remove(e.path+useSuffix) == nil
}

func lockFile(path string) (io.Closer, error) { return files.InHome(path).Lock(path) }

func readFile(path string) ([]byte, error) { return files.InHome(path).Read(path) }

func writeFile(path string, data []byte) error {
	f, err := files.InHome(path).Create(path)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}

func isLocked(path string) bool {
	lock, err := lockFile(path)
	if err == nil {
		_ = lock.Close()
	}
	return errors.Is(err, files.ErrLocked)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func isEmpty(dir string) bool {
	names, _ := files.OS{}.List(dir)
	return len(names) == 0
}
