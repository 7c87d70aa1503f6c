package spool

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"muster/client"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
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

// borrower is a use that has called Borrow. Other uses only get the borrowed grant with their check-in.
type borrower struct {
	File  string `json:"file"` // of its loan
	Item  uint32 `json:"item"`
	Until int64  `json:"until"`
}

const (
	loanKind = "borrowed"
	// lastSeconds is the end of a borrowed grant, in which it is renewed.
	lastSeconds = int64(timing.LoanRenewal / time.Second)
)

// Borrow checks in for a seat that the device keeps without contact until a time [BORROW-1]. The next run and other
// processes of the directory work under it too. Only [Spool.Release] returns it earlier. A refusal leaves the grant
// that the spool has.
func (s *Spool) Borrow(ctx context.Context, until time.Time) (*license.Grant, error) {
	checkIn := func(extras client.Extras) (*license.Grant, error) { return s.checkInAnew(ctx, extras) }
	if err := s.own().client.BorrowBy(until, checkIn); err != nil {
		return nil, err
	}
	g := s.Grant()
	if g == nil { // another process has returned it already
		return nil, client.ErrNoGrant
	}
	b := borrower{filepath.Base(s.loanPath()), g.Item, g.ActiveUntil}
	defer s.restore() // which copies the files of the loan
	return g, s.here().editEndings(func(all *endings) { all.Borrowers = appendBounded(all.Borrowers, b) })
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
	o := &s.options
	name := digest([]any{s.UUID(), o.key().OrganizationID, o.key().ProjectID, anyRelease(o.Use)})
	return filepath.Join(o.Dir, loanKind+"-"+name)
}

// shareLoan tells other processes what a call has changed of a borrowed seat. before is the grant before it.
// A renewal at the end of a loan leaves them their grant, which they are about to renew too.
func (s *Spool) shareLoan(c *client.Client, before *license.Grant) error {
	switch g := c.Grant(); {
	case isBorrowed(g):
		state := c.State()
		return s.writeLoan(loan{Proof: state.Proof, Grant: state.Grant, Issued: g.Issued, Until: g.ActiveUntil})
	case isBorrowed(before) && g != nil && g.Item == before.Item && g.ActiveUntil >= before.ActiveUntil:
		return nil // the seat outlasts the loan, which stays valid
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
	l.Servers = s.options.key().servers
	gate, err := s.options.dir().gate(context.Background())
	if err != nil {
		return fmt.Errorf("the borrowed seat: %w: %w", client.ErrNotKept, err)
	}
	defer gate.Close()
	return s.options.dir().replace(s.loanPath(), loanKind, &l)
}

// loans are the paths of the files with a valid borrowed grant of an item, of any use.
func (o *Options) loans(all *endings, item uint32, now int64) (paths []string) {
	names, _ := o.Disk.List(o.Dir)
	for _, name := range names {
		path, l := filepath.Join(o.Dir, name), loan{}
		if !strings.HasPrefix(name, loanKind) || filepath.Ext(name) != "" || read(o.Disk, path, loanKind, &l) != nil {
			continue
		}
		g := peek(l.Grant)
		ours := g != nil && g.Client == o.UUID && g.Item == item && o.knows(l.Servers)
		if ours && now < l.Until && all.of(o, nil, l.Grant) == nil {
			paths = append(paths, path)
		}
	}
	return paths
}

// leaveLoan is leaveSeat for a borrowed seat. A borrower ends the grants of all uses, and another use only its own.
// Earlier versions read only the files of loans, so those end too.
func (s *Spool) leaveLoan(all *endings, item uint32, now int64) (terms protocol.Terms, err error) {
	o, own := s.here(), s.loanPath()
	e, paths := ending{Item: item, Use: digest(anyRelease(o.Use)), At: now}, []string{own}
	borrowed := func(b borrower) bool { return b.File == filepath.Base(own) && b.Item == item && now < b.Until }
	if slices.ContainsFunc(all.Borrowers, borrowed) {
		e.Use, paths = "", o.loans(all, item, now)
		all.Borrowers = slices.DeleteFunc(all.Borrowers, func(b borrower) bool { return b.Item == item })
		if o.drawn { // else other directories may have the same client UUID
			terms = protocol.TermWholeSeat
		}
	}
	for _, path := range paths {
		if err := o.dir().replace(path, loanKind, &loan{Servers: o.key().servers, Issued: now}); err != nil {
			return 0, err
		}
	}
	all.add(o, e)
	return terms, o.dir().replace(o.endingsPath(), endingsKind, all)
}

// followLoan takes over a grant that another process has borrowed, and drops one that it has returned. The caller has
// the stream's turn.
func (s *Spool) followLoan(own *stream) {
	if g := own.client.Grant(); g != nil && g.BorrowFor == 0 && !isBorrowed(g) {
		return
	}
	data, err := s.options.Disk.Read(s.loanPath())
	if err != nil || bytes.Equal(data, own.loan) || s.waiting.Load() > 0 {
		return
	}
	own.loan = data
	l, g, state := loan{}, own.client.Grant(), own.client.State()
	o := s.here()
	switch {
	case decode(loanKind, data, &l) != nil || !o.knows(l.Servers):
	case g != nil && g.Issued > l.Issued || bytes.Equal(l.Grant, state.Grant):
	case peek(l.Grant) != nil && replaces(g, peek(l.Grant), s.Now()):
	case len(l.Grant) == 0 && isBorrowed(g):
		s.loseGrant(own, ending{})
	case s.Now().Unix() < l.Until && o.endings().of(o, &o.Use, l.Grant) == nil:
		state.Use, state.Proof, state.Grant = &s.options.Use, l.Proof, l.Grant
		_ = own.client.ShareGrant(state) // one that does not verify changes nothing
		if own.client.Grant() != g {
			s.noteCheckIn(g, nil)
		}
	}
}
