package engine

import (
	"encoding/json"

	"muster/engine/catalog"
)

// Seats that are held without contact: borrowed by an application [BORROW-1], or taken by a device license [ALONE-2]. Such
// a seat is an ordinary one that ends late. Its loan records the reason. Loans are objects, since few seats have one.

// loan is why a seat is held without contact. The zero value is none.
type loan struct {
	uuid     [16]byte
	item     uint32
	borrowed uint32 // until this unix second
	licensed uint32 // by a device license, until this unix second; the seat can't be freed earlier [ALONE-4]
	machine  uint64 // mark of the machine that has the device license
}

func (l *loan) until() uint32 { return max(l.borrowed, l.licensed) }

func loanKey(at place) catalog.ObjectKey {
	return catalog.ObjectKey{Kind: catalog.ObjectLoan, ID: uint32(at) + 1}
}

// loanBytes is the size of a loan in its object.
const loanBytes = 16 + 4 + 4 + 4 + 8

func readLoan(data []byte) loan {
	if len(data) < loanBytes {
		return loan{}
	}
	r := reader{b: data}
	return loan{[16]byte(r.take(16)), r.u32(), r.u32(), r.u32(), r.u64()}
}

// loans is the part of the core that reads and indexes loans. It writes no effects; loan_lending.go does.
type loans struct {
	*state
	objects *catalog.Objects

	// Derived from the objects of loans and device licenses.
	ofItem      map[uint32]map[place]bool
	licenseEnds map[uint32]int64 // unix seconds, by serial number

	visitedSlot uint32  // the slot in which passLoans last filled due
	due         []place // the loans that passLoans has yet to visit in that slot
}

func (s *loans) object(key catalog.ObjectKey) []byte {
	o, _ := s.objects.Get(key)
	return o.Data
}

// stored is the last loan of a seat, also after its end.
func (s *loans) stored(at place) loan {
	l := readLoan(s.object(loanKey(at)))
	if l.item == 0 || s.seatAt(at).item != l.item || s.seatAt(at).flags&seatEnded != 0 {
		return loan{}
	}
	return l
}

// at returns the current loan of a seat. A borrowing or device license that has ended is left out.
func (s *loans) at(at place) loan {
	l := s.stored(at)
	if l.until() <= s.second || !s.seatAt(at).held(s.second) {
		return loan{}
	}
	if l.borrowed <= s.second {
		l.borrowed = 0
	}
	if l.licensed <= s.second {
		l.licensed, l.machine = 0, 0
	}
	return l
}

// everAny reports whether the server ever had a loan. If not, callers skip the search for one.
func (s *loans) everAny() bool { return s.objects.NextID(catalog.ObjectLoan) > 1 }

// places lists the seats that have a stored loan, current or ended.
func (s *loans) places() []place {
	ids := s.objects.IDs(catalog.ObjectLoan)
	places := make([]place, len(ids))
	for i, id := range ids {
		places[i] = place(id - 1)
	}
	return places
}

func (s *loans) indexAll() {
	s.ofItem, s.licenseEnds, s.visitedSlot = map[uint32]map[place]bool{}, map[uint32]int64{}, 0
	for _, kind := range []catalog.ObjectKind{catalog.ObjectLoan, catalog.ObjectDeviceLicense} {
		for _, id := range s.objects.IDs(kind) {
			s.reindex(catalog.ObjectKey{Kind: kind, ID: id}, nil)
		}
	}
}

// reindex updates the indexes after an object of any kind was written. before is its previous content.
func (s *loans) reindex(key catalog.ObjectKey, before []byte) {
	switch key.Kind {
	case catalog.ObjectDeviceLicense:
		delete(s.licenseEnds, key.ID)
		var l DeviceLicense
		if json.Unmarshal(s.object(key), &l) == nil {
			s.licenseEnds[key.ID] = l.Until
		}
	case catalog.ObjectLoan:
		at, item := place(key.ID-1), readLoan(s.object(key)).item
		delete(s.ofItem[readLoan(before).item], at)
		if item == 0 {
			return
		}
		if s.ofItem[item] == nil {
			s.ofItem[item] = map[place]bool{}
		}
		s.ofItem[item][at] = true
	}
}
