package hosts

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"
	"time"

	"muster/internal/words"
	"muster/license"
)

// Item is a license item on a host, with its counts.
type Item struct {
	LicenseID, ItemID string
	ChargeWay, State  string
	Removed           bool
	Quota             uint64
	Usage             struct {
		Authorizations uint64 // check-ins that were ever granted
		Charged        uint64 // scans or pages that count against the quota
		SetAside       uint64 // for devices, which may have used them
		Held           uint64 // seats
		Surplus        uint64 // seats beyond the quota
		Waiting        uint64 // devices in the queue
		Overuse        uint64 // units drawn from the overuse budget
		PeriodFrom     time.Time
		NextPeriod     time.Time
	}
}

// ChargedAt is the count at a Unix second. A host shows the count of a period that is over until it has begun the next.
func (it *Item) ChargedAt(now int64) uint64 {
	if !it.Usage.NextPeriod.IsZero() && it.Usage.NextPeriod.Unix() <= now {
		return 0
	}
	return it.Usage.Charged
}

// Items returns the items of a project.
func (l *Link) Items(ctx context.Context, p Project) (items []Item, err error) {
	err = l.eachItem(ctx, url.Values{"project": {p.ID()}}, func(it Item) {
		if it.LicenseID == p.License { // the host's operator may have added others
			items = append(items, it)
		}
	})
	return items, err
}

// EachItem visits all items of the host.
func (l *Link) EachItem(ctx context.Context, visit func(Item)) error {
	return l.eachItem(ctx, url.Values{}, visit)
}

func (l *Link) eachItem(ctx context.Context, query url.Values, visit func(Item)) error {
	query.Set("limit", "500")
	for {
		var page struct {
			Items []Item
			Next  int
		}
		if err := l.get(ctx, "items", query, &page); err != nil {
			return err
		}
		for _, it := range page.Items {
			visit(it)
		}
		if page.Next == 0 {
			return nil
		}
		query.Set("after", strconv.Itoa(page.Next))
	}
}

// Freeing is how many seats of an item can be freed by hand [DEV-4].
type Freeing struct {
	FreeMax, FreeLeft uint64    // in 30 days
	FreeNext          time.Time // when one more can
}

// Freeing returns the state of the cap of an item with seats.
func (l *Link) Freeing(ctx context.Context, p Project, item string) (Freeing, error) {
	var shown struct{ Freeing Freeing }
	err := l.get(ctx, pathOf("items", p.License, item), nil, &shown)
	return shown.Freeing, err
}

// Holder is a device with a seat.
type Holder struct {
	Device license.UUID `json:"device"` // the client UUID of the device
	// The name that its application sent, usually that of the computer.
	Label    string    `json:"label,omitempty"`
	LastSeen time.Time `json:"lastSeen,omitzero"`  // when the device last contacted the host
	Surplus  bool      `json:"surplus,omitempty"`  // it is beyond the quota, and not renewed
	Freed    bool      `json:"freed,omitempty"`    // its seat is free when its grant ends
	Freeable bool      `json:"freeable,omitempty"` // the buyer can free this seat now
	// For how long a floating seat has been held without reported use; missing if it is in use, or if that is not known.
	IdleSeconds int64 `json:"idleSeconds,omitempty"`
}

// IdleText says for how long the seat has been idle, or is "".
func (h Holder) IdleText() string { return words.Idle(h.IdleSeconds) }

// device is a client UUID as the host knows it, in all projects.
type device struct {
	UUID     license.UUID
	OwnLabel string
	Streams  []struct {
		Project  string
		LastSeen time.Time
		Stranger bool
	}
	Seats []seat
}

type seat struct {
	Item, Project        string
	Held, Surplus, Freed bool
	Freeing              string // "" if it can't be freed
	IdleSeconds          int64
}

// seatOn is the seat that the device holds on an item, the zero value if it holds none.
func (d *device) seatOn(p Project, item string) seat {
	for _, s := range d.Seats {
		if s.Held && s.Item == p.License+"/"+item && s.Project == p.ID() {
			return s
		}
	}
	return seat{}
}

// in is what a project's buyer may know of a device. Anybody can check in under another buyer's client UUID, so the
// label is shown only if an application has proved to be of the device [CLI-10].
func (d *device) in(p Project, item string) Holder {
	st := d.seatOn(p, item)
	h := Holder{Device: d.UUID, Surplus: st.Surplus, Freed: st.Freed, Freeable: st.Freeing != "" && !st.Freed}
	h.IdleSeconds = st.IdleSeconds
	for _, s := range d.Streams {
		if s.Project != p.ID() {
			continue
		}
		if !s.Stranger && !p.Erased {
			h.Label = d.OwnLabel
		}
		if s.LastSeen.After(h.LastSeen) {
			h.LastSeen = s.LastSeen
		}
	}
	return h
}

// HoldersMax bounds a list of holders.
const HoldersMax = 100

// Holders returns the devices with a seat on an item, the longest idle or unseen first. search is a part of a label,
// or "".
func (l *Link) Holders(ctx context.Context, p Project, item, search string) ([]Holder, error) {
	query := url.Values{
		"project": {p.ID()}, "item": {p.License + "/" + item}, "state": {"held"}, "search": {search},
		"sort": {"oldest"}, "limit": {strconv.Itoa(HoldersMax)},
	}
	var page struct{ Devices []device }
	err := l.get(ctx, "devices", query, &page)
	holders := []Holder{}
	for _, d := range page.Devices {
		if h := d.in(p, item); search == "" || h.Label == d.OwnLabel { // else a match would reveal the hidden label
			holders = append(holders, h)
		}
	}
	slices.SortStableFunc(holders, func(a, b Holder) int {
		return cmp.Or(cmp.Compare(b.IdleSeconds, a.IdleSeconds), a.LastSeen.Compare(b.LastSeen))
	})
	return holders, err
}
