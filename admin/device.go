package admin

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	"muster/admin/access"
	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
	"muster/protocol"
)

// deviceAPI is single devices, and the search for them.
type deviceAPI struct{ *shared }

func (a *deviceAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/devices", Needs: access.ScopeRead, Handler: rest.Gives(a.findDevices),
			Query:   devicesQuery,
			Summary: "Find client UUIDs"},
		{Method: "GET", Path: "/api/v1/device-counts", Needs: access.ScopeRead, Handler: rest.Gives(a.countDevices),
			Query: deviceFilterQuery, Summary: "Count client UUIDs by state"},
		{Method: "GET", Path: "/api/v1/refused-devices", Needs: access.ScopeRead,
			Handler:  rest.Plain(a.showRefused, RefusedDevices{}),
			Query:    deviceFilterQuery.With(rest.Limit(devicesPage, devicesPageMax), rest.Format),
			OnLeader: true, Leaderless: true,
			Costly:  true,
			Summary: "List the devices that were refused in the last 7 days, and not served since"},
		{Method: "GET", Path: "/api/v1/devices/{uuid}", Needs: access.ScopeRead, Handler: rest.Gives(a.showDevice),
			Summary: "Show a device: its applications and seats"},
		{Method: "GET", Path: "/api/v1/devices/{uuid}/history", Needs: access.ScopeRead,
			Handler: rest.Gives(a.showHistory), Query: historyQuery, OnLeader: true, Leaderless: true,
			Summary: "Show a device's latest records"},
		{Method: "POST", Path: "/api/v1/devices/{uuid}/block", Needs: access.ScopeWrite,
			Handler: a.changeDevice("device.block", block), Summary: "Block a device; it gets error 161"},
		{Method: "POST", Path: "/api/v1/devices/{uuid}/unblock", Needs: access.ScopeWrite,
			Handler: a.changeDevice("device.unblock", unblock), Summary: "Serve a blocked device again"},
		{Method: "POST", Path: "/api/v1/devices/{uuid}/clear-clone", Needs: access.ScopeWrite,
			Handler: a.changeDevice("device.clear-clone", (*engine.Core).ClearClone),
			Summary: "Serve a device again after error 151"},
		{Method: "POST", Path: "/api/v1/clear-clones", Needs: access.ScopeWrite, Handler: rest.Gives(a.clearClones),
			Query:   deviceFilterQuery,
			Summary: "Serve all devices again that were refused as clones"},
		{Method: "PUT", Path: "/api/v1/devices/{uuid}/label", Needs: access.ScopeWrite,
			Handler: rest.JSON(a.labelDevice),
			Summary: "Set or remove a device's label"},
		{Method: "POST", Path: "/api/v1/devices/{uuid}/remove", Needs: access.ScopeWrite,
			Handler: a.changeDevice("device.remove", (*engine.Core).RemoveDevice),
			Summary: "Forget a device that holds no seat: its place in the device table is free after a day"},
		{Method: "POST", Path: "/api/v1/devices/{uuid}/reject-use", Needs: access.ScopeWrite,
			Handler: rest.Reads(a.rejectUse),
			Summary: "Reject a device's counted usage in a period; it no longer counts against the quota"},
		{Method: "POST", Path: "/api/v1/devices/{uuid}/free-seat", Needs: access.ScopeWrite,
			Handler: rest.JSON(a.freeSeat), Summary: "Free a seat manually"},
	}
}

