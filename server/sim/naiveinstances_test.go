package sim

import "muster/license"

// naiveGrants are the ends of a seat's grants, by their numbers of instances [INST-4].
type naiveGrants map[uint64]int64

// largest is the largest number whose grant lasts beyond a second; 0: there is none.
func (g naiveGrants) largest(now int64) (most uint64) {
	for n, until := range g {
		if until > now {
			most = max(most, n)
		}
	}
	return most
}

func (m *naive) countsLargest(i *naiveItem) bool {
	return i.way == license.ConcurrentInstance && m.strict(i)
}

// weighs is how many instances a client has after a grant for n.
func (m *naive) weighs(i *naiveItem, client int, n uint64) uint64 {
	if s := m.seatOf(client, i.name); s != nil && m.countsLargest(i) {
		return max(n, s.n)
	}
	return n
}

// noteInstances enters a grant that lasts until a second. It comes before the seat changes.
func (m *naive) noteInstances(i *naiveItem, s *naiveSeat, n uint64, until int64) {
	if !m.countsLargest(i) {
		s.grants = nil
		return
	}
	if s.grants.largest(m.now) == 0 {
		s.grants = naiveGrants{s.n: s.until}
	}
	s.grants[n] = max(s.grants[n], until)
}

// dropEndedInstances lets each seat weigh as much as its largest grant.
func (m *naive) dropEndedInstances() {
	for _, s := range m.seats {
		if n := s.grants.largest(m.now); n > 0 && s.until > m.now {
			s.n = n
		}
	}
}
