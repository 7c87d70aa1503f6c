package engine

// counterIndex maps counter keys to their rows. Reports read many days of each key, and each entry of a large map
// misses the processor's caches. So neighbouring rows of days share an entry.
type counterIndex struct {
	days   map[counterKey]rowGroup
	others map[counterKey]uint32
}

// rowGroup has the rows of consecutive buckets: row + 1, or 0 for none.
type rowGroup [groupBuckets]uint32

const groupBuckets = 8

func newCounterIndex(dayRows, otherRows uint32) counterIndex {
	return counterIndex{make(map[counterKey]rowGroup, dayRows/groupBuckets), make(map[counterKey]uint32, otherRows)}
}

func (k *counterKey) ofDays() bool {
	g, series := k.grain()
	return series && g == Day
}

// groupOf is the key of a row's group, and the row's place in it.
func groupOf(k counterKey) (group counterKey, at uint32) {
	at = k.bucket % groupBuckets
	k.bucket -= at
	return k, at
}

func (x *counterIndex) get(k counterKey) (row uint32, ok bool) {
	if !k.ofDays() {
		row, ok = x.others[k]
		return row, ok
	}
	group, at := groupOf(k)
	row = x.days[group][at] - 1
	return row, row != noRow
}

// set gives a key its row; noRow removes the key.
func (x *counterIndex) set(k counterKey, row uint32) {
	switch {
	case k.ofDays():
		group, at := groupOf(k)
		rows := x.days[group]
		rows[at] = row + 1
		x.days[group] = rows
		if rows == (rowGroup{}) {
			delete(x.days, group)
		}
	case row == noRow:
		delete(x.others, k)
	default:
		x.others[k] = row
	}
}
