package engine

import "container/heap"

// creditIndex finds credits: by their stream, and those whose grants end next. It is built
// from the rows and never stored.
type creditIndex struct {
	first  map[uint32]uint32 // row + 1 of a stream's first credit
	next   []uint32          // by row: row + 1 of the stream's next one
	unused []uint32          // rows without an owner
	ends   creditEnds
	effect creditEffect // being written: it needs no memory of its own
}

// creditEnds are a heap of when grants end, with the rows of their credits, each once.
type creditEnds struct {
	heap []creditEnd
	at   map[uint32]int // by row
}

type creditEnd struct{ until, row uint32 }

func (h *creditEnds) Len() int           { return len(h.heap) }
func (h *creditEnds) Less(i, j int) bool { return h.heap[i].until < h.heap[j].until }
func (h *creditEnds) Swap(i, j int) {
	h.heap[i], h.heap[j] = h.heap[j], h.heap[i]
	h.at[h.heap[i].row], h.at[h.heap[j].row] = i, j
}

// Push implements heap.Interface.
func (h *creditEnds) Push(x any) {
	end := x.(creditEnd)
	h.at[end.row] = len(h.heap)
	h.heap = append(h.heap, end)
}

// Pop implements heap.Interface.
func (h *creditEnds) Pop() any {
	last := len(h.heap) - 1
	end := h.heap[last]
	h.heap = h.heap[:last]
	delete(h.at, end.row)
	return end
}

// set notes when the grant of a credit ends.
func (h *creditEnds) set(end creditEnd) {
	if i, ok := h.at[end.row]; ok {
		h.heap[i] = end
		heap.Fix(h, i)
		return
	}
	heap.Push(h, end)
}

// indexCredits rebuilds the index.
func (c *Core) indexCredits() {
	c.creditIndex = creditIndex{first: map[uint32]uint32{}, ends: creditEnds{at: map[uint32]int{}}}
	for n := range c.creditTable.Rows() {
		c.creditIndex.change(n, &creditRow{}, c.credit(n))
		if c.credit(n).item == 0 {
			c.creditIndex.unused = append(c.creditIndex.unused, n)
		}
	}
}

// free is a row for a new credit, of a table of so many rows.
func (x *creditIndex) free(rows uint32) uint32 {
	if n := len(x.unused); n > 0 {
		return x.unused[n-1]
	}
	return rows
}

// change follows a row that gets a new content. A row goes to another stream only after it was free.
func (x *creditIndex) change(row uint32, before, to *creditRow) {
	for uint32(len(x.next)) <= row {
		x.next = append(x.next, 0)
	}
	switch {
	case before.item == 0 && to.item != 0:
		x.next[row], x.first[to.stream] = x.first[to.stream], row+1
		if n := len(x.unused); n > 0 {
			x.take(row)
		}
	case before.item != 0 && to.item == 0:
		x.remove(row, before.stream)
		x.unused = append(x.unused, row)
	}
	if to.item != 0 && to.over == 0 && (to.until != before.until || before.over != 0) {
		x.ends.set(creditEnd{to.until, row})
	}
}

// take takes a row out of the unused ones: mostly the last.
func (x *creditIndex) take(row uint32) {
	for i := len(x.unused) - 1; i >= 0; i-- {
		if x.unused[i] == row {
			x.unused[i] = x.unused[len(x.unused)-1]
			x.unused = x.unused[:len(x.unused)-1]
			return
		}
	}
}

// remove takes a row out of its stream's list.
func (x *creditIndex) remove(row, stream uint32) {
	if x.first[stream] == row+1 {
		if x.first[stream] = x.next[row]; x.next[row] == 0 {
			delete(x.first, stream)
		}
		return
	}
	for at := x.first[stream]; at != 0; at = x.next[at-1] {
		if x.next[at-1] == row+1 {
			x.next[at-1] = x.next[row]
			return
		}
	}
}

// ended takes the next credit whose grant was to end by now.
func (x *creditIndex) ended(now uint32) (row, until uint32, ok bool) {
	if x.ends.Len() == 0 || x.ends.heap[0].until > now {
		return 0, 0, false
	}
	end := heap.Pop(&x.ends).(creditEnd)
	return end.row, end.until, true
}
