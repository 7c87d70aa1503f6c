package spool

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"
	"time"

	"muster/client"
	"muster/internal/files"
	"muster/internal/machine"
	"muster/license"
)

// What tests of the package see beside its exported names.

const (
	FoldersMax = foldersMax
	SharedMax  = sharedMax
)

var (
	Encode = encode
	Decode = decode
)

// SetNow sets the clock that dates what is added.
func (s *Spool) SetNow(now func() time.Time) { s.now = now }

// AddUnder counts under a grant that has ended, as an adder does.
func (s *Spool) AddUnder(g *license.Grant, count uint32) error { return s.count(g, "", count) }

// Path is the folder of this process.
func (s *Spool) Path() string { return s.own().path }

// NewSheet makes the next Add begin a sheet, as each run of releases until 1.2 did.
func (s *Spool) NewSheet() { s.own().open = false }

// Talk holds the stream for a time, as an exchange with the server does.
func (s *Spool) Talk(d time.Duration) {
	defer s.own().talk()()
	time.Sleep(d)
}

// Die ends the process as kill -9 does: nothing is written, the lock is free.
func (s *Spool) Die() {
	s.own().closed = true
	_ = s.own().lock.Close()
	_ = s.own().client.Close()
}

// Later is a file as a later version would write it.
func Later(file []byte) []byte {
	b := bytes.Replace(file[:len(file)-trailerBytes], []byte("spool 1 "), []byte("spool 2 "), 1)
	return fmt.Appendf(b, "crc32c %08x\n", crc32.Checksum(b, castagnoli))
}

// EditState changes what the first folder keeps.
func EditState(t *testing.T, dir string, edit func(*client.State)) {
	t.Helper()
	path := filepath.Join(dir, "1", stateName)
	k := kept{}
	err := read(files.OS{}, path, stateName, &k)
	if err == nil {
		edit(&k.State)
		var b []byte
		if b, err = encode(stateName, &k); err == nil {
			err = os.WriteFile(path, b, 0o600)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

// SetMachine makes this machine another one, until the test ends.
func SetMachine(t *testing.T, facts machine.Facts) {
	readMachine = func() machine.Facts { return facts }
	t.Cleanup(func() { readMachine = machine.Application })
}

// SetArchitecture sets that of hard-bound UUIDs, until the test ends.
func SetArchitecture(t *testing.T, name string) {
	before := architecture
	architecture = name
	t.Cleanup(func() { architecture = before })
}

// NotBefore plays a wall clock that has shown a time.
func (s *Spool) NotBefore(t time.Time) { s.own().client.NotBefore(t) }
