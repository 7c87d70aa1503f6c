package engine

import "muster/engine/catalog"

// The most seats that were held at a time, by hour and day [STAT-1]. Each hour begins with the seats that are held from
// the one before. Those are written a few shares at a time, so that devices do not wait for all of them.

// hourPeak follows the seats of a share or an item through an hour.
type hourPeak struct {
	hour    uint32
	opening uint64 // held when the hour began, until that is written
	written uint64
}

// enter is called before the held seats change or are written.
func (p *hourPeak) enter(hour uint32, held uint64) {
	if p.hour != hour {
		*p = hourPeak{hour: hour, opening: held}
	}
}

// raisePeaks notes how many seats are held of an item whose use is its held seats.
func (c *Core) raisePeaks(item *catalog.Item, project uint32) {
	if item == nil || !item.TakesSeats() {
		return
	}
	sh, counts := c.shares.share(item.Ordinal, project), !c.countsBySlot(item)
	note := func(p *hourPeak, project uint32, held uint64) {
		p.enter(c.shares.hour, held)
		if n := max(p.opening, held); counts && n > p.written {
			p.written = n
			c.raise(project, item.Ordinal, p.hour, n)
		}
		p.opening = 0
	}
	c.raiseDemand(item)
	note(&sh.of.peak, 0, sh.of.held)
	note(&sh.peak, project, sh.held)
}

// passSeats lets the time pass for seats and their holds, and begins the peaks of a new hour.
func (c *Core) passSeats() {
	h, hour := &c.shares, Hour.At(c.now)
	if hour != h.hour {
		c.openPeaks(len(h.unopened)) // none, unless the clock has jumped
	}
	h.pass()
	c.passHolds()
	if hour != h.hour {
		h.hour, h.unopened = hour, h.all
	}
	c.openPeaks(choresPerBatch)
}

// resumePeaks takes over the hour of the last entry. If its peaks take several batches, some may be missing.
func (h *shares) resumePeaks() {
	h.hour, h.unopened = Hour.At(int64(h.passed)), nil
	if len(h.all) > choresPerBatch {
		h.unopened = h.all
	}
}

// openPeaks writes the opening peaks of at most n shares.
func (c *Core) openPeaks(n int) {
	for h := &c.shares; n > 0 && len(h.unopened) > 0 && !c.Full(); n-- {
		sh := h.unopened[0]
		h.unopened = h.unopened[1:]
		c.raisePeaks(c.catalog.ItemAt(sh.of.ordinal), sh.project)
	}
}

// raise raises the most of an hour, and of its day, to n.
func (c *Core) raise(project, item, hour uint32, n uint64) {
	e := peakEffect{project: project, item: item, hour: hour, n: n}
	e.find(c)
	if !c.below(e.inHour, n) && !c.below(e.inDay, n) {
		return
	}
	c.body = e.append(c.body)
	e.apply(c)
}

func (s *state) below(x cell, n uint64) bool {
	return x.row != noRow && s.counter(x.row).values[x.at] < n
}
