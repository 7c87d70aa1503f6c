package engine

import (
	"cmp"
	"container/list"
	"slices"
)

// recentRows is the derived index of a bounded table that reuses its least recently used row.
type recentRows[K comparable] struct {
	byKey map[K]*list.Element
	order *list.List // of rows, the most recent last
}

// indexRecent indexes the entries of a table, which take stride rows each.
func indexRecent[K comparable](rows, stride uint32, entry func(row uint32) (key K, usedAt uint32)) recentRows[K] {
	var all []uint32
	for row := uint32(0); row < rows; row += stride {
		all = append(all, row)
	}
	slices.SortStableFunc(all, func(a, b uint32) int {
		_, first := entry(a)
		_, second := entry(b)
		return cmp.Compare(first, second)
	})
	x := recentRows[K]{map[K]*list.Element{}, list.New()}
	for _, row := range all {
		key, _ := entry(row)
		x.byKey[key] = x.order.PushBack(row)
	}
	return x
}

func (x *recentRows[K]) find(key K) (row uint32, ok bool) {
	if e := x.byKey[key]; e != nil {
		return e.Value.(uint32), true
	}
	return 0, false
}

// spare is the row to reuse once the table has limit entries.
func (x *recentRows[K]) spare(limit uint32) (row uint32, full bool) {
	if x.order.Len() < int(limit) {
		return 0, false
	}
	return x.order.Front().Value.(uint32), true
}

// touch notes the use of a row, whose key was former. A new row had the zero key.
func (x *recentRows[K]) touch(row uint32, former, key K) {
	e := x.byKey[former]
	if e == nil {
		e = x.order.PushBack(row)
	}
	x.order.MoveToBack(e)
	if former != key {
		delete(x.byKey, former)
		x.byKey[key] = e
	}
}