// Device is what is known of a client UUID.
type Device struct {
	UUID     license.UUID `json:"uuid"`               // the client UUID of the device
	Label    string       `json:"label,omitempty"`    // the name that an operator gave it
	OwnLabel string       `json:"ownLabel,omitempty"` // the name that its applications sent; shown if there is no label
	User     bool         `json:"user,omitempty"`     // the client UUID belongs to a person, on any machine [USER-1]
	Blocked  bool         `json:"blocked"`            // an operator blocked it, so it gets error 161 [DEV-5]
	Streams  []Stream     `json:"streams"`            // the applications that share the client UUID
	Seats    []Seat       `json:"seats"`              // its held and ended seats
	// Its latest refusal in each project that has not served it since, of the last 7 days, newest first. Only the answer
	// to a GET of one device has them. A device that was refused each time has no streams.
	Refusals []usage.RefusedDevice `json:"refusals,omitempty"`
}

// Name is the label by which people know the device, an operator's first; "" if it has none.
func (d *Device) Name() string { return cmp.Or(d.Label, d.OwnLabel) }

// SeatOn is the seat that the device holds on an item, nil if it holds none.
func (d *Device) SeatOn(item string) *Seat {
	for i, s := range d.Seats {
		if s.Held && s.Item == item {
			return &d.Seats[i]
		}
	}
	return nil
}

// Stream is one of the applications that share a client UUID [CLI-9].
type Stream struct {
	Number    uint32    `json:"number"`    // identifies the application within the device
	Project   string    `json:"project"`   // the id of the project that it used last
	Changes   uint32    `json:"changes"`   // the number of check-ins, reports and releases since its first check-in
	FirstSeen time.Time `json:"firstSeen"` // the day of its first contact
	LastSeen  time.Time `json:"lastSeen"`  // when it last contacted the server
	// A copy of it was detected, so it gets error 151 until it is cleared [CLI-5].
	Clone    bool `json:"clone"`
	Forgiven bool `json:"forgiven"` // it was restored from a backup, which is accepted once
	Retired  bool `json:"retired"`  // a newer application has replaced it
	Stranger bool `json:"stranger"` // it has not proved that it belongs to the device [CLI-10]
}

// Seat is a device's place on an item through a project; of scan and page a
// grant counts as a seat. A device that came through several projects has a
// place for each, and holds its seat on one of them.
type Seat struct {
	Item    string `json:"item"`    // the item, as LicenseId/ItemId
	Project string `json:"project"` // the project's id, such as 200001-100001
	Held    bool   `json:"held"`    // the device holds the seat now, or has a valid grant
	// The item has no seats, because it is charged by use or by domain. There is nothing to free.
	GrantOnly   bool      `json:"grantOnly,omitempty"`
	ActiveUntil time.Time `json:"activeUntil"` // when the seat ends unless it is renewed
	// The beginning of the newest day with reported use; for a floating seat, of the newest slot (3 minutes).
	LastUse time.Time `json:"lastUse,omitzero"`
	// For how long a floating seat has been held without reported use, at most since the last restart or failover.
	// Missing for other seats, for borrowed ones, and if the item has no reports.
	IdleSeconds *int64      `json:"idleSeconds,omitempty"`
	Instances   uint32      `json:"instances,omitempty"` // how many instances or tokens it has, for concurrent-instance items
	Modules     HeldModules `json:"modules,omitempty"`   // the modules that it holds of a token pool [MOD-3]
	Machines    int         `json:"machines,omitempty"`  // on how many machines a user has the seat [USER-1]
	// Scans or pages that it may have used, and has time to report [SCAN-4].
	SetAside    uint64 `json:"setAside,omitempty"`
	NotReported uint64 `json:"notReported,omitempty"` // scans or pages that it had not reported when its grants ended
	Released    bool   `json:"released"`              // the device gave the seat back [CLI-6]
	// An operator freed it; if it is still held, it is free at activeUntil [SEAT-3].
	Freed   bool `json:"freed"`
	Surplus bool `json:"surplus,omitempty"` // the seat is beyond a limit, and is not renewed [SEAT-1]
	// What freeing the seat would do; missing if it can't be freed now.
	Freeing       engine.FreeingWay `json:"freeing,omitempty"`
	BorrowedUntil time.Time         `json:"borrowedUntil,omitzero"` // when the borrowing of the seat ends [BORROW-1]
	LicensedUntil time.Time         `json:"licensedUntil,omitzero"` // when its device license ends [ALONE-2]
}

