package spool

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"muster/client"
	"muster/internal/files"
	"muster/license"
)

// A borrowed seat belongs to the device, and each process has a grant of its own. So the process that borrows or
// returns a seat also writes a file beside the folders, and the other processes follow that file.

// loan is what that file holds.
type loan struct {
	Servers []string `json:"servers"`
	Proof   []byte   `json:"proof,omitempty"`
	Grant   []byte   `json:"grant,omitempty"`
	// Issued is when the grant was issued, in unix seconds. Without a grant, it is when the seat was returned or lost.
	Issued int64 `json:"issued"`
	Until  int64 `json:"until,omitempty"`
}

const (
	loanKind = "borrowed"
	// lastSeconds is the end of a borrowed grant, in which it is renewed.
	lastSeconds = 5 * 60
)

// Borrow checks in for a seat that the device keeps without contact until a time [BORROW-1]. The next run and other
// processes of the directory work under it too. Only [Spool.Release] returns it earlier. A refusal leaves the grant
// that the spool has.
func (s *Spool) Borrow(ctx context.Context, until time.Time) (*license.Grant, error) {
	checkIn := func(extras client.Extras) (*license.Grant, error) { return s.checkInAnew(ctx, extras) }
	if err := s.own().client.BorrowBy(until, checkIn); err != nil {
		return nil, err
	}
	return s.Grant(), nil
}

// Borrowed says whether the device works under a borrowed grant now.
func (s *Spool) Borrowed() bool { return s.own().client.Borrowed() }

// expected says whether an error is no problem, because a device with a borrowed seat is away from its server.
func (s *Spool) expected(err error) bool {
	return s.Borrowed() && !refused(err) && !errors.Is(err, client.ErrNotKept) && !errors.Is(err, license.ErrGrant)
}

func isBorrowed(g *license.Grant) bool { return g != nil && g.Flags&license.GrantBorrowed != 0 }

// loanPath depends on the device, the project and the use: applications may share a directory.
func (s *Spool) loanPath() string {
	use := s.options.Use
	use.Released = ""
	name, _ := json.Marshal([]any{s.UUID(), s.options.key.OrganizationID, s.options.key.ProjectID, use})
	sum := sha256.Sum256(name)
	return filepath.Join(s.options.Dir, fmt.Sprintf("%s-%x", loanKind, sum[:8]))
}

// shareLoan tells other processes what a call has changed of a borrowed seat. before is the grant before it.
// A renewal at the end of a loan leaves them their grant, which they are about to renew too.
func (s *Spool) shareLoan(c *client.Client, before *license.Grant) error {
	switch g := c.Grant(); {
	case isBorrowed(g):
		state := c.State()
		return s.writeLoan(loan{Proof: state.Proof, Grant: state.Grant, Issued: g.Issued, Until: g.ActiveUntil})
	case isBorrowed(before) && (g == nil || before.ActiveUntil > g.Issued+lastSeconds):
		return s.endLoan(before)
	}
	return nil
}

// endLoan tells other processes that a borrowed grant is no longer valid.
func (s *Spool) endLoan(g *license.Grant) error {
	return s.writeLoan(loan{Issued: max(g.Issued, s.Now().Unix())})
}

func (s *Spool) writeLoan(l loan) error {
	l.Servers = s.options.servers
	data, err := encode(loanKind, &l)
	if err != nil {
		return err
	}
	gate, err := s.options.gate(context.Background())
	if err == nil {
		defer gate.Close()
		err = files.Replace(s.options.Disk, s.loanPath(), data)
	}
	if err != nil {
		return fmt.Errorf("spool: the borrowed seat: %w: %w", client.ErrNotKept, err)
	}
	return nil
}

// giveBack releases the seat of a stream. Other processes lose a borrowed grant before the server frees the seat,
// and get it back if the release fails. The caller has the stream's turn.
func (s *Spool) giveBack(ctx context.Context, in *stream) error {
	g := in.client.Grant()
	if g == nil || !isBorrowed(g) && !s.loanLasts(g) {
		return in.client.Release(ctx)
	}
	if _, err := in.client.Ping(ctx); err != nil {
		return err
	}
	if err := s.endLoan(g); err != nil {
		return err
	}
	err := in.client.Release(ctx)
	if in.client.Grant() != nil {
		err = errors.Join(err, s.shareLoan(in.client, g))
	}
	return err
}

// loanLasts says whether the file has a grant that a process without one would take over.
func (s *Spool) loanLasts(g *license.Grant) bool {
	l := loan{}
	return g.BorrowFor > 0 && read(s.options.Disk, s.loanPath(), loanKind, &l) == nil && s.Now().Unix() < l.Until
}

// followLoan takes over a grant that another process has borrowed, and drops one that it has returned. It never
// waits for the network: while this process talks to the server, a later call follows.
func (s *Spool) followLoan() {
	own := s.own()
	if g := own.client.Grant(); s.alone != nil || g != nil && g.BorrowFor == 0 || !own.turn.TryLock() {
		return
	}
	defer own.turn.Unlock()
	data, err := s.options.Disk.Read(s.loanPath())
	if err != nil || bytes.Equal(data, own.loan) || s.waiting.Load() > 0 {
		return
	}
	own.loan = data
	l, g, state := loan{}, own.client.Grant(), own.client.State()
	ofServer := func(key string) bool { return slices.Contains(s.options.servers, key) }
	switch {
	case decode(loanKind, data, &l) != nil || !slices.ContainsFunc(l.Servers, ofServer):
	case g != nil && g.Issued > l.Issued || bytes.Equal(l.Grant, state.Grant):
	case len(l.Grant) == 0 && isBorrowed(g):
		state.Grant = nil
		_ = own.client.ShareGrant(state) // it holds in memory, also if the disk refuses
		s.wake()                         // an application that runs needs another grant
	case s.Now().Unix() < l.Until:
		state.Use, state.Proof, state.Grant = &s.options.Use, l.Proof, l.Grant
		_ = own.client.ShareGrant(state) // one that does not verify changes nothing
	}
}
