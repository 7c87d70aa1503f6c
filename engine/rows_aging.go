package engine

import (
	"cmp"
	"slices"
)

// aging orders rows by the time that they are about, so that the oldest can be reused. The zero value is empty.
type aging struct {
	buckets []agedBucket // oldest first, none is empty
	touched uint32       // from this bucket on, no row has left or was dropped
}

// agedBucket has the rows of one time. A row that goes to another owner stays in the list until it comes first: a
// follower would have to search for it.
type agedBucket struct {
	number uint32
	live   uint32
	rows   []uint32
}

func (a *aging) search(bucket uint32) (int, bool) {
	return slices.BinarySearchFunc(a.buckets, bucket, func(b agedBucket, n uint32) int { return cmp.Compare(b.number, n) })
}

func (a *aging) add(bucket, row uint32) {
	i, ok := a.search(bucket)
	if !ok {
		a.buckets = slices.Insert(a.buckets, i, agedBucket{number: bucket})
	}
	a.buckets[i].live++
	a.buckets[i].rows = append(a.buckets[i].rows, row)
}

// remove notes that a row has left a bucket.
func (a *aging) remove(bucket uint32) {
	i, ok := a.search(bucket)
	if !ok {
		return
	}
	a.touched = max(a.touched, bucket+1)
	a.buckets[i].live--
	if a.buckets[i].live == 0 {
		a.buckets = slices.Delete(a.buckets, i, i+1)
	}
}

// oldest finds a row in a bucket before end. Rows that do not fit are dropped from the list.
func (a *aging) oldest(end uint32, fits func(row, bucket uint32) bool) (row uint32, ok bool) {
	for len(a.buckets) > 0 && a.buckets[0].number < end {
		a.touched = max(a.touched, a.buckets[0].number+1)
		for b := &a.buckets[0]; len(b.rows) > 0; b.rows = b.rows[1:] {
			if fits(b.rows[0], b.number) {
				return b.rows[0], true
			}
		}
		a.buckets = a.buckets[1:]
	}
	return 0, false
}

// between returns the buckets from first to last, and whether they list exactly the rows of that time.
func (a *aging) between(first, last uint32) (buckets []agedBucket, exact bool) {
	from, _ := a.search(first)
	to, _ := a.search(last + 1)
	return slices.Clone(a.buckets[from:to]), first >= a.touched
}

// newest is the highest bucket, 0 if there is none.
func (a *aging) newest() uint32 {
	if len(a.buckets) == 0 {
		return 0
	}
	return a.buckets[len(a.buckets)-1].number
}

// before counts the rows in the buckets before end.
func (a *aging) before(end uint32) (rows uint32) {
	i, _ := a.search(end)
	for _, b := range a.buckets[:i] {
		rows += b.live
	}
	return rows
}
