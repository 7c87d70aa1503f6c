package admin

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"time"

	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/quota"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
)

// SeatHolders lists the holders of the seats of an item [PLAN-3].
type SeatHolders struct {
	Held    int `json:"held"`              // how many devices hold a seat
	Surplus int `json:"surplus,omitempty"` // how many holders are beyond a limit, and are not renewed [SEAT-1]
	// True: a seat counts as unused while its device reports no use. False, if the item has no reports: while its
	// device makes no contact.
	ByUse   bool          `json:"byUse"`
	Unused  []UnusedSeats `json:"unused"`  // the number of seats that were unused for 30, 60 and 90 days
	Longest []SeatHolder  `json:"longest"` // the holders: the surplus first, then those unused the longest
	Freeing
}

// Freeing is how many seats of an item may be freed or given back early [DEV-4].
type Freeing struct {
	FreeMax  uint64    `json:"freeMax"`  // how many seats can be freed early in 30 days
	FreeLeft uint64    `json:"freeLeft"` // how many seats can be freed early now
	FreeNext time.Time `json:"freeNext"` // when one more seat can be freed; the year 1 if no freed seat counts now
	// A seat that its device gives back early counts as freed, and stays taken if no more can be freed [DEV-6].
	ReleasesCount bool `json:"releasesCount,omitempty"`
}

func freeingOf(c *engine.Core, item *catalog.Item) Freeing {
	freed, again := c.FreedSeats(item)
	most := item.FreeCapSeats()
	return Freeing{most, most - min(freed, most), words.UnixTime(again), item.ProtectsSeats()}
}

// UnusedSeats is how many seats were not used for some days.
type UnusedSeats struct {
	Days     int `json:"days"`     // the least time without use, in days
	Seats    int `json:"seats"`    // how many seats were unused for so long
	Freeable int `json:"freeable"` // how many of these seats can be freed now
}

// SeatHolder is a device that holds a seat.
type SeatHolder struct {
	Device license.UUID `json:"device"`          // the client UUID of the device
	Label  string       `json:"label,omitempty"` // what people call the device
	// The beginning of the newest day with reported use; for a floating seat, of the newest slot (3 minutes).
	LastUse time.Time `json:"lastUse,omitzero"`
	// For how long a floating seat has been held without reported use, at most since the last restart or failover.
	// Missing for other seats, for borrowed ones, and if the item has no reports.
	IdleSeconds   *int64      `json:"idleSeconds,omitempty"`
	LastSeen      time.Time   `json:"lastSeen"`               // when it last contacted the server
	BorrowedUntil time.Time   `json:"borrowedUntil,omitzero"` // when the borrowing of the seat ends
	LicensedUntil time.Time   `json:"licensedUntil,omitzero"` // when its device license ends
	Surplus       bool        `json:"surplus,omitempty"`      // the seat is beyond a limit, and is not renewed
	Modules       HeldModules `json:"modules,omitempty"`      // the modules that it holds of a token pool [MOD-3]
	// An operator freed the seat, which is free when its grant ends.
	Freed bool `json:"freed,omitempty"`
	// What freeing the seat would do; missing if it can't be freed now.
	Freeing engine.FreeingWay `json:"freeing,omitempty"`

	unusedSince int64
}

// UnusedSeatsToFree says which seats of an item are freed together.
type UnusedSeatsToFree struct {
	UnusedDays int `json:"unusedDays"` // free the seats that were unused for at least so many days, 1 to 10,000
}

// FreedSeats is what became of them.
type FreedSeats struct {
	Freed int `json:"freed"` // how many seats were freed
	// How many unused seats stay, because the license allows no more in 30 days.
	Left     int `json:"left"`
	Deferred int `json:"deferred,omitempty"` // how many freed seats stay taken until their grants end
}

var unusedDays = []int{30, 60, 90}

const unusedDaysMax = 10_000

