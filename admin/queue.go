package admin

import (
	"fmt"
	"net/http"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/license"
)

// Queue is who waits for a seat of an item [WAIT-1].
type Queue struct {
	Waiting uint64   `json:"waiting"`
	Devices []Waiter `json:"devices"` // the first ones, in their order
}

// Waiter is a device in a queue.
type Waiter struct {
	Position int          `json:"position"` // from 1
	Device   license.UUID `json:"device"`
	Label    string       `json:"label,omitempty"`
	Project  string       `json:"project"` // id
	Seats    uint64       `json:"seats"`   // that it needs: its instances, or 1
	Since    time.Time    `json:"since"`
	Until    time.Time    `json:"until"` // then it gives up
}

func (a *itemAPI) showQueue(r *http.Request) (Queue, error) {
	item, err := a.seatsItem(r)
	if err != nil {
		return Queue{}, err
	}
	_, limit, err := web.PageOf(r, 20, 500)
	if err != nil {
		return Queue{}, err
	}
	queue := Queue{Devices: []Waiter{}}
	err = a.Do(r.Context(), func(c *engine.Core) error {
		queue.Waiting = c.QueueLength(item.Ordinal)
		for i, w := range c.Waiters(item.Ordinal, int(limit)) {
			view := Waiter{
				Position: i + 1, Device: w.UUID, Label: deviceLabel(c, w.UUID), Seats: w.Seats,
				Since: web.UnixTime(w.Since), Until: web.UnixTime(w.Until),
			}
			if p := c.Edit.Current().ProjectAt(w.Project); p != nil {
				view.Project = p.ID
			}
			queue.Devices = append(queue.Devices, view)
		}
		return nil
	})
	return queue, err
}

// Waits sums up the queue of an item over some days.
type Waits struct {
	Waits        uint64 `json:"waits"`   // how often a device began to wait
	GivenUp      uint64 `json:"givenUp"` // how often one stopped without a seat
	Seconds      uint64 `json:"seconds"` // that all have waited together
	LongestQueue uint64 `json:"longestQueue"`
}

// String is a sentence without its full stop.
func (w *Waits) String() string {
	return fmt.Sprintf("devices waited for a seat %s, for %s together; up to %s waited at a time, and %s gave up",
		web.Plural(w.Waits, "time", "times"), web.Plural(max(1, (w.Seconds+59)/60), "minute", "minutes"),
		web.Number(w.LongestQueue), web.Number(w.GivenUp))
}

// waitsIn is nil if no device waited for an item between two days.
func (r *reader) waitsIn(i *catalog.Item, from, to uint32) *Waits {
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
