package license

import (
	"bytes"
	"crypto/ed25519"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
)

// Certificate is what a device gets of a license file with its first grant: the license's leaf, its item's leaf, and the
// proof that the vendor signed both [CLI-2]. With one item it is under 400 bytes. Its encoding, big-endian:
//
//	version      u8, 1
//	key id       8 bytes
//	size         u32, number of leaves: items + 1
//	item index   u32, the item's leaf: 1 for the first item
//	license      u16 length, bytes: LicenseTerms
//	item         u16 length, bytes: ItemTerms
//	license path u8 count, then 32 bytes each, from the leaf upwards
//	item path    u8 count, then 32 bytes each
//	signature    64 bytes: Ed25519 over "muster license certificate 1\x00" ‖ root (32) ‖ size (u32)
//
// The tree is that of RFC 6962: a leaf's hash is SHA-256(0x00 ‖ leaf), a node's SHA-256(0x01 ‖ left ‖ right).
type Certificate struct {
	KeyID                 string
	Size                  uint32 // leaves of the tree
	License               []byte // leaf 0, an encoded LicenseTerms
	Item                  []byte // leaf ItemIndex, an encoded ItemTerms
	ItemIndex             uint32 // 1..Size-1
	LicensePath, ItemPath []Hash
	Signature             []byte // 64 bytes
}

const (
	certificateVersion = 1
	keyIDSize          = 8
	pathMax            = 32
)

// certificateTree is the encoded leaves and their tree.
func (f *File) certificateTree() (leaves [][]byte, tree *Tree) {
	tree = new(Tree)
	leaves = append(leaves, f.terms().appendBinary(nil))
	for _, it := range f.Items {
		leaves = append(leaves, it.terms().appendBinary(nil))
	}
	for _, leaf := range leaves {
		tree.Add(LeafHash(leaf))
	}
	return leaves, tree
}

// Certificate is the certificate of Items[itemIndex] of a parsed or signed file [CLI-2]. It panics when there is no such
// item. It hashes all items: for many certificates of one file call Certificates, once.
func (f *File) Certificate(itemIndex int) Certificate {
	leaves, tree := f.certificateTree()
	return f.certificate(leaves, tree, itemIndex)
}

// Certificates is the certificates of all items, in their order.
func (f *File) Certificates() []Certificate {
	leaves, tree := f.certificateTree()
	all := make([]Certificate, len(f.Items))
	for i := range f.Items {
		all[i] = f.certificate(leaves, tree, i)
	}
	return all
}

func (f *File) certificate(leaves [][]byte, tree *Tree, itemIndex int) Certificate {
	leaf := itemIndex + 1
	return Certificate{
		KeyID: f.KeyID, Size: uint32(tree.Len()),
		License: leaves[0], Item: leaves[leaf], ItemIndex: uint32(leaf),
		LicensePath: tree.Path(0, nil), ItemPath: tree.Path(leaf, nil),
		Signature: slices.Clone(f.CertificateSignature),
	}
}

// AppendBinary appends the encoding of c to dst. It fails when a part of c has a length that the encoding cannot hold.
func (c Certificate) AppendBinary(dst []byte) ([]byte, error) {
	id, err := hex.DecodeString(c.KeyID)
	switch {
	case err != nil || !validKeyID(c.KeyID):
		return nil, fmt.Errorf("certificate: %q is not a key id", c.KeyID)
	case max(len(c.License), len(c.Item)) > math.MaxUint16:
		return nil, fmt.Errorf("certificate: a leaf has more than %d bytes", math.MaxUint16)
	case max(len(c.LicensePath), len(c.ItemPath)) > pathMax:
		return nil, fmt.Errorf("certificate: a path has more than %d hashes", pathMax)
	case len(c.Signature) != ed25519.SignatureSize:
		return nil, fmt.Errorf("certificate: a signature of %d bytes; sign the license file first", len(c.Signature))
	}
	dst = append(append(dst, certificateVersion), id...)
	dst = binary.BigEndian.AppendUint32(dst, c.Size)
	dst = binary.BigEndian.AppendUint32(dst, c.ItemIndex)
	for _, leaf := range [][]byte{c.License, c.Item} {
		dst = append(binary.BigEndian.AppendUint16(dst, uint16(len(leaf))), leaf...)
	}
	for _, path := range [][]Hash{c.LicensePath, c.ItemPath} {
		dst = append(dst, byte(len(path)))
		for _, h := range path {
			dst = append(dst, h[:]...)
		}
	}
	return append(dst, c.Signature...), nil
}

