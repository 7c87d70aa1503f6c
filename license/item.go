package license

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"muster/internal/calendar"
)

// Limits of an item. Relations between them are asserted in TestLimits.
const (
	QuotaMax  = 1_000_000_000_000_000 // so that 1000 × quota fits an int64 [CDEV-2]
	CreditMax = 1_000_000_000         // so that it fits the 32 bits of a grant [SCAN-4]
	ListMax   = 64                    // entries of Versions, Modules, Networks, ExtraSuffixes
	// MachinesPerUserMax leaves each machine of a user two of the 32 streams that a server remembers [USER-1].
	MachinesPerUserMax = 16
	DomainsMax         = 256 // entries of Domains
)

const (
	day = calendar.DaySeconds

	durationMax       = 3650 * day
	activeTimeMin     = 30 // seconds; below it a lease would end between two check-ins
	defaultGrace      = 7 * day
	defaultOfflineFor = 7 * day
	defaultActiveTime = 15 * 60
	concurrentGrant   = 3600 // while the overuse budget lasts
	ownDefault        = -1   // of Tolerance, FreeCap, OveruseBudget and SlotCeiling

	// usesPerSecond is more than any machine scans or prints, so a device that reports more is not honest.
	usesPerSecond = 10_000
	slotSeconds   = 180
)

// Item is one license item: what may be used, how much of it, and how its use is counted (docs/sell/license-models.md). NewItem
// fills in the defaults; a literal has none.
type Item struct {
	ID          string // [A-Za-z0-9._-]{1,32}, unique in its file
	Description string // up to 200 printable characters
	Product     string // product code, [A-Za-z0-9._-]{1,64}

	Versions   []uint16 // major versions; empty = any
	Edition    string   // [A-Za-z0-9._-]{1,32}; "" = any
	Deployment string   // browser, mobile, server, desktop, embedded; "" = any
	Modules    []string // [A-Za-z0-9._-]{1,32} each, or NoModule; empty = all; of Page: core, webcam, pdfr, ocr [PAGE-1]

	ChargeWay ChargeWay
	Quota     uint64 // in the unit of the charge way; 0 is legal: only history is kept
	Start     int64  // first second of validity, unix seconds UTC
	Expiry    int64  // first second after validity, unix seconds UTC

	Grace int64 // seconds served after Expiry; default 7 days [EXH-3]
	// OfflineFor is for how many seconds a grant lasts offline: of Scan, Page and Domain, default 7 days [GRANT-1]; of the
	// device ways at most, 0 for their active time [DEV-6].
	OfflineFor int64
	Tolerance  int16 // percent over the quota; -1 = the charge way's own: see TolerancePercent

	FromFirstUse bool   // device ways: it only flags grants before the first report, since every use renews a seat
	DependsOn    string // id of an item of the same file, or "LicenseId/ItemId" [ERR-1]

	Networks      []netip.Prefix // client networks that are served; empty = all
	Domains       []string       // domain way: the domains licensed, lower case [DOM-1]
	ExtraSuffixes []string       // domain way: multi-tenant suffixes beside the public list, lower case [DOM-1]

	FreeCap       int64  // device ways, and with Borrow: seats freed early in 30 days; -1 = not named [DEV-4]
	OveruseBudget int64  // concurrent ways: device-slots or instance-slots; -1 = default: see OveruseSlots [CDEV-2]
	SlotCeiling   int64  // scan and page: what one device counts in a slot; -1 = default: see SlotCeilingUses [SCAN-3]
	Credit        uint32 // scan and page: uses that the server sets aside for a device; 0 = not named, any number is used before it is reported [SCAN-4]
	ActiveTime    int64  // server way: seconds of a lease, default 15 minutes; 0 for all others [SRVR-1]

	// MachineBound: a grant holds only on the machine that it was given to, where the platform tells machines apart; a
	// process on another one is a copy [CLI-13]. "Machine: bound" in the text.
	MachineBound bool

	Values       Values `json:",omitempty"` // the vendor's own [VAL-1]
	UpdatesUntil int64  `json:",omitempty"` // releases of the application from this unix second on are refused; 0: none is [OWN-1]
	Borrow       int64  `json:",omitempty"` // server and concurrent ways: seconds for which a seat can be borrowed, whole days [BORROW-1]
	Every        Every  `json:",omitempty"` // scan and page: how often the quota starts again [PER-1]

	// MachinesPerUser limits the machines on which one person has a seat. 0: not named, see UserMachines [USER-1].
	MachinesPerUser uint8 `json:",omitempty"`

	// Tokens makes a concurrent-instance item a token pool, and names its Modules [MOD-3].
	Tokens []ModuleCost `json:",omitempty"`
	// UndatedRefused applies UpdatesUntil also to applications that state no day of release. "Undated: refused" in the
	// text [FILE-7].
	UndatedRefused bool `json:",omitempty"`

	Revoked bool // withdrawn by the vendor: 113
}

