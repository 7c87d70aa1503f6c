package spool

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/client"
	"muster/license"
)

// tally is the file in which a directory counts the uses of its device licenses, and keeps the latest time that it
// has seen [ALONE-3] [CLI-11]. A process changes it while it holds the gate.
type tally struct {
	dir    directory
	drawn  bool           // the directory has a device file
	client *client.Client // nil: the license does not hold here

	mu     sync.Mutex // threads wait here, and not at the gate
	marked uint64     // the time that was written last, unix milliseconds
	newest int64      // when the directory's newest license was issued, as this process found it

	// used is the highest count of the license that this process has seen. It outlasts a deleted directory.
	used atomic.Uint64
}

// counts is what the file holds.
type counts struct {
	Times    client.Times `json:"times"`
	Licenses []counted    `json:"licenses,omitempty"`
	Leaps    leaps        `json:"leaps"`
	// Lost is when the file was found damaged, in unix seconds. Licenses that were issued until then have no uses left.
	Lost int64 `json:"lost,omitempty"`
}

// counted is what was used of one device license.
type counted struct {
	licenseName
	Until int64  `json:"until"`
	Used  uint64 `json:"used"`
}

type licenseName struct {
	License string `json:"license"`
	Item    string `json:"item"`
	Serial  uint32 `json:"serial"`
	Issued  int64  `json:"issued"`
}

func nameOf(g *license.Grant) licenseName {
	return licenseName{g.LicenseID, g.ItemID, g.Item, g.Issued}
}

const tallyName = "uses"

func (t *tally) path() string { return t.dir.file(tallyName) }

// read reads the file, or else its copy [APP-10]. Missing ones are damage if the device file says that there were some.
func (t *tally) read() (c counts, err error) {
	err = read(t.dir.disk, t.path(), tallyName, &c)
	if (missing(err) || errors.Is(err, ErrDamaged)) && read(t.dir.disk, t.path()+copySuffix, tallyName, &c) == nil {
		return c, nil
	}
	if missing(err) {
		if known, _ := t.device(); !known.Tally {
			return c, nil
		}
		err = fmt.Errorf("%s: %w: it is missing", t.path(), ErrDamaged)
	}
	if errors.Is(err, ErrDamaged) {
		return counts{}, fmt.Errorf("%w; device licenses that were issued until now have no uses left", err)
	}
	return c, err
}

func (t *tally) device() (known device, ok bool) {
	if t.drawn {
		known, _, _ = t.dir.readDevice()
	}
	return known, known.UUID != (license.UUID{})
}

// of is the entry of a license, which is made if it is missing.
func (c *counts) of(g *license.Grant) *counted {
	i := slices.IndexFunc(c.Licenses, func(l counted) bool { return l.licenseName == nameOf(g) })
	if i < 0 {
		i, c.Licenses = len(c.Licenses), append(c.Licenses, counted{nameOf(g), g.ActiveUntil, 0})
	}
	return &c.Licenses[i]
}

func (c *counts) left(g *license.Grant) uint64 {
	if g.Issued <= c.Lost {
		return 0
	}
	return uint64(g.Credit) - min(c.of(g).Used, uint64(g.Credit))
}

// adopt takes up a license, which may set the time back.
func (c *counts) adopt(g *license.Grant) { c.Times.Seen -= min(c.Times.Seen, c.Leaps.adopt(g)) }

// begin makes the file know the license of a client, and the time. An application also starts on a full disk.
func (t *tally) begin(own *client.Client) {
	t.client = own
	_ = t.change(func(c *counts) error {
		c.adopt(own.Grant())
		t.newest = c.Leaps.Issued
		return nil
	})
}

// keepTime raises the time in the file. A process whose time a newer license has taken back does not bring it again.
func (t *tally) keepTime(c *counts) {
	now := t.client.Times()
	leap := c.Leaps.length(c.Times.Seen, now.Seen)
	if now.Seen > c.Times.Seen && (leap == 0 || t.newest == c.Leaps.Issued) {
		c.Times = now
		c.Leaps.Sum += leap
	}
}

// left is how many uses the license has left. While the disk fails, the last known count serves: add reports the disk.
func (t *tally) left() uint64 {
	c, err := t.read()
	if errors.Is(err, ErrDamaged) {
		return 0
	}
	t.client.NotBefore(time.UnixMilli(int64(c.Times.Seen))) // another process may have dropped the counts since
	t.remember(&c)
	return c.left(t.client.Grant())
}

// remember raises the count in the file's content and the one in memory to the higher of both.
func (t *tally) remember(c *counts) {
	g := t.client.Grant()
	entry := c.of(g)
	seen := max(entry.Used, uint64(g.Credit)-c.left(g))
	for known := t.used.Load(); seen > known && !t.used.CompareAndSwap(known, seen); {
		known = t.used.Load()
	}
	entry.Used = t.used.Load()
}

// add counts uses durably, or returns [client.ErrCredit].
func (t *tally) add(count uint32) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	gate, err := t.dir.gate(context.Background())
	if err != nil {
		return err
	}
	defer gate.Close()
	return t.change(func(c *counts) error {
		g := t.client.Grant()
		if uint64(count) > c.left(g) {
			return client.ErrCredit
		}
		c.of(g).Used += uint64(count)
		return nil
	})
}

// mark keeps the time, if the one that is kept lies further back than step. It does not wait for other threads
// and processes, which keep the time too.
func (t *tally) mark(step time.Duration) {
	if t.client == nil || !t.mu.TryLock() {
		return
	}
	defer t.mu.Unlock()
	if t.client.Times().Seen <= t.marked+uint64(step.Milliseconds()) {
		return
	}
	if gate, err := t.dir.disk.Lock(t.dir.gatePath()); err == nil {
		defer gate.Close()
		_ = t.change(nil) // nothing else depends on it
	}
}

// change writes the file with the time and with an edit, which may be nil. The caller holds the gate.
func (t *tally) change(edit func(*counts) error) error {
	c, err := t.read()
	switch {
	case errors.Is(err, ErrDamaged):
		c.Lost = t.client.Now().Unix()
	case err != nil:
		return err
	}
	t.remember(&c)
	if edit != nil {
		if err := edit(&c); err != nil {
			return err
		}
	}
	t.keepTime(&c)
	own, passed := nameOf(t.client.Grant()), c.Times.Seen-min(c.Times.Seen, c.Leaps.Sum)
	c.Licenses = slices.DeleteFunc(c.Licenses, func(l counted) bool {
		return l.licenseName != own && l.Until <= int64(passed/1000)
	})
	if err := t.write(&c); err != nil {
		return err
	}
	t.remember(&c)
	return nil
}

func (t *tally) write(c *counts) error {
	for _, path := range []string{t.path() + copySuffix, t.path()} { // the copy first, or damage could give uses back
		if err := write(t.dir.disk, path, tallyName, c); err != nil {
			return err
		}
	}
	if t.marked == 0 {
		if known, ok := t.device(); ok && !known.Tally {
			known.Tally = true
			_ = t.dir.writeDevice(known) // else the next run does it
		}
	}
	t.marked = t.client.Times().Seen
	return nil
}
