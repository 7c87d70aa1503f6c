package engine

import (
	"time"

	"muster/engine/catalog"
)

// SetBack takes the time back to an earlier one, in unix nanoseconds, as part of
// the batch: nothing else ever does. Everything derived is rebuilt, which
// takes as long as at a start. The counts stay as they are.
//
// All steps back together are bounded: else an expired license could be served again
// and again. They stand in the state for good, and grants say that there were some.
func (c *Core) SetBack(to int64) error {
	if to >= c.time {
		return nil
	}
	c.MustLead()
	ahead := c.now
	step := (c.time - to + 1e9 - 1) / 1e9
	if before := c.ClockSteps(); step > int64((SetBackMax-before.Back)/time.Second) {
		return catalog.Refuse(catalog.ErrConflict, "", "the clock would go back by %v; %d steps of %v together were accepted before, and %v are the most in all: set the machine's clock right, or restore a backup from before it was wrong",
			time.Duration(step)*time.Second, before.Count, before.Back, SetBackMax)
	}
	back := clockStepEffect{uint32(step)}
	c.body = back.append(c.body)
	back.apply(c)
	e := clockEffect{time: to}
	for _, item := range c.Current().Items {
		if item != nil {
			e.items = append(e.items, clockLimit{item.Ordinal, uint32(to/1e9 + item.Span)})
		}
	}
	c.body = e.append(c.body)
	e.apply(c)
	c.notBefore(ahead)
	return nil
}

// SetBackMax is how much the time can be taken back in all the life of the data: a
// clock that was a year ahead once can be put right.
const SetBackMax = 400 * 24 * time.Hour

// ClockSteps are the earlier clocks that the operator has accepted.
type ClockSteps struct {
	Count uint32
	Back  time.Duration // in all
}

// ClockSteps counts how often the clock was set back, and sums up the differences.
func (s *state) ClockSteps() ClockSteps {
	m := (*metaRow)(s.metaTable.At(0))
	return ClockSteps{m.steps, time.Duration(m.back) * time.Second}
}
