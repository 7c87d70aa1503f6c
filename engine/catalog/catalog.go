package catalog

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"muster/internal/itemwords"
	"muster/license"
	"muster/protocol"
)

// Catalog is an immutable snapshot of what may be granted: license files, items,
// projects, settings. An edit makes a new one, which shares with the one before
// what it did not change; readers need no lock.
type Catalog struct {
	Server   license.UUID
	Mode     license.Binding
	Licenses []*License // by ordinal; [0] is nil
	Items    []*Item    // by ordinal; [0] is nil
	Projects []*Project // by ordinal; [0] and deleted ones are nil
	Modules  []string   // by ordinal; [0] is ""
	// Addresses are what goes into license keys, "tcp://host:port" [PRJ-4].
	Addresses []string
	// Vendor keys [FILE-5]: those named at the start, those stored since, and all of them.
	Configured *license.KeyRing
	VendorKeys []license.PublicKey
	Trusted    *license.KeyRing

	identity   license.ServerIdentity
	licensed   [][]uint32  // ordinals of a license's items, by its ordinal
	served     [][]uint32  // ordinals of the projects that an item serves, by its ordinal, ascending
	reserved   [][]Reserve // what projects reserve of an item, by its ordinal [PRJ-7]
	licenseIDs nameIndex
	itemNames  nameIndex
	projectIDs nameIndex
	defaults   nameIndex // project ordinals by organization
	modules    nameIndex
}

// License is an imported license file.
type License struct {
	Ordinal  uint32
	Text     []byte // as it was signed
	Imported int64  // unix seconds
	File     *license.File
	// Suspended says why its items answer 113, or is empty [SRV-2].
	Suspended  string
	Unverified bool // no trusted vendor key verifies the text, which one did at the import
	Archived   bool // not to be listed

	terms map[string]*Terms // of File.Items, by their ids
}

// Unverified counts the license files that no trusted vendor key verifies any more.
func (c *Catalog) Unverified() (n int) {
	for _, l := range c.Licenses {
		if l != nil && l.Unverified {
			n++
		}
	}
	return n
}

// Terms are what an item's license file says about it, with what follows from
// that for its grants. They never change: another revision has terms of its own.
type Terms struct {
	license.Item
	proof, extendedProof Proof // the second one only if the license has extended terms

	// registrable are the domains of a domain item, reduced [DOM-1].
	registrable []string
	Span        int64 // seconds that an authorization or use keeps a seat and its grant
	// Ceiling is what one device may count in a slot, 0: anything [SCAN-3].
	// SlotShare is the part of a slot that one use takes of it, in 2^-48.
	Ceiling, SlotShare uint64
}

// Proof is what a device needs to verify a grant, with its short name.
type Proof struct {
	Bytes []byte
	ID    uint64
}

// ProofFor is the item's proof for a device that knows some terms.
func (t *Terms) ProofFor(known protocol.Terms) *Proof {
	if known&protocol.TermExtended != 0 && t.extendedProof.Bytes != nil {
		return &t.extendedProof
	}
	return &t.proof
}

// Item is a license item on this server.
type Item struct {
	*Terms
	Ordinal uint32
	License *License
	// Removed: a newer revision of the file no longer has the item.
	Removed bool
	// Usage is written by the decider and may be read at any time.
	Usage *Usage

	// GrantModules are the item's modules as its grants name them.
	GrantModules []license.GrantModule
}

func newTerms(i *license.Item) *Terms {
	t := &Terms{Item: *i, Span: grantSpan(i)}
	if i.ChargeWay.Metered() {
		t.Ceiling = i.SlotCeilingUses()
		t.SlotShare = max(1, 1<<48/t.Ceiling)
	}
	return t
}

// grantSpan is the item's active time, lease or OfflineFor [GRANT-1].
func grantSpan(i *license.Item) int64 {
	if period := i.ChargeWay.Period(); period > 0 {
		return int64(period / time.Second)
	}
	switch i.ChargeWay {
	case license.Server:
		return i.ActiveTime
	case license.ConcurrentDevice, license.ConcurrentInstance:
		return 3600
	}
	return i.OfflineFor
}

