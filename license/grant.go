package license

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// Grant is what one device was granted, as a signed leaf records it [CLI-1].
type Grant struct {
	Client      [16]byte // client UUID
	Project     string   // project id
	LicenseID   string
	ItemID      string
	Revision    uint32 // of the license file
	Item        uint32 // the server's ordinal of the item; reports name it
	ChargeWay   ChargeWay
	Flags       GrantFlags
	Instances   uint32
	Issued      int64  // server's clock, unix seconds
	ActiveUntil int64  // unix seconds; the grant ends here [GRANT-1]
	BootClock   uint64 // the device's boot clock at its request, milliseconds: with Issued it dates the device's clock
	Modules     []GrantModule
	// Credit is how many uses the server sets aside for the device at most: it may use no more than it
	// was given, connected or not. 0: any number [SCAN-4].
	Credit uint32
	// Machine is the mark of the machine that the grant was given to, and holds on; 0: any [CLI-13].
	Machine uint64

	// These are not in the leaf: [Proof.Verify] takes them from what the vendor signed for the item.
	Expires    int64 // unix seconds; 0: the license has no end
	GraceUntil int64 // unix seconds; the days of grace end here. 0 as Expires
	Quota      uint64
	Edition    string // "": any
	Values     Values // the vendor's own [VAL-1]
	// UpdatesUntil is the unix second from which releases of the application are not covered; 0: all are [OWN-1].
	UpdatesUntil int64
	BorrowFor    int64 // seconds for which the seat can be borrowed; 0: it can't [BORROW-1]
	Every        Every // how often the quota starts again [PER-1]
}

// GrantModule is a module that the device may use, with the ordinal that its
// reports name.
type GrantModule struct {
	Ordinal uint16
	Name    string
}

// ModuleOrdinal is how reports name a module; "" is none in particular. False means that the
// grant does not allow it. One without modules allows every module, and names none.
func (g *Grant) ModuleOrdinal(name string) (uint16, bool) {
	if name == "" || len(g.Modules) == 0 {
		return 0, true
	}
	i := slices.IndexFunc(g.Modules, func(m GrantModule) bool { return m.Name == name })
	if i < 0 {
		return 0, false
	}
	return g.Modules[i].Ordinal, true
}

// GrantFlags say what a device should know about its grant.
type GrantFlags uint8

// The flags, frozen.
const (
	GrantInGrace GrantFlags = 1 << iota // the item has expired and serves its grace [EXH-3]
	GrantFirstUse
	GrantClockBack // the server's operator has accepted an earlier clock at some time
	GrantBorrowed  // the seat is borrowed until the grant ends [BORROW-1]
	// GrantDeviceLicense marks the grant of a [DeviceLicense]. Its Item is a serial number, and its Credit all the uses
	// that it has [ALONE-3].
	GrantDeviceLicense
)

// Leaves of the second version have terms that devices of the first release do not know: only those get one that say so.
const (
	grantVersion      = 1
	grantVersionTerms = 2
)

// AppendBinary appends the leaf: version 1, client 16, project, license id, item
// id (each u8 length + bytes), revision u32, item u32, charge way u8, flags u8,
// instances u32, issued u64, active until u64, boot clock u64, module count u8,
// then for each module ordinal u16 and name (u8 length + bytes). Big-endian.
// With a Credit or a Machine it has version 2, and ends with both: u32, u64.
// Every string and count fits its byte: a parsed license file has none longer.
func (g *Grant) AppendBinary(b []byte) []byte {
	version := byte(grantVersion)
	if g.Credit > 0 || g.Machine != 0 {
		version = grantVersionTerms
	}
	b = append(append(b, version), g.Client[:]...)
	b = appendString8(b, g.Project)
	b = appendString8(b, g.LicenseID)
	b = appendString8(b, g.ItemID)
	b = binary.BigEndian.AppendUint32(b, g.Revision)
	b = binary.BigEndian.AppendUint32(b, g.Item)
	b = append(b, byte(g.ChargeWay), byte(g.Flags))
	b = binary.BigEndian.AppendUint32(b, g.Instances)
	b = binary.BigEndian.AppendUint64(b, uint64(g.Issued))
	b = binary.BigEndian.AppendUint64(b, uint64(g.ActiveUntil))
	b = binary.BigEndian.AppendUint64(b, g.BootClock)
	b = appendLength8(b, len(g.Modules))
	for _, m := range g.Modules {
		b = binary.BigEndian.AppendUint16(b, m.Ordinal)
		b = appendString8(b, m.Name)
	}
	if version == grantVersionTerms {
		b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(b, g.Credit), g.Machine)
	}
	return b
}

