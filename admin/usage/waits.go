package usage

import (
	"fmt"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/words"
)

// Waits sums up the queue of an item over some days.
type Waits struct {
	Waits        uint64 `json:"waits"`        // how often a device began to wait
	GivenUp      uint64 `json:"givenUp"`      // how often a device stopped waiting without a seat
	Seconds      uint64 `json:"seconds"`      // the total waiting time, in seconds
	LongestQueue uint64 `json:"longestQueue"` // the most devices that waited at a time
}

// String is a sentence without its full stop.
func (w *Waits) String() string {
	return fmt.Sprintf("devices waited for a seat %s, for %s together; up to %s waited at a time, and %s gave up",
		words.Plural(w.Waits, "time", "times"), words.Plural(max(1, (w.Seconds+59)/60), "minute", "minutes"),
		words.Number(w.LongestQueue), words.Number(w.GivenUp))
}

// waitsIn is nil if no device waited for an item between two days.
func (r *Reader) waitsIn(i *catalog.Item, from, to uint32) *Waits {
	if i.Usage.Waits.Load() == 0 || from >= to {
		return nil
	}
	daily := func(m engine.Measure) []uint64 {
		return r.values(engine.Scope{Item: i.Ordinal}, m, engine.Day, from, to-1)
	}
	w := &Waits{
		Waits: sum(daily(engine.Waits)), GivenUp: sum(daily(engine.WaitsGivenUp)),
		Seconds: sum(daily(engine.WaitSeconds)), LongestQueue: highest(daily(engine.QueuePeak)),
	}
	if w.Waits == 0 {
		return nil
	}
	return w
}
