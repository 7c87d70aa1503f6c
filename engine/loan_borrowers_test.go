package engine

import (
	"testing"

	"muster/protocol"
)

// A loan from before the SDK's upgrade still ends with its release, and a process is no website.
func TestProcessNameIsNoPartOfTheUse(t *testing.T) { // [PRJ-5] [SOLD-6]
	plain, stated := &protocol.CheckIn{}, &protocol.CheckIn{Validation: []byte("example.com")}
	filled := &protocol.CheckIn{Validation: stated.Validation, Terms: protocol.TermProcess}
	if useMark(1, filled) != useMark(1, plain) || useMark(1, stated) == useMark(1, plain) {
		t.Error("only a value that the application states should make another use")
	}
	if domain := filled.Domain(); len(domain) > 0 {
		t.Errorf("the process has the domain %q", domain)
	}
}

// program is another application of a device, with a version of its own.
func (d *unit) program(version uint32, in *protocol.CheckIn) *unit {
	other := d.in(d.p)
	in.Version = version
	other.granted(in)
	return other
}

func TestLoanEndsWithItsLastProgram(t *testing.T) { // [SOLD-6]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"ChargeWay", "server", "Borrow", "14d"}))
	first := d.program(1, b.borrowing(want("DBR"), aDay))
	second := d.program(2, wantWith(protocol.TermReasons))
	first.release()
	equal(t, "the held seats after the first release", b.held(1), 1)
	second.release()
	equal(t, "the held seats after the second release", b.held(1), 0)
}

func TestLoanOfTooManyProgramsLastsUntilItsEnd(t *testing.T) { // [SOLD-6]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"ChargeWay", "server", "Borrow", "14d"}))
	for version := range uint32(2 * borrowersMax) {
		in := b.borrowing(want("DBR"), aDay)
		in.Version = 1 + version
		d.granted(in)
	}
	seats := b.core.clientSeats(&d.uuid)
	at, _ := seats.held(1)
	equal(t, "the stored programs", len(b.core.loans.borrowers(at)), borrowersMax)
	d.release()
	equal(t, "the held seats", b.held(1), 1)
}
