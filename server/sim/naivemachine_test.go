package sim

// isCopy says whether a client asks from another machine than the one that holds its seats; within
// the cap on seats that are free early they move [CLI-13]. Machines of the model have no fact in common.
func (m *naive) isCopy(client int, machine uint64) bool {
	if known := m.machines[client]; known == 0 || machine == 0 || known == machine {
		return false
	}
	var moving []string
	for k, s := range m.seats {
		i := m.items[k.item]
		runs := s.until
		if i.period() > 0 {
			runs = min(s.until, (s.grant+1)*86400)
		}
		if k.client != client || !i.bound || s.strange || s.until <= m.now || runs <= m.now {
			continue
		}
		if m.ask.unproven || !i.protected() || s.licensed > m.now || m.freedEarly(k.item) >= i.freeCap() {
			return true
		}
		moving = append(moving, k.item)
	}
	for _, item := range moving {
		m.freed[item] = append(m.freed[item], m.now/86400)
	}
	return false
}
