package job

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"muster/client"
	"muster/client/spool"
	"muster/internal/files"
)

// pool is the folder with the directories of a product's jobs. There are as many as jobs ever ran or waited at once.
//
//	1/ 2/ …        a device each, see client/spool
//	1.lock         held while a job has the directory
//	1.use          what the job asks for. It stays until the seat was given back
//	reaper.lock    held by the one waiting job that looks for abandoned directories
//
// A directory is abandoned if it has a file .use and its lock is free: its job was killed, and may still have a seat.
type pool string

const (
	lockSuffix = ".lock"
	useSuffix  = ".use"
)

func openPool(key, product string) (pool, error) {
	dir, err := spool.DefaultDir(key, product+" jobs") // no product has a blank
	return pool(dir), err
}

// jobDir is a directory of the pool that this process has locked.
type jobDir struct {
	path string
	lock io.Closer
}

func (p pool) lock(name string) (*jobDir, error) {
	path := filepath.Join(string(p), name)
	lock, err := files.OS{}.Lock(path + lockSuffix)
	return &jobDir{path, lock}, err
}

// take locks a directory for a job. It prefers an abandoned one, whose seat the job then takes over.
func (p pool) take(use client.Use) (d *jobDir, err error) {
	d = p.abandoned()
	for n := 1; d == nil || errors.Is(err, files.ErrLocked); n++ {
		d, err = p.lock(strconv.Itoa(n))
	}
	if err != nil {
		return nil, fmt.Errorf("no directory for the job: %w", err)
	}
	text, err := json.Marshal(use)
	if err == nil {
		err = os.WriteFile(d.path+useSuffix, text, 0o600)
	}
	if err != nil {
		return nil, errors.Join(err, d.lock.Close())
	}
	return d, nil
}

// abandoned locks an abandoned directory; nil if there is none.
func (p pool) abandoned() *jobDir {
	entries, _ := os.ReadDir(string(p))
	for _, entry := range entries {
		name, used := strings.CutSuffix(entry.Name(), useSuffix)
		if !used {
			continue
		}
		d, err := p.lock(name)
		if err != nil {
			continue
		}
		if _, err := os.Stat(d.path + useSuffix); err == nil { // else its job has just ended
			return d
		}
		_ = d.lock.Close()
	}
	return nil
}

// useOf is what the job of a directory asks for.
func useOf(dir string) (use client.Use, err error) {
	text, err := os.ReadFile(dir + useSuffix)
	if err == nil {
		err = json.Unmarshal(text, &use)
	}
	return use, err
}

// leave unlocks the directory. If it may still have a seat, it is abandoned from now on.
func (d *jobDir) leave(seatless bool) (free bool) {
	defer d.lock.Close()
	return seatless && os.Remove(d.path+useSuffix) == nil
}
