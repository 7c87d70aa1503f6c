package engine

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"

	"muster/engine/catalog"
	"muster/internal/calendar"
)

// The operator's views and edits of single devices. They run in the decider.

// DeviceView is a client UUID as the operator sees it.
type DeviceView struct {
	UUID     [16]byte
	Label    string // an operator's, see LabelDevice
	OwnLabel string // that the device's applications have sent
	Blocked  bool
	Streams  []StreamView
	Seats    []SeatView
}

// Name is the label by which people know the device, an operator's first; "" if it has none.
func (v *DeviceView) Name() string { return cmp.Or(v.Label, v.OwnLabel) }

// ModulesOn are the modules that the device holds of a token pool.
func (v *DeviceView) ModulesOn(item uint32) []HeldModule {
	if i := slices.IndexFunc(v.Seats, func(s SeatView) bool { return s.Item == item && s.Held }); i >= 0 {
		return v.Seats[i].Modules
	}
	return nil
}

// StreamView is one stream of a client UUID [CLI-9].
type StreamView struct {
	Number          uint32
	Changes         uint32 // taken so far
	FirstSeen       int64  // unix seconds, the day's first
	LastSeen        int64  // unix seconds
	Project         uint32 // ordinal of the one last used
	Forgiven, Clone bool   // [CLI-5]
	Retired         bool
	Unproven        bool // has not proved to be of the device [CLI-10]
}

// SeatView is a client's place on one item through one project: its seat there,
// held or ended. A seat is held once, by one of the places on its item [CLI-9].
type SeatView struct {
	Item            uint32       // ordinal
	Project         uint32       // ordinal
	ActiveUntil     int64        // unix seconds
	LastUse         int64        // unix seconds, begin of the newest day or slot that a report counted, 0: none
	IdleSeconds     *int64       // of a held floating seat; nil: not known
	Instances       uint32       // concurrent-instance, else 0
	Modules         []HeldModule // of a held seat in a token pool
	Machines        int          // of a user, on a held seat [USER-1]
	Held            bool
	Released, Freed bool
	Surplus         bool // held, and not renewed [SEAT-1]
	Freeing         FreeingWay
	// Until when the seat is borrowed, and until when it has a device license: unix seconds, 0 if it is not.
	Borrowed, Licensed int64
	// Scans or pages that are set aside for the client's streams, and those whose grants are over [SCAN-4].
	SetAside, NotReported uint64
}

// DeviceFilter says which client UUIDs are looked for; a zero field fits all. Of Prefix and
// Label one is enough.
type DeviceFilter struct {
	Prefix  string // of the UUID, hexadecimal in upper case, without hyphens
	Label   string // a part of either label, in lower case
	Item    uint32 // ordinal: that have a place on it
	Project uint32 // ordinal: that have a place in it
	Held    bool   // whose place holds a seat now
	Blocked bool
	Clone   bool
	Lent    bool // whose seat is borrowed or has a device license
	Surplus bool // whose seat is beyond a limit
}

// deviceScanRows is how many rows of the device table a step looks at: some
// tens of microseconds, and less than a millisecond when labels are compared.
const deviceScanRows = 4 << 10

// FindDevices looks for client UUIDs from a row on, in the order in which they
// first came, and returns at most limit of them. It looks at a bounded number of
// rows, so that decisions go on: next is where to go on, 0 when it is through.
func (c *Core) FindDevices(f *DeviceFilter, from uint32, limit int) (found []DeviceView, next uint32) {
	for n := from; n < c.deviceTable.Rows(); n++ {
		if n-from == deviceScanRows || len(found) == limit {
			return found, n
		}
		d := c.device(n)
		if d.flags&flagSecondary == 0 && c.fits(f, client{n, d}) {
			if v, err := c.Device(d.uuid); err == nil {
				found = append(found, *v)
			}
		}
	}
	return found, 0
}

// DeviceCounts says how many client UUIDs there are, and how many of them in which state.
type DeviceCounts struct{ All, Held, Blocked, Clones, Lent uint64 }

