package sim

import "muster/protocol"

// naiveCredits names what is set aside of an item for a stream, by its number.
type naiveCredits struct {
	stream uint32
	item   string
}

// naiveCredit is how much a stream may have used without having reported it [SCAN-4].
type naiveCredit struct {
	item, project string
	uses          uint64
	until         int64
	over          bool // the grant has ended
}

// creditOf is what is set aside of an item, and what was not reported, in one project or in all.
func (m *naive) creditOf(item, project string) (setAside, notReported uint64) {
	add := func(c *naiveCredit) {
		switch {
		case c.item != item || project != "" && c.project != project:
		case !c.over:
			setAside += c.uses
		case m.inPeriod(m.items[item], (c.until-1)/86400):
			notReported += c.uses
		}
	}
	for _, c := range m.credits {
		add(c)
	}
	for _, c := range m.lost {
		add(c)
	}
	return setAside, notReported
}

func (m *naive) charged(item, project string) uint64 {
	setAside, notReported := m.creditOf(item, project)
	return setAside + notReported
}

// endCredits charges credits whose grants have ended; without the term it gives them back.
func (m *naive) endCredits() {
	for k, c := range m.credits {
		if c.over || c.until > m.now {
			continue
		}
		if c.over = true; c.uses == 0 || m.items[c.item].credit == 0 {
			delete(m.credits, k)
		}
	}
}

// more sets aside what the item and the project have left, up to the term.
func (m *naive) more(c *naiveCredit) {
	i, p := m.items[c.item], m.projects[c.project]
	left := int64(i.limit()) - int64(m.used(i, "")+m.reserved(i, p.id))
	if most, capped := p.most[i.name]; capped {
		left = min(left, int64(most)-int64(m.used(i, p.id)))
	}
	c.uses += uint64(max(0, min(left, int64(i.credit)-int64(c.uses))))
}

// grantCredit is a check-in that was granted, of an application that had one stream before
// and has another now, or the same.
func (m *naive) grantCredit(item, project string, before, stream uint32, until int64) {
	if before != stream { // who had it before is forgotten
		for k, c := range m.credits {
			if k.stream == stream {
				c.over, c.until = true, min(c.until, m.now+1)
				m.lost = append(m.lost, c)
				delete(m.credits, k)
			}
		}
	}
	k := naiveCredits{stream, item}
	if m.items[item].credit == 0 {
		delete(m.credits, k)
		return
	}
	if m.credits[k] == nil {
		m.credits[k] = &naiveCredit{item: item}
	}
	c := m.credits[k]
	c.uses = m.carried(c)
	c.project, c.until, c.over = project, until, false
	m.more(c)
}

// carried is what a new grant goes on with: the rest of an earlier period has expired.
func (m *naive) carried(c *naiveCredit) uint64 {
	if c == nil || c.over && !m.inPeriod(m.items[c.item], (c.until-1)/86400) {
		return 0
	}
	return c.uses
}

// settleCredit is a report that was counted, also of an item that has no such term any more.
func (m *naive) settleCredit(client int, stream uint32, item string, lines []protocol.Line) {
	c, reported := m.credits[naiveCredits{stream, item}], uint64(0)
	for _, l := range lines {
		reported += uint64(l.Count)
	}
	if c == nil {
		return
	}
	i := m.items[item]
	c.uses -= min(c.uses, reported)
	if !c.over && c.until > m.now && m.state(i) == protocol.OK && !m.projects[c.project].disabled && !m.blocked[client] {
		m.more(c)
	}
}
