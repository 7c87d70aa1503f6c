package width

import (
	"crypto/ed25519"
	"fmt"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/license"
)

// bareCore is a core without a journal. It has one license.
type bareCore struct {
	*engine.Core
	first   *catalog.Project
	now     time.Time
	effects []byte
	pages   int // bytes that the tables have reserved
}

func newBareCore(now time.Time, o offer) (*bareCore, error) {
	v, err := newVendor(now)
	if err != nil {
		return nil, err
	}
	b := &bareCore{now: now, effects: make([]byte, 0, 1<<16)}
	var config engine.Config
	config.Server = license.ServerIdentity{Mode: license.BindKey, SigningKey: make([]byte, ed25519.PublicKeySize)}
	config.Trusted, v.server = &v.ring, config.Server.UUID()
	config.Alloc = func(n int) []byte {
		b.pages += n
		return make([]byte, n)
	}
	b.Core = engine.New(config)
	if err := b.Start(0); err != nil {
		return nil, err
	}
	b.first, err = v.sell(b.Core, b.do, 0, o)
	return b, err
}

func (b *bareCore) do(f func(*engine.Core) error) error {
	b.Begin(b.now.UnixNano(), b.effects)
	err := f(b.Core)
	b.Close()
	b.Publish()
	return err
}

// addSites makes projects that share the license, with a device each.
func (b *bareCore) addSites(n int) (devices []device, err error) {
	for i := 0; i < n && err == nil; i++ {
		err = b.do(func(c *engine.Core) error {
			p, err := c.Edit.CreateProject(b.first.Organization, "", fmt.Sprint("Site ", len(c.Edit.Current().Projects)))
			if err != nil {
				return err
			}
			devices = append(devices, newDevices(p, 1)...)
			_, err = c.EditProject(p.ID, catalog.ProjectEdit{Items: []uint32{b.first.Items[0].Ordinal}})
			return err
		})
	}
	return devices, err
}

// sharedItem measures batches of one report. The projects report in turn.
func (r *Run) sharedItem(projects int) error {
	b, err := newBareCore(time.Now(), scans)
	if err != nil {
		return err
	}
	devices, err := b.addSites(projects)
	if err != nil {
		return err
	}
	lines := linesAt(b.now, 1)
	if err := work(b.do, devices, lines); err != nil {
		return err
	}
	requests := make([]engine.Decision, 1)
	decide := func(c *engine.Core) error {
		c.Decide(requests)
		return nil
	}
	for range r.Rounds {
		began := time.Now()
		for i := range devices {
			requests[0] = devices[i].next(lines)
			_ = b.do(decide) // it has no error
			if err := devices[i].take(&requests[0]); err != nil {
				return err
			}
		}
		r.add(batch, "a batch of one report", 1e3*millis(time.Since(began))/float64(projects))
	}
	return nil
}
