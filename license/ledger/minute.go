package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

// Minute is what a leaf says [LEDG-1].
type Minute struct {
	Time     int64  // when it was closed, unix seconds
	Position uint64 // journal entry that closed it
	Chain    Hash   // over all grants that were signed until then
	Clock    ClockSteps
	Rewinds  []Rewind
	// Items are hashes of the totals of those items of which something was counted since the
	// minute before. The minute that a statement closes has all.
	Items []Hash
}

// ItemTotals are the sums of all history of an item.
type ItemTotals struct {
	Item uint32 // its number on the server
	Totals
}

// Totals are sums of all history.
type Totals struct {
	Uses           uint64 `json:"uses"`           // the number of scans or pages
	Authorizations uint64 `json:"authorizations"` // how many check-ins were granted
	Reports        uint64 `json:"reports"`        // how many reports of use were counted
	// Device-slots or instance-slots drawn from the overuse budget [CDEV-2].
	Overuse uint64 `json:"overuse"`
	Undated uint64 `json:"undated"` // how many report lines had an impossible time [SLOT-1]
	Devices uint64 `json:"devices"` // how many devices were ever authorized
	// Scans or pages above a device's ceiling that await the operator's decision [SCAN-3].
	Disputed uint64 `json:"disputed"`
	// Disputed scans or pages that the operator accepted; they are part of uses.
	Accepted  uint64 `json:"accepted"`
	Rejected  uint64 `json:"rejected"`            // disputed scans or pages that the operator rejected
	Withdrawn uint64 `json:"withdrawn,omitempty"` // the part of uses that the operator rejected after it was counted
	// Scans or pages of a Credit that devices may have used, and can still report [SCAN-4].
	SetAside uint64 `json:"setAside,omitempty"`
	// Scans or pages of a Credit that were not reported when grants ended; they count as used.
	NotReported uint64 `json:"notReported,omitempty"`
	Unlimited   uint64 `json:"unlimited,omitempty"` // how many grants went to applications that ignore the Credit
}

// ClockSteps are the earlier clocks that the operator has accepted.
type ClockSteps struct {
	Count   uint64
	Seconds uint64 // sum of the steps back, seconds
}

// Rewind says that a device knew of minutes that the server no longer has [LEDG-3].
type Rewind struct {
	Found int64 `json:"found"` // when the first device said so, unix seconds
	From  int64 `json:"from"`  // the newest minute that is there, unix seconds; 0: none
	To    int64 `json:"to"`    // the newest one that a device knows and that is missing
	// Common is how many minutes the server has of the time before, Minutes how many more a
	// device knows.
	Common  int64 `json:"common"`
	Minutes int64 `json:"minutes"`
}

// minuteVersion is the first byte of a leaf.
const minuteVersion = 1

// AppendBinary appends the leaf. Numbers are varints (encoding/binary), frozen: version 1,
// time, position, chain 32 bytes, clock steps and their seconds, then with a count before them
// the rewinds (found, from, to, common, minutes), and the items, 32 bytes each.
func (m *Minute) AppendBinary(b []byte) []byte {
	b = binary.AppendUvarint(append(b, minuteVersion), uint64(m.Time))
	b = binary.AppendUvarint(b, m.Position)
	b = append(b, m.Chain[:]...)
	b = binary.AppendUvarint(binary.AppendUvarint(b, m.Clock.Count), m.Clock.Seconds)
	b = binary.AppendUvarint(b, uint64(len(m.Rewinds)))
	for _, r := range m.Rewinds {
		for _, v := range [...]int64{r.Found, r.From, r.To, r.Common, r.Minutes} {
			b = binary.AppendUvarint(b, uint64(v))
		}
	}
	b = binary.AppendUvarint(b, uint64(len(m.Items)))
	b = slices.Grow(b, len(m.Items)*len(Hash{}))
	for i := range m.Items {
		b = append(b, m.Items[i][:]...)
	}
	return b
}