// NewItem is an item of a charge way with every default filled in. Concurrent instances are for the server deployment
// only, except in token pools [INST-1]. The zero charge way may be given when it is not known yet.
func NewItem(way ChargeWay) Item {
	it := Item{
		Grace: defaultGrace, OfflineFor: way.defaultOfflineFor(),
		Tolerance: ownDefault, FreeCap: ownDefault, OveruseBudget: ownDefault, SlotCeiling: ownDefault,
	}
	it.setChargeWay(way)
	return it
}

// setChargeWay also fills in the defaults that only this way has, where nothing was said yet.
func (it *Item) setChargeWay(way ChargeWay) {
	it.ChargeWay = way
	if way == Server && it.ActiveTime == 0 {
		it.ActiveTime = defaultActiveTime
	}
	if way == ConcurrentInstance && it.Deployment == "" {
		it.Deployment = "server"
	}
}

// End is the unix second from which the item serves no device [EXH-3].
func (it Item) End() int64 { return min(it.Expiry+it.Grace, timeMax) }

// Perpetual reports whether the item has no expiry.
func (it Item) Perpetual() bool { return it.Expiry == timeMax }

// TolerancePercent is the tolerance in force: the item's own, or else 5 for scan and page [SCAN-2], 10 for the device
// ways [DEV-3], 0 for all others. With Credit it is 0: uses are taken from the quota before they happen [SCAN-4].
func (it Item) TolerancePercent() uint64 {
	switch {
	case it.ChargeWay.BySlot() || it.ChargeWay == Domain: // these have an overuse budget, or no limit
		return 0
	case it.Tolerance >= 0:
		return uint64(it.Tolerance)
	case it.Credit > 0:
		return 0
	}
	return it.ChargeWay.tolerancePercent()
}

// Limit is the quota with its tolerance, rounded half up: the first use that would go above it is refused with 120
// [SCAN-2], [DEV-3]. It stops at the largest uint64.
func (it Item) Limit() uint64 {
	percent := it.TolerancePercent()
	hundreds, rest := it.Quota/100, it.Quota%100
	over, extra := bits.Mul64(hundreds, percent)
	extra, carry1 := bits.Add64(extra, (rest*percent+50)/100, 0)
	limit, carry2 := bits.Add64(it.Quota, extra, 0)
	if over|carry1|carry2 != 0 {
		return math.MaxUint64
	}
	return limit
}

// ProtectsSeats reports whether a seat that a device gives back may have to wait for the end of its grant. That needs
// the term FreeCap: the first release freed all seats at once [DEV-6], [FILE-6].
func (it Item) ProtectsSeats() bool { return it.ChargeWay.countsDevices() && it.FreeCap != ownDefault }

// FreeCapSeats is how many seats the operator may free by hand in 30 days: FreeCap, or else a tenth of the quota, but at
// least one, so that the stolen laptop of a small team can be dealt with [DEV-4]. With ProtectsSeats, seats that devices
// give back before their grants end count too [DEV-6].
func (it Item) FreeCapSeats() uint64 {
	if it.FreeCap >= 0 {
		return uint64(it.FreeCap)
	}
	return freeCapDefault(it.Quota)
}

func freeCapDefault(quota uint64) uint64 { return max(1, quota/10) }

// OfflineLimit is after how many seconds without contact a grant ends at the latest; 0: with the seat [GRANT-1], [DEV-6].
func (it Item) OfflineLimit() int64 {
	if it.ChargeWay.Leased() { // these ways ignore OfflineFor
		return it.GrantSeconds()
	}
	return it.OfflineFor
}

// GrantSeconds is how long a grant lasts without contact at most, unless its seat is borrowed [GRANT-1].
func (it Item) GrantSeconds() int64 {
	period := int64(it.ChargeWay.Period() / time.Second)
	switch {
	case it.ChargeWay == Server:
		return it.ActiveTime
	case it.ChargeWay.BySlot() && it.OveruseSlots() == 0:
		return 2 * slotSeconds
	case it.ChargeWay.BySlot():
		return concurrentGrant
	case period > 0 && (it.OfflineFor == 0 || it.OfflineFor > period):
		return period
	}
	return it.OfflineFor
}

// BindsMachines reports whether the term "Machine: bound" can mean something for the item.
func (it Item) BindsMachines() bool { return it.ChargeWay != Domain && it.Deployment != "browser" }

