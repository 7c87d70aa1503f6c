package spool

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"muster/client"
	"muster/internal/files"
	"muster/license"
	"muster/protocol"
)

// currentKey is the license key of a spool. All copies of its options share it, since the portal may give a new one.
type currentKey struct{ atomic.Pointer[parsedKey] }

type parsedKey struct {
	license.LicenseKey        // zero under a device license
	text               string // or that license
	servers            []string
}

func parseKey(text string) *parsedKey {
	key, _ := license.ParseLicenseKey(text)
	return &parsedKey{key, text, servers(key)}
}

func (o *Options) key() *parsedKey { return o.current.Load() }

// takeKey goes on with the license key that the portal has given, if it is another one.
func (s *Spool) takeKey(ctx context.Context, bought purchase) {
	old, key := s.options.key(), parseKey(bought.LicenseKey)
	moves := !s.options.knows(key.servers)
	var err error
	switch {
	case key.text == old.text:
	case !moves:
		err = s.rekey(key)
	case s.own().client.Valid() && !s.grantedAt(ctx, key): // the grant of the former host serves until then
		return
	default:
		err = s.moveTo(ctx, key)
	}
	if err != nil {
		s.report(err)
	}
	if s.options.key().text != key.text {
		return
	}
	s.updatePurchase(func(p *purchase) {
		p.LicenseKey, p.Page, p.Counts = key.text, bought.Page, bought.Counts
		if moves {
			p.Former = slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.Former, old.servers))))
		}
	})
}

// grantedAt checks in at another host, and says whether that has given a grant. It uses a second folder, so the
// application works on meanwhile. The grant waits there for moveTo.
func (s *Spool) grantedAt(ctx context.Context, key *parsedKey) bool {
	other, err := s.openAt(ctx, key)
	if err != nil {
		s.report(err)
		return false
	}
	defer other.Close()
	_, err = other.checkInAtHost(ctx, client.Extras{})
	if refused(err) {
		s.report(fmt.Errorf("the license has moved to another server, which gives no grant yet: %w", err))
	}
	return err == nil
}

// openAt opens the same device once more, with another license key.
func (s *Spool) openAt(ctx context.Context, key *parsedKey) (*Spool, error) {
	o := *s.here()
	o.current, o.hosted = &currentKey{}, nil
	o.current.Store(key)
	other := spoolOf(o)
	return other, other.open(ctx, (*Spool).enter)
}

// rekey goes on with another key of the same host, in the same folder.
func (s *Spool) rekey(key *parsedKey) error {
	s.talking.Lock()
	defer s.talking.Unlock()
	own := s.own()
	if err := own.client.Rekey(key.LicenseKey); err != nil {
		return err
	}
	s.options.current.Store(key)
	s.closeSender()
	own.mu.Lock()
	defer own.mu.Unlock()
	own.kept.Servers = key.servers
	return nil
}

// moveTo takes a folder for another host, and checks in there. Streams and grants mean nothing to that host.
func (s *Spool) moveTo(ctx context.Context, key *parsedKey) error {
	_ = s.FlushAdders() // while there is a grant to count under; the adders report what fails
	if err := s.changeFolder(ctx, key); err != nil {
		return err
	}
	s.forgetShared()
	s.events.forgetItems()
	_, _ = s.checkInAtHost(ctx, client.Extras{}) // at once, so that work goes on; the next check-in tells what fails
	return nil
}

func (s *Spool) changeFolder(ctx context.Context, key *parsedKey) error {
	s.talking.Lock()
	defer s.talking.Unlock()
	gate, err := s.options.dir().gate(ctx)
	if err != nil {
		return err
	}
	defer gate.Close()
	s.adding.Lock()
	defer s.adding.Unlock()
	if s.closed.Load() {
		return ErrClosed
	}
	old, oldKey := s.own(), s.options.current.Swap(key)
	if err := s.enter(s.here()); err != nil {
		s.options.current.Store(oldKey)
		return err
	}
	s.closeSender()
	return old.close()
}

// carryUsage counts under the present grant what ended streams have left for the hosts from which the license has moved.
// A report that has gone out stays where it is, since the former host may have counted it. So does usage under a credit,
// which that host has charged.
func (s *Spool) carryUsage(ctx context.Context) {
	if s.options.hosted == nil {
		return
	}
	former := s.options.hosted.purchase().Former
	for n := 1; n <= foldersAll && len(former) > 0 && s.Grant() != nil; n++ {
		seen := folder{path: s.options.dir().folderPath(n), disk: s.options.Disk}
		if seen.look() != nil || len(seen.sheets) == 0 || !s.leftAt(&seen, former) {
			continue
		}
		if err := s.carryFolder(ctx, n, former); err != nil && !errors.Is(err, files.ErrLocked) {
			s.report(err)
		}
	}
}

// leftAt says whether a folder belongs to this application and to a former host.
func (s *Spool) leftAt(f *folder, former []string) bool {
	state := &f.kept.State
	ofFormer := slices.ContainsFunc(f.kept.Servers, func(key string) bool { return slices.Contains(former, key) })
	return ofFormer && !s.options.knows(f.kept.Servers) && !f.credited() && state.UUID == s.UUID() &&
		equal(state.Use, &s.options.Use)
}

// carryFolder takes each sheet on disk before it counts it again: a crash in between loses it, and counts nothing twice.
func (s *Spool) carryFolder(ctx context.Context, number int, former []string) error {
	gate, err := s.options.dir().gate(ctx)
	if err != nil {
		return err
	}
	f, damage, err := openFolder(s.options.dir().folderPath(number), s.options.dir().asidePath(), s.options.Disk)
	s.damaged(damage)
	_ = gate.Close()
	if err != nil {
		return err
	}
	defer f.close()
	old, g := peek(f.kept.State.Grant), s.Grant()
	for g != nil && g.Credit == 0 && s.leftAt(f, former) && len(f.sheets) > 0 {
		lines := f.sheets[0].Lines
		f.take()
		if err := f.keep(f.kept.State); err != nil {
			return err
		}
		for _, line := range lines {
			line.Module = sameModule(line.Module, old, g)
			if err := s.countAgain(g, line); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Spool) countAgain(g *license.Grant, line protocol.Line) error {
	s.adding.RLock()
	defer s.adding.RUnlock()
	if s.hasNoFolder() {
		return s.leave(g, line)
	}
	return s.own().add(g.Item, line, nil)
}

// sameModule is the number that a module of the old grant has in the new one; 0 is none in particular. old may be nil.
func sameModule(ordinal uint16, old, g *license.Grant) uint16 {
	if old == nil {
		return 0
	}
	for _, m := range old.Modules {
		if m.Ordinal == ordinal {
			same, _ := g.ModuleOrdinal(m.Name)
			return same
		}
	}
	return 0
}
