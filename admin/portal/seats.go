package portal

import (
	"cmp"
	"net/http"
	"time"

	"muster/admin"
	"muster/internal/web/pages"
	"muster/internal/words"
)

func (p *Portal) seatRoutes() []route {
	return []route{
		{pattern: "GET /items/{licenseId}/{itemId}/seats", handle: showSeats},
		{pattern: "POST /items/{licenseId}/{itemId}/free-seats", handle: freeUnused},
		{pattern: "GET /devices/{uuid}/free-seat", handle: askToFree},
		{pattern: "POST /devices/{uuid}/free-seat", handle: freeSeat},
	}
}

// inContact says whether a device probably still runs, and so would take its seat again.
func inContact(lastSeen, now time.Time) bool { return now.Sub(lastSeen) < 24*time.Hour }

// seatsPage shows the holders of the seats of an item.
type seatsPage struct {
	Item string
	admin.SeatHolders
	now time.Time
}

// InContact is [inContact] for a row.
func (p *seatsPage) InContact(lastSeen time.Time) bool { return inContact(lastSeen, p.now) }

func showSeats(x *pageRequest) error {
	data := seatsPage{Item: x.R.PathValue("licenseId") + "/" + x.R.PathValue("itemId"), now: x.Now()}
	limit := pages.Query("limit", cmp.Or(x.R.URL.Query().Get("limit"), "20"))
	if err := x.api.Get(itemPath(data.Item)+"/seats"+limit, &data.SeatHolders); err != nil {
		return err
	}
	var freeable []int
	for _, unused := range data.Unused {
		freeable = append(freeable, unused.Freeable)
	}
	x.Previews(freeable)
	return x.Show("seats", "Seats of "+x.nameOf(data.Item), &data)
}

// freeUnused frees the seats of an item that were not used for some days.
func freeUnused(x *pageRequest) error {
	preview := func() error { return showSeats(x) }
	return x.Submit("free-seats", preview, x.Confirmed(preview, func() error {
		days, err := x.Whole("days")
		if err != nil {
			return err
		}
		path := pages.At("items", x.R.PathValue("licenseId"), x.R.PathValue("itemId"))
		var freed admin.FreedSeats
		if err := x.api.Change(http.MethodPost, path+"/free-seats", admin.UnusedSeatsToFree{UnusedDays: days}, &freed); err != nil {
			return err
		}
		var more []string
		if freed.Left > 0 {
			more = append(more, words.Plural(freed.Left, "seat", "seats")+" more could be freed, but the license allows no more in 30 days.")
		}
		if freed.Deferred > 0 {
			more = append(more, words.Plural(freed.Deferred, "more is free when its grant ends.", "more are free when their grants end."))
		}
		return x.Done(path+"/seats#seats", words.Plural(freed.Freed-freed.Deferred, "seat is", "seats are")+" free.", more...)
	}))
}

// freeSeatPage asks whether to free a seat, and says what will follow.
type freeSeatPage struct {
	Device    deviceRow
	Item      admin.Item
	Seat      *admin.Seat // nil if the device no longer holds it
	InContact bool
	Next      string    // the device that is first in the queue
	Refused   []string  // devices that found no room, if none waits: the first ones
	Back      string    // the page that asked
	Again     time.Time // when another seat may be freed, if this is the last one
}

// freeDays is for how long a freed seat counts against the limit of its item [DEV-4].
const freeDays = 30

func askToFree(x *pageRequest) error {
	path := pages.At("devices", x.R.PathValue("uuid"))
	var device admin.Device
	if err := x.api.Get(path, &device); err != nil {
		return err
	}
	data := freeSeatPage{Device: deviceRowOf(device), Back: cmp.Or(pages.NextPage(x.R.FormValue("to")), path)}
	name := x.R.FormValue("item")
	data.Seat = device.SeatOn(name)
	if err := x.api.Get(itemPath(name), &data.Item); err != nil {
		return err
	}
	if f := data.Item.Freeing; f != nil && f.FreeLeft <= 1 {
		data.Again = cmp.Or(f.FreeNext, x.Now().AddDate(0, 0, freeDays))
	}
	data.InContact = inContact(data.Device.LastSeen, x.Now())
	if err := data.findNext(x); err != nil {
		return err
	}
	return x.Show("free-seat", "Free a seat", &data)
}

// findNext reads which devices want the seat.
func (p *freeSeatPage) findNext(x *pageRequest) error {
	if p.Item.Usage.Waiting > 0 {
		var queue admin.Queue
		if err := x.api.Get(itemPath(p.Item.Name)+"/queue?limit=1", &queue); err != nil {
			return err
		}
		for _, w := range queue.Devices {
			p.Next = cmp.Or(w.Label, w.Device.String())
		}
	}
	refused, err := (&deviceSearch{Item: p.Item.Name}).refused(x)
	for _, d := range refused.Devices {
		if d.Code == noRoom && len(p.Refused) < 3 {
			p.Refused = append(p.Refused, cmp.Or(d.Label, d.Device))
		}
	}
	return err
}

// noRoom is the error of a device for which no quota is left.
const noRoom = 120

// freeSeat takes a seat from a device by hand [DEV-4].
func freeSeat(x *pageRequest) error {
	return x.submit("free-seat", askToFree, func() error {
		path, form := pages.At("devices", x.R.PathValue("uuid")), x.R.PostForm
		in := admin.SeatToFree{Item: form.Get("item"), Block: form.Get("block") == "yes"}
		var device admin.Device
		if err := x.api.Change(http.MethodPost, path+"/free-seat", in, &device); err != nil {
			return err
		}
		notice := "The seat on " + x.nameOf(in.Item) + " is free."
		if seat := device.SeatOn(in.Item); seat != nil {
			notice = "The seat on " + x.nameOf(in.Item) + " is not renewed. It is free when its grant ends, in " +
				pages.Rough(int64(seat.ActiveUntil.Sub(x.Now()).Seconds())) + "."
		}
		if in.Block {
			notice += " " + x.nameOf(x.R.PathValue("uuid")) + " is blocked until you unblock it."
		}
		to := cmp.Or(pages.NextPage(form.Get("to")), path) + "#seats" // the keyboard goes on in the list
		return x.Tell(to, pages.Notice{Text: notice})                 // without Undo: the seat would stay free
	})
}
