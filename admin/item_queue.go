package admin

import (
	"net/http"
	"time"

	"muster/admin/usage"
	"muster/engine"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
)

// Queue is who waits for a seat of an item [WAIT-1].
type Queue struct {
	Waiting uint64   `json:"waiting"` // how many devices are in the queue
	Devices []Waiter `json:"devices"` // the first waiting devices, in their order
}

// Waiter is a device in a queue.
type Waiter struct {
	Position int          `json:"position"`         // its place in the queue, from 1
	Device   license.UUID `json:"device"`           // the client UUID of the device
	Label    string       `json:"label,omitempty"`  // what people call the device
	Project  string       `json:"project"`          // the project's id, such as 200001-100001
	Seats    uint64       `json:"seats"`            // how many seats it needs: its instances or tokens, or 1
	Module   string       `json:"module,omitempty"` // the module of a token pool that it waits for [MOD-3]
	Since    time.Time    `json:"since"`            // when it began to wait
	Until    time.Time    `json:"until"`            // when it gives up
}

// Needs describes the tokens or instances that the device waits for. It is "" for one seat.
func (w Waiter) Needs() string {
	switch {
	case w.Module != "":
		return words.Plural(w.Seats, "token", "tokens") + " for " + license.ModulesInWords(w.Module)
	case w.Seats > 1:
		return words.Number(w.Seats) + " instances"
	}
	return ""
}

func (a *itemAPI) showQueue(r *http.Request) (Queue, error) {
	item, err := a.seatsItem(r)
	if err != nil {
		return Queue{}, err
	}
	_, limit, err := web.PageOf(r, holdersPage, devicesPageMax)
	if err != nil {
		return Queue{}, err
	}
	queue := Queue{Devices: []Waiter{}}
	err = a.Do(r.Context(), func(c *engine.Core) error {
		queue.Waiting = c.QueueLength(item.Ordinal)
		for i, w := range c.Waiters(item.Ordinal, int(limit)) {
			view := Waiter{
				Position: i + 1, Device: w.UUID, Label: usage.DeviceLabel(c, w.UUID), Seats: w.Seats, Module: w.Module,
				Since: words.UnixTime(w.Since), Until: words.UnixTime(w.Until),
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
