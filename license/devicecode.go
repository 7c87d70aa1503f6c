package license

import (
	"encoding/base32"
	"encoding/binary"
	"hash/crc32"
	"net/url"
	"strings"
	"unicode"
)

// DeviceCode is what a device shows to get a [DeviceLicense] [ALONE-1]. Its text has nine groups of five digits, in
// Crockford's base32, of:
//
//	client UUID  16 bytes
//	machine      u64, its mark
//	checksum     u32, CRC-32 (IEEE) of "muster device code 1\x00" and the 24 bytes before
type DeviceCode struct {
	Client  UUID
	Machine uint64 // see protocol.MachineMark; 0 where the platform does not tell machines apart
}

const (
	deviceCodeAlphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
	deviceCodeDigits   = 45
	deviceCodeGroup    = 5
	deviceCodeTextMax  = 2048 // bytes, with a link around it
)

var (
	deviceCodeEncoding = base32.NewEncoding(deviceCodeAlphabet).WithPadding(base32.NoPadding)
	deviceCodeAlikes   = strings.NewReplacer("O", "0", "I", "1", "L", "1")
)

// String is the code for people to read and type.
func (c DeviceCode) String() string {
	digits := c.digits()
	groups := make([]string, 0, deviceCodeDigits/deviceCodeGroup)
	for ; digits != ""; digits = digits[deviceCodeGroup:] {
		groups = append(groups, digits[:deviceCodeGroup])
	}
	return strings.Join(groups, "-")
}

func (c DeviceCode) digits() string {
	body := binary.BigEndian.AppendUint64(c.Client[:], c.Machine)
	sum := crc32.ChecksumIEEE(tagged(tagDeviceCode, body))
	return deviceCodeEncoding.EncodeToString(binary.BigEndian.AppendUint32(body, sum))
}

// ParseDeviceCode reads a code as people type or scan it: in either case, with any blanks and hyphens, with O for 0 and
// I or L for 1, or as a link that has it in its parameter "code". The kinds of error are Syntax and BadChecksum.
func ParseDeviceCode(text string) (DeviceCode, error) {
	const field = "device code"
	if len(text) > deviceCodeTextMax {
		return DeviceCode{}, fault(Syntax, field, "the text is far too long; enter the code alone")
	}
	if link, err := url.Parse(strings.TrimSpace(text)); err == nil && link.Query().Has("code") {
		text = link.Query().Get("code")
	}
	digits := deviceCodeAlikes.Replace(strings.Map(upperAlphanumeric, text))
	for _, r := range digits {
		if !strings.ContainsRune(deviceCodeAlphabet, r) {
			return DeviceCode{}, fault(Syntax, field, "it has a %c, and no device code does; compare it with the device", r)
		}
	}
	body, err := deviceCodeEncoding.DecodeString(digits)
	if err != nil || len(digits) != deviceCodeDigits {
		return DeviceCode{}, fault(Syntax, field,
			"it has %d letters and digits; a device code has nine groups of five, and the application shows it", len(digits))
	}
	c := DeviceCode{UUID(body), binary.BigEndian.Uint64(body[len(UUID{}):])}
	if c.digits() != digits {
		return DeviceCode{}, fault(BadChecksum, field, "a character of it is wrong; compare it with the device")
	}
	if c.Machine != 0 && c.unknownFacts() > 1 { // such a mark would fit many machines, see protocol.MachineToBind
		return DeviceCode{}, fault(Syntax, field, "no application has made it; enter the code that the device shows")
	}
	return c, nil
}

// unknownFacts counts the parts of the mark, of 16 bits each, that are 0.
func (c DeviceCode) unknownFacts() (n int) {
	for shift := 0; shift < 64; shift += 16 {
		if uint16(c.Machine>>shift) == 0 {
			n++
		}
	}
	return n
}

// upperAlphanumeric is for [strings.Map]: it drops all but letters and digits.
func upperAlphanumeric(r rune) rune {
	if unicode.IsLetter(r) || unicode.IsDigit(r) {
		return unicode.ToUpper(r)
	}
	return -1
}

// MarshalText is String as bytes.
func (c DeviceCode) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// UnmarshalText is ParseDeviceCode into c.
func (c *DeviceCode) UnmarshalText(text []byte) (err error) {
	*c, err = ParseDeviceCode(string(text))
	return err
}
