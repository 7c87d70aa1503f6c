package spool

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"muster/client"
	"muster/license"
	"muster/protocol"
)

// Each folder has a grant of its own, but a release or a revocation ends the grants of the whole device [SOLD-4],
// [SOLD-6]. So the process that learns of one writes it into a file beside the folders, and all processes check
// their grants against that file. Earlier versions ignore it.

const (
	endingsKind = "ended"
	endingsMax  = 128 // of each list in the file; the oldest entries go first
)

// endings is the content of that file.
type endings struct {
	Serial uint64   `json:"serial"` // of the newest ending
	List   []ending `json:"list"`
	// Borrowers are the uses that have called Borrow.
	Borrowers []borrower `json:"borrowers,omitempty"`
	// Refused are the projects that a server has refused.
	Refused []string `json:"refused,omitempty"`
}

// ending ends earlier grants of an item.
type ending struct {
	Serial  uint64   `json:"serial"`
	Servers []string `json:"servers"`
	Item    uint32   `json:"item"`
	Use     string   `json:"use,omitempty"` // see digest; "": all uses
	Revoked bool     `json:"revoked,omitempty"`
	Freed   bool     `json:"freed,omitempty"` // by the operator or the buyer [SEAT-2]
	// Revision, if set, is the first revision whose grants go on. Otherwise the time decides.
	Revision uint32 `json:"revision,omitempty"`
	// At is the last unix second whose grants end. Later has the digests of grants that came after the ending
	// although their time does not show it.
	At    int64    `json:"at,omitempty"`
	Later []string `json:"later,omitempty"`
}

// digest is a short name for a use or a grant.
func digest(v any) string {
	text, _ := json.Marshal(v)
	sum := sha256.Sum256(text)
	return fmt.Sprintf("%x", sum[:8])
}

// anyRelease is a use without the day of its release.
func anyRelease(use client.Use) client.Use {
	use.Released = ""
	return use
}

func appendBounded[T any](list []T, v T) []T { return append(list[max(0, len(list)+1-endingsMax):], v) }

// peek reads a signed grant without verifying it; nil if it is none.
func peek(signed []byte) *license.Grant {
	g, err := license.DeviceLicense{Grant: signed}.Peek()
	if err != nil {
		return nil
	}
	return g
}

// knows says whether the license key names one of these servers.
func (o *Options) knows(servers []string) bool {
	return slices.ContainsFunc(servers, func(key string) bool { return slices.Contains(o.key().servers, key) })
}

func (o *Options) endingsPath() string {
	return filepath.Join(o.Dir, fmt.Sprintf("%s-%x", endingsKind, o.UUID[:]))
}

// endings reads the file. One that is missing or damaged ends no grant.
func (o *Options) endings() *endings {
	all := &endings{}
	_ = read(o.Disk, o.endingsPath(), endingsKind, all)
	for i := range all.List {
		e := &all.List[i]
		if e.Revision == protocol.EveryRevision { // 1.0.0 stores a freed seat so, which would end all later grants too
			e.Use, e.Revoked, e.Revision, e.Freed = "", false, 0, true
		}
		o.unstored.exempt(e)
	}
	return all
}

// editEndings changes the file under the gate.
func (o *Options) editEndings(edit func(*endings)) error {
	gate, err := o.dir().gate(context.Background())
	if err != nil {
		return fmt.Errorf("%w: %w", client.ErrNotKept, err)
	}
	defer gate.Close()
	all := o.endings()
	edit(all)
	return o.dir().replace(o.endingsPath(), endingsKind, all)
}

// add puts an ending in the place of an earlier one of its kind.
func (all *endings) add(o *Options, e ending) {
	i := slices.IndexFunc(all.List, func(old ending) bool {
		return old.Item == e.Item && old.Use == e.Use && old.Revoked == e.Revoked && o.knows(old.Servers)
	})
	if i >= 0 {
		e.At = max(e.At, all.List[i].At)
		all.List = slices.Delete(all.List, i, i+1)
	}
	all.Serial++
	e.Serial, e.Servers = all.Serial, o.key().servers
	all.List = appendBounded(all.List, e)
}

// of returns the ending that ends a grant for a use, or nil.
func (all *endings) of(o *Options, use *client.Use, signed []byte) *ending {
	for i := range all.List {
		if all.List[i].ends(o, use, signed) {
			return &all.List[i]
		}
	}
	return nil
}

// revisionOf is the newest revision that has ended any use's grant on an item, or 0.
func (all *endings) revisionOf(o *Options, item uint32) (revision uint32) {
	for _, e := range all.List {
		if e.Item == item && o.knows(e.Servers) {
			revision = max(revision, e.Revision)
		}
	}
	return revision
}

func (e *ending) ends(o *Options, use *client.Use, signed []byte) bool {
	g := peek(signed)
	switch {
	case g == nil || g.Item != e.Item || !o.knows(e.Servers) || slices.Contains(e.Later, digest(signed)):
		return false
	case e.Revision != 0:
		return g.Revision < e.Revision && e.Use == digest(use)
	case e.Use != "" && (use == nil || e.Use != digest(anyRelease(*use))):
		return false
	}
	return g.Issued <= e.At
}

// news are the answers of one call that concern other processes.
type news struct {
	endings  []ending
	answered bool
	granted  bool // after the last of them
}

// decided collects them. The client calls it while the stream has its turn.
func (n *news) decided(ch client.Change, a *protocol.Answer) {
	end := func(e ending) { n.endings, n.granted = append(n.endings, e), false }
	n.answered = true
	switch {
	case a.Kind == protocol.KindGranted:
		n.granted = true
	case a.Reason.Cause == protocol.CauseRevoked:
		end(ending{Item: ch.Item, Revoked: true})
	case a.Kind == protocol.KindAccepted && ch.Kind == protocol.KindRelease:
		end(ending{Item: ch.Item})
	}
	for _, e := range a.Ended {
		if e.Revision == protocol.EveryRevision {
			end(ending{Item: e.Item, Freed: true})
			continue
		}
		end(ending{Item: e.Item, Use: digest(ch.Use), Revoked: true, Revision: e.Revision})
	}
}

// talk takes the turn of the stream. Its result writes the news of the call into the file, and ends the turn.
func (s *stream) talk() (done func()) {
	s.turn.Lock()
	o := s.options
	o.UUID = s.client.State().UUID
	before := o.endings().Serial
	return func() {
		defer s.turn.Unlock()
		state := s.client.State()
		if len(s.news.endings) > 0 || s.news.granted && o.endings().of(&o, state.Use, state.Grant) != nil {
			_ = o.editEndings(func(all *endings) { s.publish(&o, all, before) }) // else each process asks by itself
		}
		if s.news.answered {
			o.patience.Answered()
		}
		*s.news = news{}
	}
}

// publish adds the news of a call. before is the serial at its beginning: a release by another process since then may
// have reached the server after this stream's check-in, so it ends the new grant too.
func (s *stream) publish(o *Options, all *endings, before uint64) {
	state, now, others := s.client.State(), s.client.Now().Unix(), all.Serial
	for _, e := range s.news.endings {
		if e.Revoked || e.Freed || len(o.loans(all, e.Item, now)) == 0 { // a loan outlasts the release of one use
			e.At = now + 1 // the device's clock is a little behind the server's
			all.add(o, e)
		}
	}
	for i := range all.List {
		e := &all.List[i]
		if s.news.granted && (e.Serial <= before || e.Serial > others) && e.ends(o, state.Use, state.Grant) {
			e.Later = appendBounded(e.Later, digest(state.Grant))
		}
	}
}