// ErrGrant is wrapped by every reason for which a grant does not verify.
var ErrGrant = errors.New("grant does not verify")

// Two of these reasons can come with an update of the application, for a grant that it has stored.
var (
	// ErrUpdatesEnded means that the application was released after the last day of updates [OWN-1].
	ErrUpdatesEnded = fmt.Errorf("%w: the license does not cover this release of the application", ErrGrant)
	// ErrTermsHidden means that the proof is the one for older SDKs, which lacks terms of the license.
	ErrTermsHidden = fmt.Errorf("%w: its proof leaves out terms of the license", ErrGrant)
)

func grantError(format string, a ...any) error {
	return fmt.Errorf("%w: %s", ErrGrant, fmt.Sprintf(format, a...))
}

// ParseGrant reads a leaf. It proves nothing; see [Proof.Verify].
func ParseGrant(b []byte) (*Grant, error) {
	d := decoder{rest: b}
	version := d.u8("version")
	if version != grantVersion && version != grantVersionTerms {
		return nil, grantError("leaf version %d, this side reads up to %d", version, grantVersionTerms)
	}
	g := &Grant{}
	copy(g.Client[:], d.bytes("client", 16))
	g.Project, g.LicenseID, g.ItemID = d.string8("project"), d.string8("license id"), d.string8("item id")
	g.Revision, g.Item = d.u32("revision"), d.u32("item")
	g.ChargeWay, g.Flags = ChargeWay(d.u8("charge way")), GrantFlags(d.u8("flags"))
	g.Instances = d.u32("instances")
	g.Issued, g.ActiveUntil = int64(d.u64("issued")), int64(d.u64("active until"))
	g.BootClock = d.u64("boot clock")
	for range d.times("modules") {
		g.Modules = append(g.Modules, GrantModule{d.u16("ordinal"), d.string8("module")})
	}
	if version == grantVersionTerms {
		g.Credit, g.Machine = d.u32("credit"), d.u64("machine")
		if g.Credit == 0 && g.Machine == 0 { // a leaf has one form
			return nil, grantError("leaf version %d without a term of that version", version)
		}
	}
	if err := d.end(); err != nil {
		return nil, grantError("%v", err)
	}
	return g, nil
}

const batchTag = "muster grant batch v1\x00"

// Batch is the statement that a server signs once for all grants of one journal
// entry. Its hash is the chain's next head, so signed batches form a chain that
// can't be rewritten without showing.
type Batch struct {
	Server   UUID
	Index    uint64 // of the journal entry
	Previous Hash   // hash of the statement before
	Size     uint32 // grants in the batch
	Root     Hash   // Merkle root over their leaves
}

// Statement returns the signed bytes: tag, server UUID 16, index u64, previous
// 32, size u32, root 32.
func (s *Batch) Statement() []byte {
	b := append(make([]byte, 0, len(batchTag)+92), batchTag...)
	b = append(b, s.Server[:]...)
	b = binary.BigEndian.AppendUint64(b, s.Index)
	b = append(b, s.Previous[:]...)
	b = binary.BigEndian.AppendUint32(b, s.Size)
	return append(b, s.Root[:]...)
}

// AppendSignedGrant appends what a device gets: leaf length u16, leaf, index
// u64, previous 32, size u32, leaf number u32, path length u8, path, signature 64.
func AppendSignedGrant(b, leaf []byte, s *Batch, number uint32, path []Hash, signature []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(len(leaf)))
	b = append(b, leaf...)
	b = binary.BigEndian.AppendUint64(b, s.Index)
	b = append(b, s.Previous[:]...)
	b = binary.BigEndian.AppendUint32(b, s.Size)
	b = binary.BigEndian.AppendUint32(b, number)
	b = append(b, byte(len(path)))
	for i := range path {
		b = append(b, path[i][:]...)
	}
	return append(b, signature...)
}

// SignedGrantSize is the length in bytes of what AppendSignedGrant appends.
func SignedGrantSize(leaf, path int) int {
	return 2 + leaf + 8 + sha256.Size + 4 + 4 + 1 + path*sha256.Size + ed25519.SignatureSize
}

// Proof is the way from a vendor's key to a server's key and one item: what a
// device needs beside a grant to verify it offline [CLI-2].
type Proof struct {
	Server      ServerIdentity
	Certificate Certificate
}

