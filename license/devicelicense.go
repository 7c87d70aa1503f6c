package license

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
)

const (
	deviceLicenseMark = "musterdevice"
	deviceLicenseHead = deviceLicenseMark + "1"
	deviceLicenseMax  = 16 << 10 // characters; see TestDeviceLicenseLimit
)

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

// IsDeviceLicense reports whether a text begins like a device license, and not like a license key.
func IsDeviceLicense(text string) bool {
	head := text[:min(len(text), 256)] // with whatever copying has put before it
	return strings.HasPrefix(strings.ToLower(strings.Map(upperAlphanumeric, head)), deviceLicenseMark)
}

// ParseDeviceLicense reads the form of String, and forgives what [ParseLicenseKey] does. It verifies nothing. The kinds
// of error are Syntax, UnsupportedVersion, BadChecksum and TooLarge.
func ParseDeviceLicense(text string) (DeviceLicense, error) {
	const field = "device license"
	plain, bad := plainWord(text, field, deviceLicenseMax)
	if bad != nil {
		return DeviceLicense{}, bad
	}
	digits, ok := strings.CutPrefix(plain, deviceLicenseHead)
	if !ok && len(plain) > len(deviceLicenseHead) && strings.HasPrefix(plain, deviceLicenseMark) {
		return DeviceLicense{}, fault(UnsupportedVersion, field, "it was made by a newer version of muster; update the application")
	}
	if !ok {
		return DeviceLicense{}, fault(Syntax, field, "it does not begin with %q; copy it again as a whole", deviceLicenseHead)
	}
	payload, err := keyEncoding.DecodeString(digits)
	body := payload[:max(0, len(payload)-crc32.Size)]
	if err != nil || !bytes.Equal(payload[len(body):], binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(body))) {
		return DeviceLicense{}, fault(BadChecksum, field, "a character of it is wrong or missing; copy it again as a whole")
	}
	d := decoder{rest: body}
	l := DeviceLicense{Proof: d.bytes("proof", int(d.u16("proof"))), Grant: d.bytes("grant", int(d.u16("grant")))}
	return l, d.end()
}

// DeviceRepeatSeconds is the time in which a second order for the same uses on the same machine is the first one again,
// as after a double click or a lost answer.
const DeviceRepeatSeconds = 60

// HasDeviceLicenses is false for items that are for web pages, or for certain networks.
func (it Item) HasDeviceLicenses() bool { return it.BindsMachines() && len(it.Networks) == 0 }

// FitsDevice refuses a device license that an item can't have, at a unix second.
func (it Item) FitsDevice(code DeviceCode, at int64) error {
	switch {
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
			"use an item without the term Machine")
	}
	return nil
}

// FitsDeviceUses refuses the uses of a device license: they are for scan and page items, and all of these need some.
func (it Item) FitsDeviceUses(uses uint64) error {
	switch most := min(it.Quota, CreditMax); {
	case it.ChargeWay.Metered() && (uses == 0 || uses > most):
		return fmt.Errorf("say how many %ss the device gets, from 1 to %d", it.ChargeWay, most)
	case !it.ChargeWay.Metered() && uses != 0:
		return fmt.Errorf("it is charged by %s and has no uses; leave them out", it.ChargeWay)
	}
	return nil
}

// DeviceEnd is the unix second at which a device license that is issued at another one ends, unless it names a last
// day: with the item's grace, or with the present period [PER-1].
func (it Item) DeviceEnd(at int64) int64 {
	if it.Every != 0 {
		return min(it.End(), it.PeriodAt(at).To)
	}
	return it.End()
}