// IdleText says for how long the seat has been idle, or is "".
func (s Seat) IdleText() string { return words.Idle(*cmp.Or(s.IdleSeconds, new(int64))) }

// ClearedClones says how many devices are served again.
type ClearedClones struct {
	Devices int `json:"devices"` // how many devices are served again
}

// DeviceLabel is what a device is called; "" takes the label away.
type DeviceLabel struct {
	Label string `json:"label"` // what people call the device; "" removes the label
}

// SeatToFree says which seat of a device is freed by hand.
type SeatToFree struct {
	Item string `json:"item"` // the item, as LicenseId/ItemId
	// Also block the device, in the same step, so that it can't take the seat again.
	Block bool `json:"block,omitempty"`
	// The vendor's permission to free the seat beyond FreeCap. An activation server sends it to its hosts.
	Waiver *license.Waiver `json:"waiver,omitempty"`
}

func block(c *engine.Core, uuid [16]byte) error   { return c.BlockDevice(uuid, true) }
func unblock(c *engine.Core, uuid [16]byte) error { return c.BlockDevice(uuid, false) }

func (a *deviceAPI) showDevice(r *http.Request) (Device, error) {
	uuid, err := clientUUID(r)
	if err != nil {
		return Device{}, err
	}
	cat, err := a.catalog()
	if err != nil {
		return Device{}, err
	}
	var view Device
	var unknown error
	err = a.read(r.Context(), cat, func(rd *usage.Reader) {
		refusals, wasRefused := rd.RefusalsOf(uuid)
		rd.Do(func(c *engine.Core) { view, unknown = servedOrRefused(c, uuid, wasRefused) })
		view.Refusals = refusals
	})
	return view, cmp.Or(err, unknown)
}

// servedOrRefused returns a device that was served. Of one that was only refused, it returns the label.
func servedOrRefused(c *engine.Core, uuid license.UUID, wasRefused bool) (Device, error) {
	device, err := c.Device(uuid)
	if err != nil && !wasRefused {
		return Device{}, err
	}
	if err != nil {
		device = &engine.DeviceView{UUID: uuid, OwnLabel: c.RefusedLabel(uuid)}
	}
	return deviceView(c.Edit.Current(), device), nil
}

func (a *deviceAPI) changeDevice(what string, change func(*engine.Core, [16]byte) error) rest.Handler {
	return rest.Gives(func(r *http.Request) (Device, error) { return a.answerDevice(r, what, change) })
}

func (a *deviceAPI) labelDevice(r *http.Request, in DeviceLabel) (Device, error) {
	return a.answerDevice(r, "device.label", func(c *engine.Core, uuid [16]byte) error {
		return c.LabelDevice(uuid, strings.TrimSpace(in.Label))
	})
}

func (a *deviceAPI) freeSeat(r *http.Request, in SeatToFree) (view Device, err error) {
	uuid, err := clientUUID(r)
	if err != nil {
		return view, err
	}
	free := func(c *engine.Core, uuid [16]byte) error {
		if _, err := c.Device(uuid); err != nil { // what the path names comes first
			return err
		}
		item, err := usage.ItemNamed(c.Edit.Current(), in.Item, "item")
		if err != nil {
			return err
		}
		if in.Waiver != nil {
			return c.FreeSeatForVendor(uuid, item.Ordinal, *in.Waiver)
		}
		return c.FreeSeat(uuid, item.Ordinal)
	}
	err = a.Do(r.Context(), func(c *engine.Core) (err error) {
		if view, err = a.changed(c, r, uuid, "device.free-seat", free); err == nil && in.Block {
			view, err = a.changed(c, r, uuid, "device.block", block)
		}
		return err
	})
	return view, err
}