// holders are those of an item's seats. There may be millions.
type holders struct {
	held, surplus int
	byUse         bool         // see [SeatHolders]
	overQuota     bool         // so the surplus can be freed besides FreeCap
	unused        []int        // seats that were not used for so many days as were asked for
	counted       []int        // of these, the seats that can only be freed within FreeCap
	longest       []SeatHolder // the seats that are unused the longest, in that order
}

// holdersOf looks at all seats of an item: how many were not used for some numbers of days, and which are unused the
// longest, most of them at most.
func (a *itemAPI) holdersOf(r *http.Request, item *catalog.Item, days []int, most int) (h holders, err error) {
	cat, err := a.catalog()
	if err != nil {
		return h, err
	}
	h.byUse, h.unused, h.counted = item.Usage.Reports.Load() > 0, make([]int, len(days)), make([]int, len(days))
	err = a.read(r.Context(), cat, func(rd *usage.Reader) {
		for next, more := uint32(0), true; more; more = next != 0 && !rd.Failed() {
			var found []engine.Holder
			rd.Do(func(c *engine.Core) {
				next = c.Holders(item.Ordinal, next, func(e *engine.Holder) { found = append(found, *e) })
			})
			rd.AfterTurn(func() {
				for i := range found {
					h.add(&found[i], item, days, rd.Now())
				}
				if len(h.longest) > 2*most+10_000 {
					h.sort(most)
				}
			})
		}
	})
	h.sort(most)
	return h, err
}

func (h *holders) add(e *engine.Holder, item *catalog.Item, days []int, now int64) {
	s := SeatHolder{
		Device: e.UUID, LastUse: words.UnixTime(e.LastUse), LastSeen: words.UnixTime(e.LastSeen),
		BorrowedUntil: words.UnixTime(e.Borrowed), LicensedUntil: words.UnixTime(e.Licensed),
		Surplus: e.Surplus, Freed: e.Freed, Freeing: e.Freeing, IdleSeconds: e.IdleSeconds,
	}
	switch {
	case e.Borrowed != 0 || e.Licensed != 0: // it works without contact
		s.unusedSince = now
	case h.byUse:
		s.unusedSince = max(e.LastUse, e.Taken, e.FirstSeen, item.Start) // no seat of it is older
	default:
		s.unusedSince = e.LastSeen
	}
	overQuota := s.Freeing == engine.FreeingUncounted && !e.GrantOver && item.ChargeWay.Period() > 0
	h.overQuota = h.overQuota || overQuota
	for i := range days {
		if !s.unusedFor(days[i], now) {
			continue
		}
		h.unused[i]++
		if s.Freeing == engine.FreeingCounted || s.Freeing == engine.FreeingRefused || overQuota {
			h.counted[i]++
		}
	}
	if s.Surplus {
		h.surplus++
	}
	h.held++
	h.longest = append(h.longest, s)
}

// unusedFor is false for a freed seat: freeing it a second time would spend FreeCap.
func (s *SeatHolder) unusedFor(days int, now int64) bool {
	return !s.Freed && s.unusedSince <= now-int64(days)*calendar.DaySeconds
}

func (s *SeatHolder) idle() int64 { return *cmp.Or(s.IdleSeconds, new(int64)) }

// IdleText says for how long the seat has been idle, or is "".
func (s SeatHolder) IdleText() string { return words.Idle(s.idle()) }

// sort leaves the surplus, and the seats that are unused the longest.
func (h *holders) sort(most int) {
	slices.SortStableFunc(h.longest, func(a, b SeatHolder) int {
		switch {
		case a.Surplus == b.Surplus:
			return cmp.Or(cmp.Compare(b.idle(), a.idle()), cmp.Compare(a.unusedSince, b.unusedSince))
		case a.Surplus:
			return -1
		}
		return 1
	})
	h.longest = h.longest[:min(len(h.longest), most)]
}

// seatsItem is the item that a path names, which has seats.
func (a *itemAPI) seatsItem(r *http.Request) (*catalog.Item, error) {
	cat, err := a.catalog()
	if err != nil {
		return nil, err
	}
	item, err := itemOf(cat, r)
	if err == nil && !item.TakesSeats() {
		err = web.Refuse(http.StatusConflict, "no-seats", "item %s has no seats: it is charged by %v", item.Name(), item.ChargeWay)
	}
	return item, err
}