// ParseCertificate reads the form of AppendBinary. The result keeps nothing of data and is not verified.
func ParseCertificate(data []byte) (Certificate, error) {
	d := decoder{rest: bytes.Clone(data)}
	d.version(certificateVersion)
	c := Certificate{KeyID: hex.EncodeToString(d.bytes("key id", keyIDSize))}
	c.Size, c.ItemIndex = d.u32("size"), d.u32("item index")
	c.License = d.bytes("license", int(d.u16("license")))
	c.Item = d.bytes("item", int(d.u16("item")))
	c.LicensePath = d.path("license path")
	c.ItemPath = d.path("item path")
	c.Signature = d.bytes("signature", ed25519.SignatureSize)
	if err := d.end(); err != nil {
		return Certificate{}, err
	}
	return c, nil
}

func (d *decoder) path(field string) (path []Hash) {
	n := int(d.u8(field))
	if n > pathMax {
		d.fail(field, "has %d hashes; at most %d are possible", n, pathMax)
		return nil
	}
	for range n {
		path = append(path, d.array32(field))
	}
	return path
}

// Verify checks that a trusted vendor signed both leaves as parts of one license, and only then reads them [CLI-2]. The
// kinds of error are UnknownKey and BadCertificate, and Syntax or UnsupportedVersion when a newer vendor signed what this
// version cannot read. What remains for the caller: the server's UUID is among ServerUUIDs, its mode among Bindings, and
// the grant is within the ItemTerms.
func (c Certificate) Verify(ring *KeyRing) (LicenseTerms, ItemTerms, error) {
	if err := c.verifySignature(ring); err != nil {
		return LicenseTerms{}, ItemTerms{}, err
	}
	terms, err := parseLicenseTerms(c.License)
	if err != nil {
		return LicenseTerms{}, ItemTerms{}, err
	}
	item, err := parseItemTerms(c.Item)
	if err != nil {
		return LicenseTerms{}, ItemTerms{}, err
	}
	return terms, item, nil
}

func (c Certificate) verifySignature(ring *KeyRing) error {
	key, ok := ring.Lookup(c.KeyID)
	if !ok {
		return fault(UnknownKey, "", "the certificate is signed by vendor key %s, which is not trusted here; build the application with that vendor key", c.KeyID)
	}
	if c.ItemIndex == 0 {
		return fault(BadCertificate, "", "the certificate shows the license's leaf as an item")
	}
	root, err := RootFromPath(LeafHash(c.License), 0, c.Size, c.LicensePath)
	if err != nil {
		return err
	}
	itemRoot, err := RootFromPath(LeafHash(c.Item), c.ItemIndex, c.Size, c.ItemPath)
	if err != nil {
		return err
	}
	if itemRoot != root || !ed25519.Verify(key.Key, certificateMessage(root, c.Size), c.Signature) {
		return fault(BadCertificate, "", "the certificate does not stand under the signature of %s; the server that sent it serves an altered license", key.Vendor)
	}
	return nil
}

// termsVersion is the first byte of both leaf encodings. Frozen.
const termsVersion = 1

// LicenseTerms is leaf 0 of a certificate: whose license it is, and which servers may serve it. Its encoding, big-endian:
//
//	version         u8, 1
//	license id      string8 (u8 length, bytes)
//	revision        u32
//	organization id string8
//	servers         u8 count, then 16 bytes each
//	bindings        u8 count, then u8 each: 1 key, 2 hardware
type LicenseTerms struct {
	LicenseID, OrganizationID string
	Revision                  uint32
	ServerUUIDs               []UUID // none while the file is New: then no server can serve it
	Bindings                  []Binding
}

// ItemTerms is leaf i of a certificate, for item i from 1: what a device checks its grant against. Its encoding,
// big-endian:
//
//	version    u8, 1
//	item id    string8 (u8 length, bytes)
//	product    string8
//	versions   u8 count, then u16 each; none = any
//	edition    string8; empty = any
//	deployment string8; empty = any
//	modules    u8 count, then string8 each; none = all
//	charge way u8, the number of ChargeWay
//	start      i64, unix seconds
//	expiry     i64, unix seconds
//	grace      i64, seconds
//	quota      u64
//	flags      u8: bit 0 revoked, the others 0
type ItemTerms struct {
	ID, Product          string
	Versions             []uint16
	Edition, Deployment  string
	Modules              []string
	ChargeWay            ChargeWay
	Start, Expiry, Grace int64 // unix seconds, unix seconds, seconds
	Quota                uint64
	Revoked              bool
}

