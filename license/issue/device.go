package issue

import (
	"cmp"
	"crypto/ed25519"
	"crypto/rand"

	"muster/internal/deviceuses"
	"muster/internal/words"
	"muster/license"
)

// Device says for whom a device license is, and what it permits [ALONE-2].
type Device struct {
	Item   string // its id; "" for the only item of the license
	Code   license.DeviceCode
	Serial uint32 // tells it from other device licenses of the item; from 1
	Uses   uint32 // of a scan or page item
	Until  int64  // unix seconds; 0: as long as the item permits, see license.Item.DeviceEnd
}

// ItemOf finds the device's item in a license.
func (d Device) ItemOf(f *license.File) (license.Item, error) {
	if d.Item == "" && len(f.Items) == 1 {
		return f.Items[0], nil
	}
	var ids []string
	for _, it := range f.Items {
		if it.ID == d.Item {
			return it, nil
		}
		ids = append(ids, it.ID)
	}
	return license.Item{}, fault(0, "ItemId", "say which item of license %s the device gets: %s", f.LicenseID, words.Joined(ids, "or"))
}

// End is the unix second at which the license ends if it is issued at another one. It refuses what the item does not
// permit.
func (d Device) End(f *license.File, it license.Item, at int64) (int64, error) {
	if err := cmp.Or(it.FitsDevice(d.Code, at), it.FitsDeviceUses(uint64(d.Uses))); err != nil {
		return 0, fault(0, "", "item %s: %v", it.ID, err)
	}
	last := deviceuses.LatestEnd(it, at)
	if it.DependsOn != "" {
		required, here := f.Required(it)
		if !here || required.Revoked || at < required.Start || at >= required.End() {
			return 0, fault(0, "", "item %s needs item %s, which is not in force in this license; add or renew that one", it.ID, it.DependsOn)
		}
		last = min(last, required.End())
	}
	if d.Until != 0 && (d.Until <= at || d.Until > last) {
		return 0, fault(0, "", "item %s allows a last day from today to %s; choose one of these", it.ID, license.LastDay(last))
	}
	return cmp.Or(d.Until, min(last, it.DeviceEnd(at))), nil
}

// DeviceLicense issues a device license for an item of a license, at a unix second. It counts nothing: the caller keeps
// track of what was bought [ALONE-4].
func (s *Signer) DeviceLicense(f *license.File, d Device, at int64) (license.DeviceLicense, error) {
	return DeviceLicense(f, d, at, func(f *license.File) error {
		_, err := s.Sign(f)
		return err
	})
}

// DeviceLicense is [Signer.DeviceLicense] with any way to sign a file, as license.File.Sign does.
//
// It plays a server: it makes a key pair, has a license file signed that names its UUID, signs one grant, and forgets
// the private key. So devices need no second chain of trust.
func DeviceLicense(f *license.File, d Device, at int64, sign func(*license.File) error) (license.DeviceLicense, error) {
	it, err := d.ItemOf(f)
	if err != nil {
		return license.DeviceLicense{}, err
	}
	until, err := d.End(f, it, at)
	if err != nil {
		return license.DeviceLicense{}, err
	}
	public, private, _ := ed25519.GenerateKey(rand.Reader) // rand.Reader never fails
	server := license.ServerIdentity{Mode: license.BindKey, SigningKey: public}
	alone := fileFor(server, f, it, at)
	if err := sign(alone); err != nil {
		return license.DeviceLicense{}, err
	}
	certificate := alone.Certificate(0)
	if extended := alone.ExtendedCertificates(); extended != nil {
		certificate = extended[0]
	}
	proof, err := (&license.Proof{Server: server, Certificate: certificate}).AppendBinary(nil)
	leaf := d.grant(alone, at, until).AppendBinary(nil)
	batch := license.Batch{Server: server.UUID(), Size: 1, Root: license.LeafHash(leaf)}
	grant := license.AppendSignedGrant(nil, leaf, &batch, 0, nil, ed25519.Sign(private, batch.Statement()))
	return license.DeviceLicense{Proof: proof, Grant: grant}, err
}

// fileFor is a license with one of its items, activated for one server.
func fileFor(server license.ServerIdentity, f *license.File, it license.Item, at int64) *license.File {
	it.DependsOn = ""
	return &license.File{
		LicenseID: f.LicenseID, OrganizationID: f.OrganizationID, Revision: f.Revision, Trial: f.Trial,
		Alias: license.DefaultAlias(f.LicenseID, at), Status: license.Activated, Issued: at, Activated: at,
		ServerUUIDs: []license.UUID{server.UUID()}, Bindings: []license.Binding{server.Mode},
		Items: []license.Item{it},
	}
}

// grant is for the only item of a license.
func (d Device) grant(f *license.File, at, until int64) *license.Grant {
	it := f.Items[0]
	g := &license.Grant{
		Client: d.Code.Client, Machine: d.Code.Machine, Flags: license.GrantDeviceLicense,
		LicenseID: f.LicenseID, ItemID: it.ID, Revision: f.Revision, ChargeWay: it.ChargeWay,
		Item: max(1, d.Serial), Issued: at, ActiveUntil: until, Credit: d.Uses,
	}
	if it.ChargeWay == license.ConcurrentInstance {
		g.Instances = 1
	}
	for i, name := range it.Modules {
		g.Modules = append(g.Modules, license.GrantModule{Ordinal: uint16(i + 1), Name: name})
	}
	return g
}
