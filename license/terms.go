package license

import (
	"encoding/binary"
	"math"
	"slices"
)

// The first byte of the leaves of a certificate. Frozen.
const (
	termsVersion         = 1
	termsVersionExtended = 2 // of items only
)

// extendedMark follows the servers of a license whose items have extended terms. Such a license has both versions of each
// item's leaf, so that applications with an older SDK go on working: for them the mark is one more server, which nobody can
// be. Newer ones learn from it that the first version would hide terms from them. TLS 1.3 marks a downgrade like this
// (RFC 8446, 4.1.3).
var extendedMark = UUID([]byte("muster leaves v2"))

// LicenseTerms is leaf 0 of a certificate: whose license it is, and which servers may serve it. Its encoding, big-endian:
//
//	version         u8, 1
//	license id      string8 (u8 length, bytes)
//	revision        u32
//	organization id string8
//	servers         u8 count, then 16 bytes each; with extended terms, the last is "muster leaves v2"
//	bindings        u8 count, then u8 each: 1 key, 2 hardware
type LicenseTerms struct {
	LicenseID, OrganizationID string
	Revision                  uint32
	ServerUUIDs               []UUID // none while the file is New: then no server can serve it
	Bindings                  []Binding
	Extended                  bool // each item also has a leaf with extended terms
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
//
// The extended terms have version 2, and go on with:
//
//	updates until i64, unix seconds; 0 = none
//	borrow        i64, seconds
//	every         u8, the number of Every
//	values        u8 count, then name and text, string8 each
type ItemTerms struct {
	ID, Product          string
	Versions             []uint16
	Edition, Deployment  string
	Modules              []string
	ChargeWay            ChargeWay
	Start, Expiry, Grace int64 // unix seconds, unix seconds, seconds
	Quota                uint64
	Revoked              bool

	Extended             bool // version 2: it has the terms that follow
	UpdatesUntil, Borrow int64
	Every                Every
	Values               Values
}

const flagRevoked = 1 << 0

func (f *File) terms() LicenseTerms {
	return LicenseTerms{
		LicenseID: f.LicenseID, OrganizationID: f.OrganizationID, Revision: f.Revision,
		ServerUUIDs: f.ServerUUIDs, Bindings: f.Bindings, Extended: f.extended(),
	}
}

func (it Item) terms() ItemTerms {
	return ItemTerms{
		ID: it.ID, Product: it.Product, Versions: it.Versions, Edition: it.Edition, Deployment: it.Deployment,
		Modules: it.Modules, ChargeWay: it.ChargeWay, Start: it.Start, Expiry: it.Expiry, Grace: it.Grace,
		Quota: it.Quota, Revoked: it.Revoked,
	}
}

// extended reports whether an item has a term that the first version of its leaf lacks.
func (f *File) extended() bool {
	return slices.ContainsFunc(f.Items, func(it Item) bool {
		return it.UpdatesUntil != 0 || it.Borrow != 0 || it.Every != 0 || len(it.Values) > 0
	})
}

func (it Item) extendedTerms() ItemTerms {
	t := it.terms()
	t.Extended, t.UpdatesUntil, t.Borrow, t.Every, t.Values = true, it.UpdatesUntil, it.Borrow, it.Every, it.Values
	return t
}

func (t LicenseTerms) appendBinary(dst []byte) []byte {
	dst = append(dst, termsVersion)
	dst = appendString8(dst, t.LicenseID)
	dst = binary.BigEndian.AppendUint32(dst, t.Revision)
	dst = appendString8(dst, t.OrganizationID)
	servers := t.ServerUUIDs
	if t.Extended {
		servers = append(slices.Clip(servers), extendedMark)
	}
	dst = appendLength8(dst, len(servers))
	for _, u := range servers {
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
	if last := len(t.ServerUUIDs) - 1; last >= 0 && t.ServerUUIDs[last] == extendedMark {
		t.ServerUUIDs, t.Extended = t.ServerUUIDs[:last], true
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
	version := byte(termsVersion)
	if t.Extended {
		version = termsVersionExtended
	}
	dst = appendString8(append(dst, version), t.ID)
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
	if dst = append(dst, flags); t.Extended {
		dst = t.appendExtended(dst)
	}
	return dst
}

func (t ItemTerms) appendExtended(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(dst, uint64(t.UpdatesUntil))
	dst = binary.BigEndian.AppendUint64(dst, uint64(t.Borrow))
	dst = appendLength8(append(dst, byte(t.Every)), len(t.Values))
	for _, v := range t.Values {
		dst = appendString8(appendString8(dst, v.Name), v.Text)
	}
	return dst
}

func (t *ItemTerms) readExtended(d *decoder) {
	t.UpdatesUntil, t.Borrow = d.time("updates until"), d.time("borrow")
	if t.Every = Every(d.u8("every")); t.Every > EveryYear {
		d.fail("every", "%d is not a period that this version of muster knows", uint8(t.Every))
	}
	for range d.times("values") {
		t.Values = append(t.Values, Value{d.string8("values"), d.string8("values")})
	}
}

func parseItemTerms(data []byte) (ItemTerms, error) {
	d := decoder{rest: data}
	extended := d.version(termsVersionExtended) == termsVersionExtended
	t := ItemTerms{ID: d.string8("item id"), Product: d.string8("product"), Extended: extended}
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
	if t.Revoked = flags&flagRevoked != 0; t.Extended {
		t.readExtended(&d)
	}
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