// UserMachines is how many machines one user can have, 0 for any number. A seat that is bound to a machine stays so when
// the application names a user. So do servers and instances, which are sold by the machine [USER-1].
func (it Item) UserMachines() int {
	if it.MachinesPerUser == 0 && (it.MachineBound || it.ChargeWay == Server || it.ChargeWay == ConcurrentInstance) {
		return 1
	}
	return int(it.MachinesPerUser)
}

// SlotCeilingUses is how many scans or pages one device may count in a slot of three minutes: SlotCeiling, or else what no
// machine can do. Gateways report for many devices, so a share of the quota would not tell honest use from other. What
// lies above is disputed [SCAN-3].
func (it Item) SlotCeilingUses() uint64 {
	if it.SlotCeiling > 0 {
		return uint64(it.SlotCeiling)
	}
	return usesPerSecond * slotSeconds
}

// OveruseSlots is the budget of device-slots or instance-slots above the quota: OveruseBudget, or else 1000 × quota
// [CDEV-2], [INST-2].
func (it Item) OveruseSlots() uint64 {
	if it.OveruseBudget >= 0 {
		return uint64(it.OveruseBudget)
	}
	return 1000 * min(it.Quota, QuotaMax)
}

// CoversRelease reports whether the item is for a release of the application, by its day since 1970. An application that
// states no day, 0, is covered unless the item refuses undated ones [OWN-1], [FILE-7].
func (it Item) CoversRelease(released uint32) bool {
	if released == 0 && it.refusesUndated() {
		return false
	}
	return coversRelease(it.UpdatesUntil, released)
}

func (it Item) refusesUndated() bool { return it.UndatedRefused && it.UpdatesUntil != 0 }

func coversRelease(updatesUntil int64, released uint32) bool {
	return updatesUntil == 0 || int64(released)*day < updatesUntil
}

// BorrowEnd is the unix second until which a seat can be borrowed at another one: the end of the last day that the term
// Borrow reaches [BORROW-1].
func (it Item) BorrowEnd(at int64) int64 { return ((at+it.Borrow)/day + 1) * day }

func always(*Item) bool { return true }

// namesOffline leaves the default out where it does not say how long grants last.
func namesOffline(it *Item) bool {
	return it.OfflineFor != it.ChargeWay.defaultOfflineFor() || !it.ChargeWay.countsDevices() && !it.ChargeWay.Leased()
}

func parseText(s string) (string, error) { return s, nil }

