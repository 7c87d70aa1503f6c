package license

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"regexp"

	"muster/internal/pasted"
)

const deviceLicenseHead = "musterdevice1"

var deviceLicenseMark = regexp.MustCompile(`^musterdevice|musterdevice[1-9]`)

// DeviceLicense licenses one machine that reaches no server [ALONE-1]. It is what a check-in would have brought, so
// [Proof.Verify] verifies it like any grant. Its text is "musterdevice1" and then base32, as in a license key, of:
//
//	proof     u16 length, bytes
//	grant     u16 length, bytes: signed, with the flag GrantDeviceLicense
//	checksum  u32, CRC-32 (IEEE) of all bytes before
type DeviceLicense struct{ Proof, Grant []byte }

// String is the license as one word.
func (l DeviceLicense) String() string {
	var b []byte
	for _, part := range [][]byte{l.Proof, l.Grant} {
		b = append(binary.BigEndian.AppendUint16(b, uint16(len(part))), part...)
	}
	return deviceLicenseHead + keyEncoding.EncodeToString(binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b)))
}

// IsDeviceLicense reports whether a text has a device license, and not a license key. It may be damaged, or of a later
// version.
func IsDeviceLicense(text string) bool {
	if w, err := pasted.Find(text, intactWords); err == nil {
		return w.head == deviceLicenseHead
	}
	return deviceLicenseMark.MatchString(asciiLetters(text[:min(len(text), pasted.TextMax)]))
}

// ParseDeviceLicense finds the form of String in a text, as [ParseLicenseKey] does. It verifies nothing. The kinds
// of error are Syntax, UnsupportedVersion, BadChecksum and TooLarge.
func ParseDeviceLicense(text string) (DeviceLicense, error) {
	body, bad := wordIn(text, deviceLicenseHead, "device license")
	if bad != nil {
		return DeviceLicense{}, bad
	}
	d := decoder{rest: body}
	l := DeviceLicense{Proof: d.bytes("proof", int(d.u16("proof"))), Grant: d.bytes("grant", int(d.u16("grant")))}
	return l, d.end()
}

// DeviceRepeatSeconds is the time in which a second order for the same uses on the same machine is the first one again,
// as after a double click or a lost answer. It is only for muster itself.
const DeviceRepeatSeconds = 60

// HasDeviceLicenses is false for token pools, and for items that are for web pages or for certain networks.
func (it Item) HasDeviceLicenses() bool {
	return it.BindsMachines() && len(it.Networks) == 0 && !it.IsTokenPool()
}

// FitsDevice refuses a device license that an item can't have, at a unix second. It is only for muster itself.
func (it Item) FitsDevice(code DeviceCode, at int64) error {
	switch {
	case it.IsTokenPool():
		return errors.New("it is a token pool, which needs a server to count its tokens; choose another item")
	case !it.HasDeviceLicenses():
		return errors.New("it is for web pages or for certain networks, so it has no device licenses; choose another item")
	case it.Revoked:
		return errors.New("it is revoked; choose another item")
	case at < it.Start:
		return fmt.Errorf("it begins on %s; issue the device license then", FirstDay(it.Start))
	case at >= it.End():
		return fmt.Errorf("its last day was %s; renew the license first", LastDay(it.Expiry))
	case it.MachineBound && code.Machine == 0:
		return errors.New("it is bound to machines, and this device code does not identify one, as in a container; " +
			"that needs an item with \"Machine: any\"")
	}
	return nil
}

// FitsDeviceUses refuses the uses of a device license: they are for scan and page items, and all of these need some.
// It is only for muster itself.
func (it Item) FitsDeviceUses(uses uint64) error {
	switch most := min(it.Quota, CreditMax); {
	case it.ChargeWay.Metered() && (uses == 0 || uses > most):
		return fmt.Errorf("say how many %ss the device gets, from 1 to %d", it.ChargeWay, most)
	case !it.ChargeWay.Metered() && uses != 0:
		return fmt.Errorf("it is charged by %s and has no uses; leave them out", it.ChargeWay)
	}
	return nil
}

// LatestDeviceEndWith returns the latest end that an add-on's base allows for its device license. That license also
// starts the base product, so the machine needs one for the base, which ends at baseEnd; 0 means that it has none
// [MOD-1]. asked is the end that the order names, or 0. It is only for muster itself.
func (it Item) LatestDeviceEndWith(base *Item, baseEnd, asked int64) (int64, error) {
	switch {
	case !it.LeavesTo(base) || !base.TakesSeats():
		return timeMax, nil
	case baseEnd == 0:
		return 0, fmt.Errorf("it is an add-on, and this machine has no device license for its base, item %s; "+
			"issue that one first", base.ID)
	case asked > baseEnd:
		return 0, fmt.Errorf("it is an add-on, and the device license for its base, item %s, is valid until %s; "+
			"choose no later day, or extend that one first", base.ID, LastDay(baseEnd))
	}
	return baseEnd, nil
}

// DeviceEnd is the unix second at which a device license that is issued at another one ends, unless it names a last
// day: with the item's grace, or with the present period [PER-1].
func (it Item) DeviceEnd(at int64) int64 {
	if it.Every != 0 {
		return min(it.End(), it.PeriodAt(at).To)
	}
	return it.End()
}