// AppendBinary appends the server identity (97 bytes) and the certificate.
func (p *Proof) AppendBinary(b []byte) ([]byte, error) {
	return p.Certificate.AppendBinary(p.Server.AppendBinary(b))
}

// ParseProof reads what AppendBinary wrote.
func ParseProof(b []byte) (*Proof, error) {
	server, rest, err := ParseServerIdentity(b)
	if err != nil {
		return nil, fmt.Errorf("proof: %w", err)
	}
	cert, err := ParseCertificate(rest)
	if err != nil {
		return nil, fmt.Errorf("proof: %w", err)
	}
	return &Proof{server, cert}, nil
}

// ProofID is what a device sends to say which proof it holds: the first 8 bytes
// of the proof's SHA-256.
func ProofID(proof []byte) uint64 {
	sum := sha256.Sum256(proof)
	return binary.BigEndian.Uint64(sum[:])
}

// Wanted is what a device asked for, as far as a grant must fit it [CLI-1].
type Wanted struct {
	Product    string
	Version    uint32
	Edition    string
	Deployment string
	ChargeWay  ChargeWay // 0: any
	Modules    []string
	Released   uint32 // day of the application's release, since 1970; 0: not stated [OWN-1]
}

// Verify checks the whole chain for one device: vendor key → license (names the
// server UUID) → server key (hashes to that UUID) → grant, for this client, within
// what the vendor signed for the item, and for what the device asked for: the
// operator holds the server's keys, and could have it grant the license of
// another product of the same vendor.
func (p *Proof) Verify(signed []byte, client [16]byte, wanted *Wanted, ring *KeyRing) (*Grant, error) {
	terms, item, err := p.Certificate.Verify(ring)
	if err != nil {
		return nil, fmt.Errorf("%w: certificate: %w", ErrGrant, err)
	}
	if uuid := p.Server.UUID(); !slices.Contains(terms.ServerUUIDs, uuid) {
		return nil, grantError("the license names %v, this server is %v", terms.ServerUUIDs, uuid)
	}
	if !slices.Contains(terms.Bindings, p.Server.Mode) {
		return nil, grantError("the license does not accept %v binding", p.Server.Mode)
	}
	leaf, err := p.openSigned(signed)
	if err != nil {
		return nil, err
	}
	g, err := ParseGrant(leaf)
	if err != nil {
		return nil, err
	}
	if g.Client != client {
		return nil, grantError("made for another device")
	}
	if err := within(g, terms, item); err != nil {
		return nil, err
	}
	if err := wanted.fits(g, item); err != nil {
		return nil, err
	}
	if terms.Extended && !item.Extended {
		return nil, ErrTermsHidden
	}
	g.takeTerms(item)
	return g, nil
}

// takeTerms fills in the fields that the vendor has signed.
func (g *Grant) takeTerms(item ItemTerms) {
	if item.Expiry != timeMax {
		g.Expires, g.GraceUntil = item.Expiry, min(item.Expiry+item.Grace, timeMax)
	}
	g.Quota, g.Edition, g.Values = item.Quota, item.Edition, item.Values
	g.UpdatesUntil, g.BorrowFor, g.Every = item.UpdatesUntil, item.Borrow, item.Every
}

// fits says what of a grant is not what was asked for.
func (w *Wanted) fits(g *Grant, item ItemTerms) error {
	switch {
	case item.Product != w.Product:
		return grantError("for product %q, not for %q", item.Product, w.Product)
	case len(item.Versions) > 0 && !slices.ContainsFunc(item.Versions, func(v uint16) bool { return uint32(v) == w.Version }):
		return grantError("for versions %v, not for %d", item.Versions, w.Version)
	case item.Edition != "" && item.Edition != w.Edition:
		return grantError("for edition %q, not for %q", item.Edition, w.Edition)
	case item.Deployment != "" && item.Deployment != w.Deployment:
		return grantError("for deployment %q, not for %q", item.Deployment, w.Deployment)
	case w.ChargeWay != 0 && item.ChargeWay != w.ChargeWay:
		return grantError("charged by %v, not by %v", item.ChargeWay, w.ChargeWay)
	case !coversRelease(item.UpdatesUntil, w.Released):
		return fmt.Errorf("%w; its updates ended on %s", ErrUpdatesEnded, DayBefore(item.UpdatesUntil))
	}
	for _, name := range w.Modules {
		if len(item.Modules) > 0 && !slices.ContainsFunc(g.Modules, func(m GrantModule) bool { return m.Name == name }) {
			return grantError("without module %q, which was asked for", name)
		}
	}
	return nil
}

