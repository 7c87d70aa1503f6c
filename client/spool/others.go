package spool

import (
	"context"
	"errors"
	"slices"

	"muster/client"
	"muster/protocol"
)

// adoptOthers is adopt for other users, machines and projects. Their refusals and files say nothing about this
// application's license, so it fails only when no server answers.
func (s *Spool) adoptOthers(ctx context.Context) error {
	s.adopting.Lock() // as in adopt: the Spools of adoptFrom share no lock
	defer s.adopting.Unlock()
	o := &s.options
	parts := o.otherParts()
	if dir := o.defaultDir(); dir != "" {
		parts = append(parts, sharedParts(dir)...)
	}
	if err := s.adoptFrom(ctx, parts, o.key()); unanswered(err) {
		return err
	}
	for _, dir := range o.siblings() {
		key, path := o.keyOf(dir)
		if key == nil {
			continue
		}
		parts := slices.Concat(sharedParts(dir), entries(dir, userPrefix), []string{o.counterpart(dir)})
		err := s.adoptFrom(ctx, parts, key)
		if unanswered(err) {
			return err
		}
		if slices.Contains(keyRefusals, client.CodeOf(err)) {
			_ = o.Disk.Remove(path) // the usage waits for a program with a new key of that project
		}
	}
	return nil
}

var keyRefusals = []protocol.Code{protocol.NoSuchProject, protocol.WrongPassword, protocol.ProjectDisabled}

func unanswered(err error) bool { return errors.Is(err, client.ErrNoAnswer) && !refused(err) }

// adoptFrom is adopt for some directories, with their license key.
func (s *Spool) adoptFrom(ctx context.Context, dirs []string, key *parsedKey) error {
	var all []error
	for _, dir := range dirs {
		other := &Spool{options: s.options}
		o := &other.options
		o.Dir, o.User, o.answered, o.unstored, o.current = dir, "", nil, nil, &currentKey{}
		o.ofOthers = true
		o.current.Store(key)
		if dir == s.options.Dir || !o.dir().owes() {
			continue
		}
		other.working.Store(s.own())
		other.hurries.Store(s.hurries.Load())
		err := other.adopt(ctx)
		other.closeSender()
		s.damaged(other.Damaged())
		if unanswered(err) {
			return err
		}
		all = append(all, err)
	}
	return errors.Join(all...)
}

// owes says whether one of the folders does. It takes no lock, and writes nothing.
func (d directory) owes() bool {
	for n := 1; n <= foldersAll; n++ {
		f := folder{path: d.folderPath(n), disk: d.disk}
		if f.look() == nil && f.owes() {
			return true
		}
	}
	return false
}

// owes says whether a folder has usage or a release to send. An unanswered check-in does not count: it would take a
// seat for a program that has ended.
func (f *folder) owes() bool {
	releases := func(ch client.Change) bool { return ch.Kind == protocol.KindRelease }
	return f.unsent() > 0 || slices.ContainsFunc(f.kept.State.Queue, releases)
}