// itemFields is the grammar of one license item.
var itemFields = []fieldRule[Item]{
	textField("ItemId", required, func(it *Item) *string { return &it.ID }),
	textField("Description", optional, func(it *Item) *string { return &it.Description }),
	textField("Product", required, func(it *Item) *string { return &it.Product }),
	listField("Versions", func(it *Item) *[]uint16 { return &it.Versions }, parseVersion),
	textField("Edition", optional, func(it *Item) *string { return &it.Edition }),
	textField("Deployment", optional, func(it *Item) *string { return &it.Deployment }),
	listField("Modules", func(it *Item) *[]string { return &it.Modules }, parseText).unless((*Item).IsTokenPool),
	listField("Tokens", func(it *Item) *[]ModuleCost { return &it.Tokens }, parseModuleCost),
	{
		name: "ChargeWay", required: true,
		read: func(it *Item, s string) error {
			way, err := ParseChargeWay(s)
			it.setChargeWay(way)
			return err
		},
		write: func(it *Item) []string { return one(it.ChargeWay.String(), true) },
	},
	{
		name: "Quota", required: true,
		read:  func(it *Item, s string) (err error) { it.Quota, err = parseCountUpTo(s, QuotaMax); return err },
		write: func(it *Item) []string { return one(strconv.FormatUint(it.Quota, 10), true) },
	},
	timeField("Start", required, false, func(it *Item) *int64 { return &it.Start }),
	timeField("Expiry", required, true, func(it *Item) *int64 { return &it.Expiry }),
	durationField("Grace", func(it *Item) *int64 { return &it.Grace }, always),
	durationField("OfflineFor", func(it *Item) *int64 { return &it.OfflineFor }, namesOffline),
	countField("Tolerance", 100, func(it *Item) *int16 { return &it.Tolerance }),
	boolField("FromFirstUse", func(it *Item) *bool { return &it.FromFirstUse }),
	textField("DependsOn", optional, func(it *Item) *string { return &it.DependsOn }),
	listField("Networks", func(it *Item) *[]netip.Prefix { return &it.Networks }, parseNetwork),
	listField("Domains", func(it *Item) *[]string { return &it.Domains }, parseText),
	listField("ExtraSuffixes", func(it *Item) *[]string { return &it.ExtraSuffixes }, parseText),
	countField("FreeCap", QuotaMax, func(it *Item) *int64 { return &it.FreeCap }),
	countField("OveruseBudget", 1000*QuotaMax, func(it *Item) *int64 { return &it.OveruseBudget }),
	countField("SlotCeiling", QuotaMax, func(it *Item) *int64 { return &it.SlotCeiling }),
	{
		name: "Credit",
		read: func(it *Item, s string) error {
			n, err := parseCountUpTo(s, CreditMax)
			if err == nil && n == 0 {
				err = errors.New("is above zero; leave the line out to have devices use any number before they report it")
			}
			it.Credit = uint32(n)
			return err
		},
		write: func(it *Item) []string { return one(strconv.FormatUint(uint64(it.Credit), 10), it.Credit > 0) },
	},
	durationField("ActiveTime", func(it *Item) *int64 { return &it.ActiveTime }, func(it *Item) bool { return it.ActiveTime != 0 }),
	{
		name: "Machine",
		read: func(it *Item, s string) error {
			if s != "bound" && s != "any" {
				return fmt.Errorf("%q is neither bound nor any", s)
			}
			it.MachineBound = s == "bound"
			return nil
		},
		write: func(it *Item) []string { return one("bound", it.MachineBound) },
	},
	listField("Values", func(it *Item) *[]Value { return (*[]Value)(&it.Values) }, parseValue),
	{
		name: "UpdatesUntil",
		read: func(it *Item, s string) (err error) {
			if it.UpdatesUntil, err = ParseTime(s, true); err != nil || len(s) != len(time.DateOnly) || it.UpdatesUntil <= 0 {
				return fmt.Errorf("%q is not a day from 1970 on; write the last day of updates as 2027-12-31", s)
			}
			return nil
		},
		write: func(it *Item) []string { return one(DayBefore(it.UpdatesUntil), it.UpdatesUntil != 0) },
	},
	{
		name: "Undated",
		read: func(it *Item, s string) error {
			if s != "refused" && s != "allowed" {
				return fmt.Errorf("%q is neither refused nor allowed", s)
			}
			it.UndatedRefused = s == "refused"
			return nil
		},
		write: func(it *Item) []string { return one("refused", it.refusesUndated()) },
	},
	durationField("Borrow", func(it *Item) *int64 { return &it.Borrow }, func(it *Item) bool { return it.Borrow != 0 }),
	{
		name:  "Every",
		read:  func(it *Item, s string) (err error) { it.Every, err = ParseEvery(s); return err },
		write: func(it *Item) []string { return one(it.Every.String(), it.Every != 0) },
	},
	{
		name: "MachinesPerUser",
		read: func(it *Item, s string) error {
			n, err := parseCountUpTo(s, MachinesPerUserMax)
			if err == nil && n == 0 {
				err = errors.New("is above zero; leave the line out for no limit")
			}
			it.MachinesPerUser = uint8(n)
			return err
		},
		write: func(it *Item) []string { return one(strconv.Itoa(int(it.MachinesPerUser)), it.MachinesPerUser > 0) },
	},
	boolField("Revoked", func(it *Item) *bool { return &it.Revoked }),
}

// Fields are the lines of the item in a license text. ParseItem reads them back.
func (it Item) Fields() []Field { return writeFields(itemFields, &it) }

// ParseItem makes an item of its fields, under the names and in the forms that a license text has, with defaults for
// what is not said. The error lists every fault, one *Error a line.
func ParseItem(fields []Field) (Item, error) {
	it, faults := readItem(section{fields: fields})
	return it, joinFaults(append(faults, unreported(it.check(), faults)...))
}

func readItem(from section) (Item, []*Error) {
	it := NewItem(0)
	faults := readFields(itemFields, &it, from)
	if !slices.ContainsFunc(from.fields, func(f Field) bool { return f.Name == "OfflineFor" }) {
		it.OfflineFor = it.ChargeWay.defaultOfflineFor()
	}
	if it.IsTokenPool() {
		it.completeTokenPool(from)
	}
	it.UndatedRefused = it.refusesUndated()
	for _, f := range faults {
		f.Item = it.ID
	}
	return it, faults
}

// unreported leaves out the faults of fields that could not even be read: they would only repeat it.
func unreported(more, reported []*Error) (rest []*Error) {
	type place struct {
		section int
		field   string
	}
	seen := map[place]bool{}
	for _, f := range reported {
		seen[place{f.section, f.Field}] = true
	}
	for _, f := range more {
		if !seen[place{f.section, f.Field}] {
			rest = append(rest, f)
		}
	}
	return rest
}
