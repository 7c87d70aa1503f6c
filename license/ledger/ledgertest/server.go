// Package ledgertest makes usage statements for tests: those of an honest server, and of one
// whose operator cheats.
package ledgertest

import (
	"crypto/ed25519"
	"slices"
	"testing"
	"time"

	"muster/internal/calendar"
	"muster/license"
	"muster/license/ledger"
)

// Server is a server of which nothing is there but its ledger. Tests change it as they like.
type Server struct {
	Identity license.ServerIdentity
	Now      int64 // unix seconds
	Minutes  []ledger.Hash
	Earlier  []ledger.Earlier
	Restores []ledger.Restore
	Clock    ledger.ClockSteps
	Rewinds  []ledger.Rewind
	Item     ledger.Item // its only one, LIC-1/reader

	t   testing.TB
	key ed25519.PrivateKey
}

const day = calendar.DaySeconds

// New makes a server; another seed makes another one.
func New(t testing.TB, seed byte) *Server { return NewAt(t, seed, time.Unix(1_796_000_000, 0)) }

// NewAt is [New] for a server whose clock shows a given time. Tests on the real clock need that: statements age.
func NewAt(t testing.TB, seed byte, now time.Time) *Server {
	key := ed25519.NewKeyFromSeed(slices.Repeat([]byte{seed}, 32))
	s := &Server{t: t, key: key, Now: now.Unix()}
	s.Identity = license.ServerIdentity{Mode: license.BindKey, SigningKey: key.Public().(ed25519.PublicKey), HandshakeKey: [32]byte{seed}}
	s.Item = ledger.Item{
		ItemTotals: ledger.ItemTotals{Item: 1}, Name: "LIC-1/reader", ChargeWay: license.Scan, Quota: 1_000_000,
		Uses: []ledger.Use{{Project: "2001-1", Module: "QR", First: s.Now/day - 20, Days: make([]uint64, 21)}},
	}
	return s
}

// Copy is the server as a copy of its directory has it.
func (s *Server) Copy() *Server {
	c := *s
	c.Minutes, c.Earlier, c.Item.Uses = slices.Clone(s.Minutes), slices.Clone(s.Earlier), slices.Clone(s.Item.Uses)
	c.Item.Uses[0].Days = slices.Clone(s.Item.Uses[0].Days)
	return &c
}

// Work counts seven scans in each of so many minutes.
func (s *Server) Work(minutes int) {
	for range minutes {
		s.Now += 60
		s.Item.Totals.Uses += 7
		s.Item.Uses[0].Total += 7
		s.Item.Uses[0].Days[20] += 7
		s.closeMinute()
	}
}

// Worked counts the same number of scans on each of so many days before today.
func (s *Server) Worked(days int, scans uint64) {
	use := &s.Item.Uses[0]
	use.First, use.Days = s.Now/day-int64(days), slices.Repeat([]uint64{scans}, days+1)
	use.Days[days] = 0
	use.Total += uint64(days) * scans
	s.Item.Totals.Uses = use.Total
	s.Now += 60
	s.closeMinute()
}

func (s *Server) closeMinute() *ledger.Minute {
	m := &ledger.Minute{Time: s.Now, Position: uint64(s.Now), Clock: s.Clock, Rewinds: s.Rewinds, Items: []ledger.Hash{s.Item.ItemTotals.Hash()}}
	hash, _ := m.Hash(nil)
	s.Minutes = append(s.Minutes, hash)
	return m
}

// Statement makes a statement.
func (s *Server) Statement() *ledger.Statement {
	s.t.Helper()
	s.Now++
	m := s.closeMinute()
	tree := &ledger.Tree{Size: int64(len(s.Minutes)), Minute: func(n int64) ledger.Hash { return s.Minutes[n] }}
	tree.Block = tree.BlockHash
	st := &ledger.Statement{
		Server: s.Identity, Made: m.Time, Position: m.Position, Chain: m.Chain, Clock: m.Clock, Rewinds: m.Rewinds,
		Minutes: tree.Size, Earlier: slices.Clone(s.Earlier), Restores: s.Restores, Items: []ledger.Item{s.Copy().Item},
	}
	var err error
	if st.Root, err = tree.Root(); err == nil {
		st.Proof, err = tree.ProveMinute(tree.Size - 1)
	}
	for i := range st.Earlier {
		if err == nil {
			st.Earlier[i].Proof, err = tree.ProveSince(st.Earlier[i].Minutes)
		}
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.Earlier = append(s.Earlier, ledger.Earlier{Made: st.Made, Minutes: st.Minutes})
	return st
}

// Sign signs a statement with the server's key.
func (s *Server) Sign(st *ledger.Statement) []byte {
	return st.Sign(func(message []byte) []byte { return ed25519.Sign(s.key, message) })
}

// Sent is a new statement as the vendor reads it.
func (s *Server) Sent() *ledger.Statement {
	s.t.Helper()
	st, err := ledger.Parse(s.Sign(s.Statement()))
	if err != nil {
		s.t.Fatal(err)
	}
	return st
}