func (a *itemAPI) showHolders(r *http.Request) (SeatHolders, error) {
	item, err := a.seatsItem(r)
	if err != nil {
		return SeatHolders{}, err
	}
	_, limit, err := web.PageOf(r, holdersPage, devicesPageMax)
	if err != nil {
		return SeatHolders{}, err
	}
	holders, err := a.holdersOf(r, item, unusedDays, int(limit))
	if err != nil {
		return SeatHolders{}, err
	}
	answer := SeatHolders{Held: holders.held, Surplus: holders.surplus, ByUse: holders.byUse}
	answer.Longest = append([]SeatHolder{}, holders.longest...)
	err = a.Do(r.Context(), func(c *engine.Core) error {
		for i := range answer.Longest {
			if d, err := c.Device(answer.Longest[i].Device); err == nil {
				answer.Longest[i].Label = d.Name()
				answer.Longest[i].Modules = heldModules(c.Edit.Current(), d.ModulesOn(item.Ordinal))
			}
		}
		answer.Freeing = freeingOf(c, item)
		return nil
	})
	if err != nil {
		return SeatHolders{}, err
	}
	allowed := answer.FreeLeft
	if holders.overQuota {
		allowed += uint64(holders.surplus)
	}
	for i, days := range unusedDays {
		beyondCap := int(quota.Above(uint64(holders.counted[i]), allowed))
		answer.Unused = append(answer.Unused, UnusedSeats{days, holders.unused[i], holders.unused[i] - beyondCap})
	}
	return answer, nil
}

// freedBesideCap is how many seats one request tries beyond FreeCap: not every freeing counts.
const freedBesideCap = 10_000

// freeUnused frees the seats that were not used for some days, the longest unused first, as
// many as the license allows. Each has its entry in the audit.
func (a *itemAPI) freeUnused(r *http.Request, read rest.Reader[UnusedSeatsToFree]) (FreedSeats, error) {
	item, err := a.seatsItem(r)
	if err != nil {
		return FreedSeats{}, err
	}
	var in UnusedSeatsToFree
	if err := read(&in); err != nil {
		return FreedSeats{}, err
	}
	if in.UnusedDays < 1 || in.UnusedDays > unusedDaysMax {
		return FreedSeats{}, web.Invalid("unusedDays", "say for how many days the seats were not used, from 1 to %d", unusedDaysMax)
	}
	holders, err := a.holdersOf(r, item, []int{in.UnusedDays}, int(item.FreeCapSeats())+freedBesideCap)
	if err != nil {
		return FreedSeats{}, err
	}
	now, answer := a.now(), FreedSeats{}
	unused := slices.DeleteFunc(holders.longest, func(h SeatHolder) bool { return !h.unusedFor(in.UnusedDays, now) })
	for batch := range slices.Chunk(unused, devicesPage) {
		err := a.Do(r.Context(), func(c *engine.Core) error { return a.freeEach(c, r, item, batch, &answer) })
		if err != nil {
			return FreedSeats{}, err
		}
	}
	answer.Left = max(0, holders.unused[0]-answer.Freed)
	return answer, nil
}

func (a *itemAPI) freeEach(c *engine.Core, r *http.Request, item *catalog.Item, list []SeatHolder, sum *FreedSeats) error {
	free := func(c *engine.Core, uuid [16]byte) error { return c.FreeSeat(uuid, item.Ordinal) }
	for _, h := range list {
		device, err := (&deviceAPI{a.shared}).changed(c, r, h.Device, "device.free-seat", free)
		if errors.Is(err, catalog.ErrConflict) { // FreeCap is spent, or the device gave the seat back meanwhile
			continue
		}
		if err != nil {
			return err
		}
		sum.Freed++
		if device.SeatOn(item.Name()) != nil {
			sum.Deferred++
		}
	}
	return nil
}