// CountDevices adds up those that fit a filter, from a row on, in steps like [Core.FindDevices].
func (c *Core) CountDevices(f *DeviceFilter, from uint32, counts *DeviceCounts) (next uint32) {
	held, blocked, clones, lent := *f, *f, *f, *f
	held.Held, blocked.Blocked, clones.Clone, lent.Lent = true, true, true, true
	for n := from; n < c.deviceTable.Rows(); n++ {
		if n-from == deviceScanRows {
			return n
		}
		cl := client{n, c.device(n)}
		if cl.row.flags&flagSecondary != 0 || !c.fits(f, cl) {
			continue
		}
		counts.All++
		for _, state := range [...]struct {
			filter *DeviceFilter
			count  *uint64
		}{{&held, &counts.Held}, {&blocked, &counts.Blocked}, {&clones, &counts.Clones}, {&lent, &counts.Lent}} {
			if c.fits(state.filter, cl) {
				*state.count++
			}
		}
	}
	return 0
}

func (c *Core) fits(f *DeviceFilter, cl client) bool {
	if f.Lent && !c.loans.everAny() || f.Blocked && cl.row.flags&flagBlocked == 0 || !c.called(f, cl) {
		return false
	}
	if f.Clone {
		clone := false
		c.streams(cl, func(_ uint32, d *deviceRow) bool {
			clone = d.flags&flagClone != 0
			return !clone
		})
		if !clone {
			return false
		}
	}
	if f.Item == 0 && f.Project == 0 && !f.Held && !f.Lent && !f.Surplus {
		return true
	}
	seats, found := clientSeats{c, cl, true}, false
	seats.each(func(at place, s *seat) bool {
		found = s.item != 0 && (f.Item == 0 || s.item == f.Item) && (f.Project == 0 || uint32(s.project) == f.Project) &&
			(!f.Held || s.held(c.second)) && (!f.Lent || c.loans.at(at) != loan{}) &&
			(!f.Surplus || c.isSurplus(s))
		return !found
	})
	return found
}

// called says whether a client is called what is looked for.
func (c *Core) called(f *DeviceFilter, cl client) bool {
	contains := func(label string) bool { return strings.Contains(strings.ToLower(label), f.Label) }
	return f.Prefix == "" && f.Label == "" || f.Prefix != "" && hasPrefix(&cl.row.uuid, f.Prefix) ||
		f.Label != "" && (contains(c.label(cl.primary)) || contains(c.ownLabel(cl.primary)))
}

// hasPrefix compares digit by digit, without making text of every UUID.
func hasPrefix(uuid *[16]byte, prefix string) bool {
	const digits = "0123456789ABCDEF"
	for i := range len(prefix) {
		digit := uuid[i/2] >> 4
		if i%2 == 1 {
			digit = uuid[i/2] & 15
		}
		if digits[digit] != prefix[i] {
			return false
		}
	}
	return true
}

// DeviceRecords returns what the latest records of a project say about a client
// UUID on a day, newest first; see [Core.Records].
func (c *Core) DeviceRecords(kind RecordKind, project, day uint32, uuid [16]byte) []Record {
	return slices.DeleteFunc(c.Records(kind, project, day), func(r Record) bool { return r.UUID != uuid })
}

func uuidText(uuid [16]byte) string {
	h := strings.ToUpper(hex.EncodeToString(uuid[:]))
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}

func (c *Core) knownClient(uuid [16]byte) (client, error) {
	cl, ok := c.client(&uuid)
	if !ok {
		return cl, catalog.Refuse(catalog.ErrNotFound, "",
			"no device with client UUID %s was ever served here", uuidText(uuid))
	}
	return cl, nil
}