// Hash is the leaf's hash, made in a buffer that is returned to be used again.
func (m *Minute) Hash(buffer []byte) (Hash, []byte) {
	buffer = m.AppendBinary(buffer[:0])
	return tlog.RecordHash(buffer), buffer
}

// Hash is SHA-256 of the item's number and its totals in the order of [Totals], as varints,
// frozen. The last four are left out where all of them are 0: older servers did not have them.
// A statement has it in the place of an item that is another vendor's.
func (i *ItemTotals) Hash() Hash {
	var short [14 * binary.MaxVarintLen64]byte
	b := binary.AppendUvarint(short[:0], uint64(i.Item))
	fields := i.fields()
	if i.SetAside+i.NotReported+i.Unlimited+i.Withdrawn == 0 {
		fields = fields[:9]
	}
	for _, f := range fields {
		b = binary.AppendUvarint(b, *f.at)
	}
	return sha256.Sum256(b)
}

type totalsField struct {
	name string
	at   *uint64
}

// fields are the sums with their names in a statement, in the order of a leaf.
func (t *Totals) fields() []totalsField {
	return []totalsField{
		{"Uses", &t.Uses}, {"Authorizations", &t.Authorizations}, {"Reports", &t.Reports},
		{"Overuse", &t.Overuse}, {"Undated", &t.Undated}, {"Devices", &t.Devices},
		{"Disputed", &t.Disputed}, {"Accepted", &t.Accepted}, {"Rejected", &t.Rejected},
		{"SetAside", &t.SetAside}, {"NotReported", &t.NotReported}, {"Unlimited", &t.Unlimited}, {"Withdrawn", &t.Withdrawn},
	}
}

// Hash is a hash of the tree.
type Hash = tlog.Hash

// BlockMinutes is how many minutes make a block, whose hash is kept: so a proof reads some
// thousand hashes and not all of them.
const (
	BlockMinutes = 1 << blockLevel
	blockLevel   = 8
)

// Tree reads the tree that a server keeps.
type Tree struct {
	Size   int64            // minutes
	Minute func(int64) Hash // of a minute, from 0
	Block  func(int64) Hash // of a full block, from 0

	spans []Hash // of the first subtrees of spanLevel, see Prepare
}

// A subtree of spanLevel has 128 blocks: the minutes of three weeks.
const spanLevel = blockLevel + 7

// Prepare hashes one more part of a large tree, and says whether it is done. After that, each proof takes some hundred
// hashes, also after many years. Proofs are the same without it.
func (t *Tree) Prepare() (done bool) {
	n := int64(len(t.spans))
	if n >= t.Size>>spanLevel {
		return true
	}
	t.spans = append(t.spans, t.above(spanLevel, n))
	return false
}

// Root is the root hash.
func (t *Tree) Root() (Hash, error) { return tlog.TreeHash(t.Size, t) }

// ProveMinute proves that a minute is in the tree.
func (t *Tree) ProveMinute(n int64) ([]Hash, error) { return tlog.ProveRecord(t.Size, n, t) }

// ProveSince proves that the tree goes on from what it was with fewer minutes.
func (t *Tree) ProveSince(size int64) ([]Hash, error) { return tlog.ProveTree(t.Size, size, t) }

// BlockHash is the hash of a full block, made of its minutes.
func (t *Tree) BlockHash(n int64) Hash { return t.above(blockLevel, n) }

// ReadHashes implements [tlog.HashReader].
func (t *Tree) ReadHashes(indexes []int64) ([]Hash, error) {
	hashes := make([]Hash, len(indexes))
	for i, index := range indexes {
		hashes[i] = t.node(tlog.SplitStoredHashIndex(index))
	}
	return hashes, nil
}

func (t *Tree) node(level int, n int64) Hash {
	switch level {
	case 0:
		return t.Minute(n)
	case blockLevel:
		return t.Block(n)
	case spanLevel:
		if n < int64(len(t.spans)) {
			return t.spans[n]
		}
	}
	return t.above(level, n)
}

func (t *Tree) above(level int, n int64) Hash {
	return tlog.NodeHash(t.node(level-1, 2*n), t.node(level-1, 2*n+1))
}