// answerDevice changes a device, under a name for the audit, and answers with
// what became of it.
func (a *deviceAPI) answerDevice(
	r *http.Request, what string, change func(*engine.Core, [16]byte) error,
) (Device, error) {
	uuid, err := clientUUID(r)
	if err != nil {
		return Device{}, err
	}
	var view Device
	err = a.Do(r.Context(), func(c *engine.Core) (err error) {
		view, err = a.changed(c, r, uuid, what, change)
		return err
	})
	if err != nil {
		return Device{}, err
	}
	return view, nil
}

// changed is a device after a change, which the audit has under its name.
func (a *deviceAPI) changed(
	c *engine.Core, r *http.Request, uuid license.UUID, what string, change func(*engine.Core, [16]byte) error,
) (view Device, err error) {
	var before any // a UUID may be blocked before it was ever seen
	if device, err := c.Device(uuid); err == nil {
		before = audited(deviceView(c.Edit.Current(), device))
	}
	if err := change(c, uuid); err != nil {
		return view, err
	}
	device, err := c.Device(uuid)
	if err != nil {
		return view, err
	}
	view = deviceView(c.Edit.Current(), device)
	return view, a.record(c, r, what, uuid.String(), before, audited(view))
}

// audited is a device as the audit has it: without what can be deleted, for the audit stays.
func audited(d Device) Device {
	d.OwnLabel = ""
	return d
}

// clientUUID is the device that a path names.
func clientUUID(r *http.Request) (license.UUID, error) {
	uuid, err := license.PastedUUID(r.PathValue("uuid"))
	if err != nil {
		return uuid, web.Invalid("uuid", "client UUID %v", err)
	}
	return uuid, nil
}

func deviceView(cat *catalog.Catalog, d *engine.DeviceView) Device {
	view := Device{UUID: d.UUID, Label: d.Label, OwnLabel: d.OwnLabel, Blocked: d.Blocked, Streams: []Stream{}, Seats: []Seat{}}
	view.User = protocol.IsUser(d.UUID)
	for _, s := range d.Streams {
		stream := Stream{
			Number: s.Number, Changes: s.Changes, FirstSeen: words.UnixTime(s.FirstSeen), LastSeen: words.UnixTime(s.LastSeen),
			Clone: s.Clone, Forgiven: s.Forgiven, Retired: s.Retired, Stranger: s.Unproven,
		}
		if p := numbered(cat.Projects, s.Project); p != nil {
			stream.Project = p.ID
		}
		view.Streams = append(view.Streams, stream)
	}
	for _, s := range d.Seats {
		seat := Seat{
			Held: s.Held, ActiveUntil: words.UnixTime(s.ActiveUntil), IdleSeconds: s.IdleSeconds,
			LastUse: words.UnixTime(s.LastUse), Instances: s.Instances, Released: s.Released, Freed: s.Freed,
			SetAside: s.SetAside, NotReported: s.NotReported, Machines: s.Machines, Surplus: s.Surplus, Freeing: s.Freeing,
			BorrowedUntil: words.UnixTime(s.Borrowed), LicensedUntil: words.UnixTime(s.Licensed),
			Modules: heldModules(cat, s.Modules),
		}
		if p := numbered(cat.Projects, s.Project); p != nil {
			seat.Project = p.ID
		}
		if i := numbered(cat.Items, s.Item); i != nil {
			seat.Item, seat.GrantOnly = i.Name(), !i.TakesSeats()
			if i.IsTokenPool() && !s.Held {
				seat.Instances = 0
			}
		}
		view.Seats = append(view.Seats, seat)
	}
	return view
}

// numbered is the object of an ordinal, nil if the catalog lacks it: the decider
// may be an import ahead of the published catalog.
func numbered[T any](objects []*T, ordinal uint32) *T {
	if int64(ordinal) < int64(len(objects)) {
		return objects[ordinal]
	}
	return nil
}
