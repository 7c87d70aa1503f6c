package engine

import (
	"slices"
	"time"

	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/words"
)

// SetBack takes the time back to an earlier one, in unix nanoseconds, as part of
// the batch: nothing else ever does. Everything derived is rebuilt, which
// takes as long as at a start. The counts stay as they are.
//
// All steps back together are bounded: else an expired license could be served again
// and again. They stay in the state for good, and grants say that there were some.
func (c *Core) SetBack(to int64) error {
	if to >= c.time {
		return nil
	}
	c.MustLead()
	ahead := c.now
	step, err := c.countedStep(to)
	if err != nil {
		return err
	}
	back := clockStepEffect{uint32(step)}
	c.body = back.append(c.body)
	back.apply(c)
	e := clockEffect{time: to}
	for _, item := range c.Edit.Current().Items {
		if item != nil {
			e.items = append(e.items, clockLimit{item.Ordinal, uint32(to/1e9 + item.Span)})
		}
	}
	c.reviveShortened(to / 1e9)
	if c.hasCounted() {
		c.reweighBookedTime(-1) // the next effect takes the rest back
		c.write(&useSetBackEffect{c.second, uint32(to / 1e9)})
	}
	c.body = e.append(c.body)
	e.apply(c)
	c.shares.resumePeaks()
	c.keepLoans()
	c.counters.setMarksBack()
	c.notBefore(ahead)
	return nil
}

// SetBackMax is how much the time can be taken back in all the life of the data: a
// clock that was a year ahead once can be put right. For a clock that was further ahead, see [Core.countedStep].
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

// countedStep is how many seconds of a step back count against [SetBackMax]: all of them, if that is within the limit.
//
// Else the vendors have to prove the present, with license files that they have just issued. The step then counts only
// with the days on which the server has served since that time: a wrong clock has skipped the other days. So a file
// that was held back for years gains at most SetBackMax, and each further jump ahead and back needs another file.
func (c *Core) countedStep(to int64) (int64, error) {
	step := (c.time - to + 1e9 - 1) / 1e9
	left := int64((SetBackMax - c.ClockSteps().Back) / time.Second)
	if step <= left {
		return step, nil
	}
	second := to / 1e9
	days := c.servedDays()
	if before := slices.IndexFunc(days, func(last int64) bool { return last <= second }); before >= 0 {
		days = days[:before]
	}
	served := min(step, int64(len(days))*calendar.DaySeconds)
	if served > left {
		return 0, catalog.Refuse(catalog.ErrConflict, "", "the machine's clock says %s UTC, but the server has served "+
			"devices on %d or more later days, and it can take back only %d. If that clock is wrong, correct it. "+
			"If it is right, restore a backup from before the server's time was wrong",
			words.Minute(words.UnixTime(second)), len(days), left/calendar.DaySeconds)
	}
	return served, c.Edit.ProvePresent(second)
}

// setBackDays is [SetBackMax] in days.
const setBackDays = int(SetBackMax / (24 * time.Hour))

// servedDays are the latest days on which something was counted, newest first, each as the unix second of its last
// minute. The list ends with the first day that no step back can take away.
func (s *state) servedDays() (days []int64) {
	for n := s.Minutes() - 1; n >= 0 && len(days) <= setBackDays; n-- {
		if at := s.minute(n).time; len(days) == 0 || at/calendar.DaySeconds != days[len(days)-1]/calendar.DaySeconds {
			days = append(days, at)
		}
	}
	return days
}

// setBackFloor is the earliest time of a proven step back, as it was on one day.
type setBackFloor struct {
	day    uint32
	second int64
}

// maySetBackBefore says whether the operator may still take the time back to before a unix second.
func (c *Core) maySetBackBefore(second int64) bool {
	if second+int64(SetBackMax.Seconds()) > c.now {
		return true
	}
	if c.floor.day != c.day() { // it takes a pass through the minutes of more than a year
		c.floor = setBackFloor{day: c.day()}
		if days := c.servedDays(); len(days) > setBackDays {
			c.floor.second = days[setBackDays]
		}
	}
	return second > c.floor.second
}