// Device shows a client UUID.
func (c *Core) Device(uuid [16]byte) (*DeviceView, error) {
	cl, err := c.knownClient(uuid)
	if err != nil {
		return nil, err
	}
	v := &DeviceView{UUID: uuid, Label: c.label(cl.primary), OwnLabel: c.ownLabel(cl.primary), Blocked: cl.row.flags&flagBlocked != 0}
	c.streams(cl, func(n uint32, d *deviceRow) bool {
		v.Streams = append(v.Streams, StreamView{
			Number: n + 1, Changes: d.lastSeq, FirstSeen: int64(d.firstSeen) * calendar.DaySeconds,
			LastSeen: int64(d.lastSeen), Project: uint32(d.project),
			Forgiven: d.flags&flagForgiven != 0, Clone: d.flags&flagClone != 0, Retired: d.flags&flagRetired != 0, Unproven: d.flags&flagUnproven != 0,
		})
		return true
	})
	seats := c.clientSeats(&uuid)
	seats.each(func(at place, s *seat) bool {
		if s.item != 0 {
			setAside, notReported := c.creditsOf(cl, s)
			l := c.loans.at(at)
			var modules []HeldModule
			if s.held(c.second) {
				modules = c.heldModules(&seats, s.item)
			}
			v.Seats = append(v.Seats, SeatView{
				Item: s.item, Project: uint32(s.project), ActiveUntil: int64(s.activeUntil),
				LastUse: c.lastUse(at, s), IdleSeconds: seats.idleSeconds(at),
				Instances: s.instances(), Modules: modules, Held: s.held(c.second),
				Machines: c.machinesOn(&seats, s.item),
				Released: s.flags&(seatReleased|seatLeaving) != 0, Freed: c.isFreed(s),
				Surplus: c.isSurplus(s), Freeing: c.freeingWayOf(at),
				SetAside: setAside, NotReported: notReported, Borrowed: int64(l.borrowed), Licensed: int64(l.licensed),
			})
		}
		return true
	})
	return v, nil
}

// BlockDevice blocks a client UUID, or lets it in again [DEV-5]. Its reports are
// counted all the same.
func (c *Core) BlockDevice(uuid [16]byte, block bool) error {
	cl, err := c.knownClient(uuid)
	if err != nil {
		return err
	}
	flags := cl.row.flags &^ flagBlocked
	if block {
		flags |= flagBlocked
	}
	if flags != cl.row.flags {
		c.setFlags(cl.primary, flags)
	}
	return nil
}

// ClearClone forgives a client UUID that was found to be a clone; the next
// restored backup is forgiven once again [CLI-5].
func (c *Core) ClearClone(uuid [16]byte) error {
	cl, err := c.knownClient(uuid)
	if err != nil {
		return err
	}
	c.streams(cl, func(n uint32, d *deviceRow) bool {
		if d.flags&(flagClone|flagForgiven) != 0 {
			c.setFlags(n, d.flags&^(flagClone|flagForgiven))
		}
		return true
	})
	return nil
}

func (s *state) day() uint32 { return uint32(s.now / calendar.DaySeconds) }

// DeviceOrder is an order of devices. The API has these names.
type DeviceOrder string

// The orders.
const (
	OldestFirst DeviceOrder = "oldest" // by last contact
	NewestFirst DeviceOrder = "newest"
	ByName      DeviceOrder = "name" // in any case; devices without a name come last
)

// FirstDevices collects the first devices in an order.
type FirstDevices struct {
	Order DeviceOrder
	Limit int
	rows  []sortedRow
	full  bool // the first Limit rows are sorted
}

// sortedRow is ordered by rank, name and primary row.
type sortedRow struct {
	rank    int64
	name    string
	primary uint32
}

func (a sortedRow) compare(b sortedRow) int {
	return cmp.Or(cmp.Compare(a.rank, b.rank), strings.Compare(a.name, b.name), cmp.Compare(a.primary, b.primary))
}

func (c *Core) sortedRow(cl client, order DeviceOrder) sortedRow {
	row := sortedRow{primary: cl.primary}
	switch order {
	case OldestFirst:
		row.rank = int64(c.lastSeen(cl))
	case NewestFirst:
		row.rank = -int64(c.lastSeen(cl))
	case ByName:
		row.name = strings.ToLower(cmp.Or(c.label(cl.primary), c.ownLabel(cl.primary)))
		if row.name == "" {
			row.rank = 1
		}
	}
	return row
}