// openSigned checks the server's signature and the leaf's path.
func (p *Proof) openSigned(signed []byte) (leaf []byte, err error) {
	d := decoder{rest: signed}
	leaf = d.bytes("leaf", int(d.u16("leaf")))
	batch := Batch{Server: p.Server.UUID(), Index: d.u64("index"), Previous: d.array32("previous"), Size: d.u32("size")}
	number := d.u32("number")
	path := make([]Hash, 0, 12)
	for range d.times("path") {
		path = append(path, d.array32("path"))
	}
	signature := d.bytes("signature", ed25519.SignatureSize)
	if err := d.end(); err != nil {
		return nil, grantError("%v", err)
	}
	if batch.Root, err = RootFromPath(LeafHash(leaf), number, batch.Size, path); err != nil {
		return nil, grantError("%v", err)
	}
	if !ed25519.Verify(p.Server.SigningKey, batch.Statement(), signature) {
		return nil, grantError("the server's signature is wrong")
	}
	return leaf, nil
}

// within refuses a grant that exceeds what the vendor signed for its item.
func within(g *Grant, terms LicenseTerms, item ItemTerms) error {
	switch {
	case g.LicenseID != terms.LicenseID || g.ItemID != item.ID:
		return grantError("for item %s/%s, the certificate is of %s/%s", g.LicenseID, g.ItemID, terms.LicenseID, item.ID)
	case g.Revision != terms.Revision:
		return grantError("of revision %d, the certificate of revision %d", g.Revision, terms.Revision)
	case g.ChargeWay != item.ChargeWay:
		return grantError("charge way %v, the vendor signed %v", g.ChargeWay, item.ChargeWay)
	case item.Revoked:
		return grantError("the vendor revoked item %s/%s", terms.LicenseID, item.ID)
	case g.Issued < item.Start:
		return grantError("issued before the item's start")
	case g.ActiveUntil > item.Expiry+item.Grace:
		return grantError("lasts beyond the item's expiry and grace")
	case uint64(g.Instances) > item.Quota:
		return grantError("%d instances, the quota is %d", g.Instances, item.Quota)
	}
	for _, m := range g.Modules {
		if len(item.Modules) > 0 && !slices.Contains(item.Modules, m.Name) {
			return grantError("module %q is not in the item", m.Name)
		}
	}
	return nil
}

// Receipt says that a server has counted a report of a device [LEDG-4].
type Receipt struct {
	Client    [16]byte // client UUID
	Stream    uint32
	Sequence  uint32 // of the report in its stream
	Project   string // project id
	LicenseID string
	ItemID    string
	Counted   int64  // server's clock, unix seconds
	Uses      uint64 // sum of the report's lines
}

// receiptVersion is the first byte of a leaf, and no version of a grant.
const receiptVersion = 0x81

// AppendBinary appends the leaf, which is signed in a batch with grants: version 0x81, client
// 16, stream u32, sequence u32, project, license id, item id (each u8 length + bytes), counted
// u64, uses u64. Big-endian.
func (r *Receipt) AppendBinary(b []byte) []byte {
	b = append(append(b, receiptVersion), r.Client[:]...)
	b = binary.BigEndian.AppendUint32(b, r.Stream)
	b = binary.BigEndian.AppendUint32(b, r.Sequence)
	b = appendString8(appendString8(appendString8(b, r.Project), r.LicenseID), r.ItemID)
	b = binary.BigEndian.AppendUint64(b, uint64(r.Counted))
	return binary.BigEndian.AppendUint64(b, r.Uses)
}

// OpenReceipt reads a receipt, and checks that the server signed it.
func OpenReceipt(signed []byte, server *ServerIdentity) (*Receipt, error) {
	leaf, err := (&Proof{Server: *server}).openSigned(signed)
	if err != nil {
		return nil, err
	}
	d := decoder{rest: leaf}
	if v := d.u8("version"); v != receiptVersion {
		return nil, grantError("this is no receipt")
	}
	r := &Receipt{}
	copy(r.Client[:], d.bytes("client", 16))
	r.Stream, r.Sequence = d.u32("stream"), d.u32("sequence")
	r.Project, r.LicenseID, r.ItemID = d.string8("project"), d.string8("license id"), d.string8("item id")
	r.Counted, r.Uses = int64(d.u64("counted")), d.u64("uses")
	if err := d.end(); err != nil {
		return nil, grantError("%v", err)
	}
	return r, nil
}
