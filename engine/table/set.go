package table

import (
	"fmt"
	"math/bits"
)

// Set is all tables of a state, by their ids: what a checkpoint copies.
//
// A checkpoint is fuzzy: between batches the decider copies a few dirty pages at
// a time, and traffic goes on. Every page carries the index of the last entry
// applied to it, so replay from the index at which the pass began brings each
// page to the present, whenever it was copied.
type Set struct {
	tables []*Table
	pass   pass
}

type pass struct {
	running bool
	index   uint64
	table   int
	page    int
	ends    []int
}

// NewSet makes empty tables that await loading and replay. alloc returns zeroed
// memory, outside the Go heap if possible.
func NewSet(alloc func(bytes int) []byte, tables ...*Table) *Set {
	for id, t := range tables {
		t.id, t.alloc, t.loaded = uint8(id), alloc, []uint64{}
	}
	return &Set{tables: tables}
}

// SetRows says how many rows of a table the checkpoint knows.
func (s *Set) SetRows(id uint8, rows uint32) {
	t := s.tables[id]
	t.rows = rows
	t.reserve(t.Pages())
}

// Load takes over a checked page. A page that is no part of the checkpoint was copied by a pass that did not finish: the next
// pass copies it again, also if the replay finds nothing to change in it.
func (s *Set) Load(id PageID, p *Page, inCheckpoint bool) error {
	if int(id.Table) >= len(s.tables) {
		return fmt.Errorf("page of table %d: this muster knows %d tables", id.Table, len(s.tables))
	}
	t := s.tables[id.Table]
	t.load(id.Number, p)
	if !inCheckpoint {
		t.dirty[id.Number/64] |= 1 << (id.Number % 64)
	}
	return nil
}

// EndReplay says that every entry from now on is a new one.
func (s *Set) EndReplay() {
	for _, t := range s.tables {
		t.loaded = nil
	}
}

// Table returns a table by its id.
func (s *Set) Table(id uint8) *Table { return s.tables[id] }

// Pages is how many pages there are, of all tables.
func (s *Set) Pages() (n int) {
	for _, t := range s.tables {
		n += t.Pages()
	}
	return n
}

// Dirty is how many pages the next pass would copy.
func (s *Set) Dirty() (n int) {
	for _, t := range s.tables {
		for _, word := range t.dirty {
			n += bits.OnesCount64(word)
		}
	}
	return n
}

// MarkAll makes the next pass copy every page.
func (s *Set) MarkAll() {
	for _, t := range s.tables {
		for p := range t.Pages() {
			t.dirty[p/64] |= 1 << (p % 64)
		}
	}
}

// Begin starts a pass, behind the journal entry index, and returns how many rows
// each table has. Call it between batches, when all that was decided is durable.
func (s *Set) Begin(index uint64) (rows []uint32) {
	s.pass = pass{running: true, index: index}
	for _, t := range s.tables {
		rows = append(rows, t.rows)
		s.pass.ends = append(s.pass.ends, t.Pages())
	}
	return rows
}

// Done says that no pass is under way.
func (s *Set) Done() bool { return !s.pass.running }

// PassIndex is the journal index at which the last pass began.
func (s *Set) PassIndex() uint64 { return s.pass.index }

// Progress is how many pages the pass has behind it, of how many.
func (s *Set) Progress() (passed, of int) {
	p := &s.pass
	for id, end := range p.ends {
		of += end
		switch {
		case id < p.table:
			passed += end
		case id == p.table:
			passed += min(p.page, end)
		}
	}
	return passed, of
}

// Step copies at most len(pages) dirty pages and returns how many it copied; done
// says that the pass is complete. Call it between batches.
func (s *Set) Step(pages []Page, ids []PageID) (n int, done bool) {
	p := &s.pass
	for ; p.table < len(s.tables); p.table, p.page = p.table+1, 0 {
		t := s.tables[p.table]
		for p.page < p.ends[p.table] {
			word := t.dirty[p.page/64] >> (p.page % 64)
			if word == 0 {
				p.page = (p.page/64 + 1) * 64
				continue
			}
			p.page += bits.TrailingZeros64(word)
			if p.page >= p.ends[p.table] {
				break
			}
			if n == len(pages) {
				return n, false
			}
			t.dirty[p.page/64] &^= 1 << (p.page % 64)
			pages[n] = *t.Page(uint32(p.page))
			ids[n] = PageID{t.id, uint32(p.page)}
			n++
			p.page++
		}
	}
	p.running = false
	return n, true
}
