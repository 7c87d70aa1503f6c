package quota

// Level is how full a quota is, in seats, uses or units of an overuse budget.
type Level struct {
	Used     uint64
	SetAside uint64 // uses that only the devices which hold them can have [SCAN-4]
	Quota    uint64
	Limit    uint64 // the quota with its tolerance
}

// Left is the free part of the quota, without the tolerance.
func (l Level) Left() uint64 { return Above(l.Quota, l.Used+l.SetAside) }

// Sum adds up levels. Use above one quota takes no room from another, so it counts only when no quota has room.
func Sum(levels []Level) (sum Level) {
	var left, setAside, used uint64 // the last two only within each quota
	for _, l := range levels {
		sum.Used += l.Used
		sum.SetAside += l.SetAside
		sum.Quota += l.Quota
		sum.Limit += max(l.Limit, l.Used)
		left += l.Left()
		used += min(l.Used, l.Quota)
		setAside += min(l.SetAside, Above(l.Quota, l.Used))
	}
	if left > 0 {
		sum.Used, sum.SetAside = used, setAside
	}
	return sum
}
