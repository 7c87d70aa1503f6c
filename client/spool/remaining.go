package spool

import "muster/client"

// Remaining is how many scans or pages are left of the quota [VAL-1]: the server's newest figure, less the usage on
// disk that it has not taken yet. Under a device license, these are its uses. It is false for seats, and in a
// new period until the next contact. It reads the directory, and does not contact the server.
func (s *Spool) Remaining() (uses uint64, known bool) {
	g := s.Grant()
	if s.alone != nil || g == nil || !g.ChargeWay.Metered() {
		return s.Left()
	}
	o, newest, waits := s.here(), client.Remaining{}, uint64(0)
	for n := 1; n <= foldersAll; n++ {
		f := &folder{path: o.dir().folderPath(n), disk: o.Disk}
		if f.look() != nil || !f.serves(o.key()) || f.kept.State.UUID != o.UUID {
			continue
		}
		waits += f.waiting(func(item uint32) bool { return item == g.Item })
		if told := f.kept.State.Remaining; told.Item == g.Item && told.At >= newest.At {
			newest = told
		}
	}
	if newest.Outdated(g, s.Now()) {
		return 0, false
	}
	return max(newest.Uses, waits) - waits, newest.Item != 0
}