// Name is the item's name on this server: "LicenseId/ItemId".
func (i *Item) Name() string { return i.License.File.LicenseID + "/" + i.ID }

// overExpiry is how far a grant given shortly before the expiry may reach into the grace. Without it, all devices
// would have to check in at the moment of the expiry, and ever more often before it.
const overExpiry = 3600

// GrantsEnd is the unix second beyond which no grant given now lasts: expiry, or
// the end of the grace that it serves [EXH-3].
func (i *Item) GrantsEnd(now int64) int64 {
	switch {
	case now < i.Expiry-overExpiry:
		return i.Expiry
	case now < i.Expiry:
		return min(i.Expiry+overExpiry, i.End())
	}
	return i.End()
}

// IsTrial reports whether the item's license is a trial.
func (i *Item) IsTrial() bool { return i.License.File.Trial != license.NotTrial }

// State is the item's state at a unix second, in the words of the domain.
func (i *Item) State(now int64) string {
	switch {
	case i.License.Suspended != "":
		return itemwords.Suspended
	case i.Removed:
		return itemwords.Revoked
	}
	return itemwords.StateAt(&i.Item, now)
}

// Usage is an item's shard of counters: written by the decider once a batch,
// read by anyone, alone on its cache lines. Of a quota that starts again, Uses, NotReported, Withdrawn and
// the shares are those of its period [PER-1].
type Usage struct {
	_              [64]byte
	Uses           atomic.Uint64 // scans or pages
	AllUses        atomic.Uint64 // the same in the item's whole life
	PeriodFrom     atomic.Int64  // unix second at which the period began, 0: the quota has none
	Held           atomic.Uint64 // seats held now
	Authorizations atomic.Uint64
	Reports        atomic.Uint64
	Disputed       atomic.Uint64 // above the ceiling, not decided yet [SCAN-3]
	SetAside       atomic.Uint64 // scans or pages that devices may have used and not reported yet [SCAN-4]
	NotReported    atomic.Uint64 // those whose grants ended before they were reported
	Withdrawn      atomic.Uint64 // counted, and then rejected by the operator
	Unlimited      atomic.Uint64 // grants of applications that do not hold to what is set aside
	Overuse        atomic.Uint64 // drawn from the budget, of items that count by slot [CDEV-2]
	Waiting        atomic.Uint64 // devices in the queue for a seat [WAIT-1]
	Waits          atomic.Uint64 // that ever joined it
	WaitsGivenUp   atomic.Uint64 // that left it without a seat
	WaitSeconds    atomic.Uint64 // that all have waited who left it
	shares         sync.Map      // *ShareUsage by project ordinal
	modules        sync.Map      // tokens that are held, as *atomic.Uint64 by module ordinal [MOD-3]
	_              [64]byte
}

// ShareUsage is the part of an item's usage that came through one project [PRJ-2].
type ShareUsage struct {
	Uses   atomic.Uint64
	Credit atomic.Uint64 // scans or pages that are set aside, or were not reported, less those that were rejected
	Held   atomic.Uint64
}

// UsedBy is what a project uses of the item: seats held, or scans and pages.
func (i *Item) UsedBy(p *Project) uint64 {
	if i.TakesSeats() {
		return i.Usage.Of(p.Ordinal).Held.Load()
	}
	return i.Usage.Of(p.Ordinal).Uses.Load() + i.Usage.Of(p.Ordinal).Credit.Load()
}

// AddShare makes the usage through a project, and shows it to readers.
func (u *Usage) AddShare(project uint32) *ShareUsage {
	share := &ShareUsage{}
	u.shares.Store(project, share)
	return share
}

// Of is the usage through a project, zero if there was none.
func (u *Usage) Of(project uint32) *ShareUsage {
	if share, ok := u.shares.Load(project); ok {
		return share.(*ShareUsage)
	}
	return &ShareUsage{}
}

