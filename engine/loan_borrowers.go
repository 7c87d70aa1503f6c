package engine

import (
	"hash/fnv"
	"slices"

	"muster/protocol"
)

// Every program of a device gets the borrowed grant, and the loan ends when the last one has given it back [SOLD-6].
// A program is known by its use: the processes of one use lose a returned grant together. A stored loan without a
// list ends when any program gives it back.

// borrower is a stream that got a borrowed grant, with the mark of its use. The list follows the loan in its object.
type borrower struct {
	stream uint32
	use    uint64
}

// borrowersMax bounds the list. Beyond it, the loan lasts until its end, or until the whole seat is given back.
const borrowersMax = 64

// unknownBorrowers stands for all those beyond the bound.
var unknownBorrowers = borrower{}

func useMark(project uint32, in *protocol.CheckIn) uint64 {
	b := append(le.AppendUint32(le.AppendUint32(le.AppendUint32(nil, project), in.Version), in.Instances), in.ChargeWay)
	for _, text := range append([][]byte{in.Product, in.Edition, in.Deployment, in.Stated()}, in.Modules...) {
		b = append(le.AppendUint32(b, uint32(len(text))), text...)
	}
	h := fnv.New64a()
	h.Write(b)
	return h.Sum64()
}

// borrowerMark is the mark of a use. A token pool lends each module by itself, so there the mark ends with the module's
// ordinal.
func borrowerMark(project uint32, in *protocol.CheckIn, module uint16) uint64 {
	if module == 0 {
		return useMark(project, in)
	}
	return useMark(project, in)<<16 | uint64(module)
}

// module is that of a borrower in a token pool.
func (b borrower) module() uint16 { return uint16(b.use) }

// borrowersOf are those of a module of a seat, or with 0 all.
func (s *loans) borrowersOf(at place, module uint16) []borrower {
	return slices.DeleteFunc(s.borrowers(at), func(b borrower) bool { return module != 0 && b.module() != module })
}

// borrowers are those of a seat, the newest first.
func (s *loans) borrowers(at place) (list []borrower) {
	if s.at(at).borrowed == 0 {
		return nil
	}
	for r := (reader{b: s.object(loanKey(at))[loanBytes:]}); len(r.b) > 0 && !r.short; {
		list = append(list, borrower{r.u32(), r.u64()})
	}
	return list
}

// useOf is the mark of the use for which a stream got the grant last.
func useOf(list []borrower, stream uint32) (use uint64, known bool) {
	if i := slices.IndexFunc(list, func(b borrower) bool { return b.stream == stream }); i >= 0 {
		return list[i].use, true
	}
	return 0, false
}

// noteBorrower remembers that a stream gets the borrowed grant of an item.
func (c *Core) noteBorrower(d *Decision, item, stream uint32, module uint16) {
	seats := c.clientSeats(&d.Request.UUID)
	at, _ := seats.held(item)
	list, next := c.loans.borrowersOf(at, module), borrower{stream, borrowerMark(d.Project, d.Request.CheckIn, module)}
	if use, _ := useOf(list, stream); use == next.use || len(list) == 0 && d.Request.CheckIn.BorrowUntil == 0 {
		return
	}
	oneUse := d.Request.CheckIn.Terms&protocol.TermReasons == 0 // such a client ends all grants of a stream together
	list = slices.DeleteFunc(c.loans.borrowers(at), func(b borrower) bool {
		return b.stream == stream && (oneUse || b == next || seats.marksUse(b.use, d.Request.CheckIn, module))
	})
	list = slices.Insert(list, 0, next)
	if len(list) > borrowersMax {
		list = append(list[:borrowersMax-1], unknownBorrowers)
	}
	c.putLoan(at, c.loans.at(at), list)
}

// marksUse says whether a mark is that of a check-in's use, in any project of the client. A stream that gets the key of
// another project replaces its grant [SEAT-6].
func (s *clientSeats) marksUse(mark uint64, in *protocol.CheckIn, module uint16) bool {
	_, st := s.find(func(st *seat) bool { return borrowerMark(uint32(st.project), in, module) == mark })
	return st != nil
}

// needsUse says whether a release comes from a stream whose use the loan does not know. It may have taken the borrowed
// grant from its directory, or have an ordinary one from before the loan.
func (s *loans) needsUse(d *Decision, at place) bool {
	r, list := &d.Request, s.borrowersOf(at, d.module)
	_, known := useOf(list, r.Stream)
	return len(list) > 0 && !known && r.Terms&protocol.TermWholeSeat == 0
}

// leaveLoan takes the use of a release off the list, and says whether others keep the loan.
func (c *Core) leaveLoan(d *Decision, at place) (kept bool) {
	list := c.loans.borrowersOf(at, d.module)
	use, known := useOf(list, d.Request.Stream)
	leaves := func(b borrower) bool { return known && b.use == use }
	if len(slices.DeleteFunc(list, leaves)) == 0 || d.Request.Terms&protocol.TermWholeSeat != 0 {
		return false
	}
	c.putLoan(at, c.loans.at(at), slices.DeleteFunc(c.loans.borrowers(at), leaves))
	return true
}

// isBorrower says whether the use of a check-in has the borrowed grant of an item.
func (c *Core) isBorrower(d *Decision, item uint32) bool {
	seats := c.clientSeats(&d.Request.UUID)
	at, _ := seats.held(item)
	return slices.ContainsFunc(c.loans.borrowers(at), func(b borrower) bool {
		return seats.marksUse(b.use, d.Request.CheckIn, 0)
	})
}