const flagRevoked = 1 << 0

func (f *File) terms() LicenseTerms {
	return LicenseTerms{
		LicenseID: f.LicenseID, OrganizationID: f.OrganizationID, Revision: f.Revision,
		ServerUUIDs: f.ServerUUIDs, Bindings: f.Bindings,
	}
}

func (it Item) terms() ItemTerms {
	return ItemTerms{
		ID: it.ID, Product: it.Product, Versions: it.Versions, Edition: it.Edition, Deployment: it.Deployment,
		Modules: it.Modules, ChargeWay: it.ChargeWay, Start: it.Start, Expiry: it.Expiry, Grace: it.Grace,
		Quota: it.Quota, Revoked: it.Revoked,
	}
}

func (t LicenseTerms) appendBinary(dst []byte) []byte {
	dst = append(dst, termsVersion)
	dst = appendString8(dst, t.LicenseID)
	dst = binary.BigEndian.AppendUint32(dst, t.Revision)
	dst = appendString8(dst, t.OrganizationID)
	dst = appendLength8(dst, len(t.ServerUUIDs))
	for _, u := range t.ServerUUIDs {
		dst = append(dst, u[:]...)
	}
	dst = appendLength8(dst, len(t.Bindings))
	for _, b := range t.Bindings {
		dst = append(dst, byte(b))
	}
	return dst
}

func parseLicenseTerms(data []byte) (LicenseTerms, error) {
	d := decoder{rest: data}
	d.version(termsVersion)
	t := LicenseTerms{LicenseID: d.string8("license id"), Revision: d.u32("revision"), OrganizationID: d.string8("organization id")}
	for range d.times("servers") {
		var u UUID
		copy(u[:], d.bytes("servers", len(u)))
		t.ServerUUIDs = append(t.ServerUUIDs, u)
	}
	for range d.times("bindings") {
		b := Binding(d.u8("bindings"))
		if b != BindKey && b != BindHardware {
			d.fail("bindings", "%d is not a binding mode", uint8(b))
		}
		t.Bindings = append(t.Bindings, b)
	}
	return t, d.end()
}

func (t ItemTerms) appendBinary(dst []byte) []byte {
	dst = append(dst, termsVersion)
	dst = appendString8(dst, t.ID)
	dst = appendString8(dst, t.Product)
	dst = appendLength8(dst, len(t.Versions))
	for _, v := range t.Versions {
		dst = binary.BigEndian.AppendUint16(dst, v)
	}
	dst = appendString8(dst, t.Edition)
	dst = appendString8(dst, t.Deployment)
	dst = appendLength8(dst, len(t.Modules))
	for _, m := range t.Modules {
		dst = appendString8(dst, m)
	}
	dst = append(dst, byte(t.ChargeWay))
	for _, v := range []uint64{uint64(t.Start), uint64(t.Expiry), uint64(t.Grace), t.Quota} {
		dst = binary.BigEndian.AppendUint64(dst, v)
	}
	var flags byte
	if t.Revoked {
		flags |= flagRevoked
	}
	return append(dst, flags)
}

func parseItemTerms(data []byte) (ItemTerms, error) {
	d := decoder{rest: data}
	d.version(termsVersion)
	t := ItemTerms{ID: d.string8("item id"), Product: d.string8("product")}
	for range d.times("versions") {
		t.Versions = append(t.Versions, d.u16("versions"))
	}
	t.Edition, t.Deployment = d.string8("edition"), d.string8("deployment")
	for range d.times("modules") {
		t.Modules = append(t.Modules, d.string8("modules"))
	}
	if t.ChargeWay = ChargeWay(d.u8("charge way")); !t.ChargeWay.valid() {
		d.fail("charge way", "%d is not a charge way that this version of muster knows", uint8(t.ChargeWay))
	}
	t.Start, t.Expiry, t.Grace = d.time("start"), d.time("expiry"), d.time("grace")
	t.Quota = d.u64("quota")
	flags := d.u8("flags")
	if flags&^flagRevoked != 0 {
		d.fail("flags", "has bits that this version of muster does not know; update muster")
	}
	t.Revoked = flags&flagRevoked != 0
	return t, d.end()
}

// time is an i64 that is neither negative nor so large that adding two of them could overflow.
func (d *decoder) time(field string) int64 {
	v := d.u64(field)
	if v > math.MaxInt64/4 {
		d.fail(field, "lies outside of all time")
		return 0
	}
	return int64(v)
}