// SortDevices adds devices that fit a filter, from a row on, in steps like [Core.FindDevices].
func (c *Core) SortDevices(f *DeviceFilter, from uint32, by *FirstDevices) (next uint32) {
	for n := from; n < c.deviceTable.Rows(); n++ {
		if n-from == deviceScanRows {
			return n
		}
		cl := client{n, c.device(n)}
		if cl.row.flags&flagSecondary != 0 || !c.fits(f, cl) {
			continue
		}
		by.add(c.sortedRow(cl, by.Order))
	}
	by.cut()
	return 0
}

// lastSeen is the unix second of a client's last contact, by any of its applications.
func (c *Core) lastSeen(cl client) (seen uint32) {
	c.streams(cl, func(_ uint32, d *deviceRow) bool {
		seen = max(seen, d.lastSeen)
		return true
	})
	return seen
}

func (by *FirstDevices) add(row sortedRow) {
	if by.full && row.compare(by.rows[by.Limit-1]) > 0 {
		return
	}
	by.rows = append(by.rows, row)
	if len(by.rows) >= 2*by.Limit {
		by.cut()
	}
}

// cut leaves those that come first.
func (by *FirstDevices) cut() {
	slices.SortFunc(by.rows, sortedRow.compare)
	by.rows = by.rows[:min(len(by.rows), by.Limit)]
	by.full = by.Limit > 0 && len(by.rows) == by.Limit
}

// DevicesSorted are the devices that were collected, in order.
func (c *Core) DevicesSorted(by *FirstDevices) (list []DeviceView) {
	for _, r := range by.rows {
		if v, err := c.Device(c.device(r.primary).uuid); err == nil { // else its place went to another one meanwhile
			list = append(list, *v)
		}
	}
	return list
}

// Holder is a device that holds a seat on an item.
type Holder struct {
	UUID        [16]byte
	FirstSeen   int64  // unix seconds, the day's first
	LastSeen    int64  // unix seconds, by any of its applications
	LastUse     int64  // unix seconds, begin of the newest day or slot that a report counted for the item, 0: none
	Taken       int64  // unix seconds, of a floating seat; 0: not known
	IdleSeconds *int64 // of a floating seat; nil: not known
	// The ends of a loan and of a device license, in unix seconds; 0: none. With one, silence says nothing.
	Borrowed, Licensed int64
	Surplus, Freed     bool // the seat is not renewed
	GrantOver          bool // the seat outlasts its grant
	Freeing            FreeingWay
}

// Holders visits the devices that hold a seat on an item, from a row of the device table
// on. It looks at a bounded number of rows, so that decisions go on: next is where to go
// on, 0 when it is through.
func (c *Core) Holders(item, from uint32, visit func(*Holder)) (next uint32) {
	end, early := min(from+deviceScanRows, c.deviceTable.Rows()), c.mayFreeEarly(c.catalog.ItemAt(item))
	for n := from; n < end; n++ {
		d := c.device(n)
		if d.flags&flagSecondary != 0 {
			continue
		}
		seats := clientSeats{c, client{n, d}, true}
		at, held := seats.held(item)
		if held == nil {
			continue
		}
		l := c.loans.at(at)
		h := Holder{UUID: d.uuid, Borrowed: int64(l.borrowed), Licensed: int64(l.licensed)}
		h.Surplus, h.Freed, h.Freeing = c.isSurplus(held), c.isFreed(held), c.freeingWay(at, early)
		h.GrantOver = held.grantEnd() <= c.second
		c.streams(seats.cl, func(_ uint32, d *deviceRow) bool {
			if first := int64(d.firstSeen) * calendar.DaySeconds; h.FirstSeen == 0 || first < h.FirstSeen {
				h.FirstSeen = first
			}
			h.LastSeen = max(h.LastSeen, int64(d.lastSeen))
			return true
		})
		h.LastUse, h.Taken, h.IdleSeconds = seats.lastUse(item), int64(seats.taken(item)), seats.idleSeconds(at)
		visit(&h)
	}
	if end == c.deviceTable.Rows() {
		return 0
	}
	return end
}