// Project is a set of items that a license key opens [PRJ-1].
type Project struct {
	Ordinal      uint32
	ID           string
	Name         string
	Organization string
	Items        []*Item // in usage order [PRJ-6]
	Custom       bool    // the order was set by the operator
	Password     string
	Generation   uint32        // of the password; tickets carry it
	Old          []OldPassword // still valid for a grace [PRJ-3]
	ProjectSettings
	Created  int64
	Revision uint64 // index of the journal entry that last wrote it
	// RevisionMark changes with each revision of one of its licenses, and with DeviceLabels. It is 0 while none was
	// revised and labels are off.
	RevisionMark uint8
}

// ProjectSettings are the operator's settings of a project. They are stored as they are, so a new one needs a row in
// newerFields.
type ProjectSettings struct {
	Validation Validation `json:"validation,omitzero"` // who may use it [PRJ-5]
	Shares     []Share    `json:"shares,omitempty"`    // of its items, where the operator set one [PRJ-7]
	// NewDevicesMax is how many unknown devices it accepts per day of UTC; 0: any number.
	NewDevicesMax uint64    `json:"newDevicesMax,omitempty"`
	DeviceLabels  bool      `json:"deviceLabels,omitempty"` // devices may send their labels
	NoBorrowing   bool      `json:"noBorrowing,omitempty"`  // the operator has forbidden borrowing [BORROW-1]
	Allow         AllowList `json:"allow,omitempty"`        // [USER-2]
	// IdleSeconds is the time without use after which a floating seat goes to a waiter; 0: never [USER-3].
	IdleSeconds int64  `json:"idleSeconds,omitempty"`
	ShowHolders bool   `json:"showHolders,omitempty"` // to whoever has the license key [TOOL-2]
	Receipt     string `json:"receipt,omitempty"`     // of the vendor's activation server; it means nothing here
	Disabled    bool   `json:"disabled,omitempty"`
	Archived    bool   `json:"archived,omitempty"` // disabled, and not to be listed
	Default     bool   `json:"default,omitempty"`  // of its organization
}

// LabelsMark is the bit of a RevisionMark that DeviceLabels flips. Revisions change only this bit after 64 steps.
const LabelsMark = 1 << 6

func (p *Project) revisionMark() (mark uint8) {
	if p.DeviceLabels {
		mark = LabelsMark
	}
	counted := map[uint32]bool{}
	for _, item := range p.Items {
		if l := item.License; l.File.Revision > 1 && !counted[l.Ordinal] {
			counted[l.Ordinal] = true
			mark += uint8(l.File.Revision - 1)
		}
	}
	return mark
}

// Share is a project's part of an item that serves others too [PRJ-7], in the
// unit of the item's quota.
type Share struct {
	Item    uint32  `json:"item"`              // ordinal
	Reserve uint64  `json:"reserve,omitempty"` // kept free for the project
	Cap     *uint64 `json:"cap,omitempty"`     // the project gets no more; nil: no cap
}

// Reserve is what one project has reserved of an item.
type Reserve struct {
	Project uint32 // ordinal
	Amount  uint64
}

// CapOf is the most that the project gets of an item.
func (p *Project) CapOf(i *Item) uint64 {
	for _, s := range p.Shares {
		if s.Item == i.Ordinal && s.Cap != nil {
			return *s.Cap
		}
	}
	return math.MaxUint64
}

// OldPassword is a replaced session password that is valid until a second.
type OldPassword struct {
	Password   string
	Generation uint32
	Until      int64
}

// GenerationValid says whether tickets of a password generation are accepted.
func (p *Project) GenerationValid(generation uint32, now int64) bool {
	return generation == p.Generation || slices.ContainsFunc(p.Old, func(o OldPassword) bool {
		return o.Generation == generation && now < o.Until
	})
}

// Project finds a project by its id.
func (c *Catalog) Project(id string) (*Project, bool) { return named(&c.projectIDs, c.Projects, id) }

// DefaultProject finds an organization's default project [CLI-1].
func (c *Catalog) DefaultProject(organization string) (*Project, bool) {
	return named(&c.defaults, c.Projects, organization)
}

// License finds an imported license file by its license id.
func (c *Catalog) License(id string) (*License, bool) { return named(&c.licenseIDs, c.Licenses, id) }

// ItemByName finds an item by its name "LicenseId/ItemId".
func (c *Catalog) ItemByName(name string) (*Item, bool) { return named(&c.itemNames, c.Items, name) }

func named[T any](index *nameIndex, list []*T, name string) (*T, bool) {
	ordinal, ok := index.find(name)
	if !ok {
		return nil, false
	}
	return list[ordinal], true
}

// ItemProjects are the ordinals of the projects that an item serves, ascending.
func (c *Catalog) ItemProjects(i *Item) []uint32 { return at(c.served, i.Ordinal) }

// LicenseItems are the ordinals of a license's items: those of its file, and
// those that a newer revision has removed.
func (c *Catalog) LicenseItems(l *License) []uint32 { return at(c.licensed, l.Ordinal) }

// ItemAt finds an item by its ordinal, nil if there is none.
func (c *Catalog) ItemAt(ordinal uint32) *Item { return at(c.Items, ordinal) }

// ProjectAt finds a project by its ordinal, nil if there is none.
func (c *Catalog) ProjectAt(ordinal uint32) *Project { return at(c.Projects, ordinal) }

// Reserves are what projects have reserved of an item [PRJ-7].
func (c *Catalog) Reserves(i *Item) []Reserve { return at(c.reserved, i.Ordinal) }

// All are the elements of a list by ordinal, without those that there are none of.
func All[T any](list []*T) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for _, t := range list {
			if t != nil && !yield(t) {
				return
			}
		}
	}
}

// at is an element of a list by ordinal, zero if there is none.
func at[T any](list []T, ordinal uint32) (t T) {
	if ordinal < uint32(len(list)) {
		t = list[ordinal]
	}
	return t
}

// defaultOrder sorts items into the default usage order [PRJ-6]: nearest expiry,
// most specific permit, least restrictive charge way, larger quota, item name.
func defaultOrder(a, b *Item) int {
	order := cmp.Or(
		cmp.Compare(a.Expiry, b.Expiry),
		pinned(b)-pinned(a),
		restriction(a.ChargeWay)-restriction(b.ChargeWay),
		cmp.Compare(b.Quota, a.Quota),
	)
	if order == 0 {
		order = strings.Compare(a.Name(), b.Name())
	}
	return order
}

// pinned counts how many of version, edition, deployment and modules an item fixes.
func pinned(i *Item) (n int) {
	for _, set := range []bool{len(i.Versions) > 0, i.Edition != "", i.Deployment != "", len(i.Modules) > 0} {
		if set {
			n++
		}
	}
	return n
}

// restriction ranks charge ways: domain, server, device, concurrent, metered.
func restriction(w license.ChargeWay) int {
	switch w {
	case license.Domain:
		return 0
	case license.Server:
		return 1
	case license.ConcurrentDevice, license.ConcurrentInstance:
		return 3
	case license.Scan, license.Page:
		return 4
	}
	return 2
}

// Limits of a catalog. Each has a defined answer when it is reached.
const (
	// ProjectsMax and ItemsMax bound the projects and items that a server ever
	// had: rows hold their ordinals in 16 bits, and none is used twice.
	ProjectsMax = 1<<16 - 1
	ItemsMax    = 1<<16 - 1
	// passwordsMax bounds a project's password generations: tickets carry them in
	// 16 bits.
	passwordsMax = 1<<16 - 1
	// ProjectItemsMax bounds the items of a project.
	ProjectItemsMax = 1000
)

// MustBeOrdinal panics at an ordinal that no server gives out, before a list is made as
// long as it says. It stands only in a state that somebody has made up, such as a
// backup that is being verified.
func MustBeOrdinal(ordinal uint32) {
	if ordinal > max(ProjectsMax, ItemsMax) {
		panic(fmt.Sprintf("catalog: ordinal %d is beyond all limits", ordinal))
	}
}
