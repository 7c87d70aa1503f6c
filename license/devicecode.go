package license

import (
	"cmp"
	"encoding/base32"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"muster/internal/pasted"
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
	deviceCodeField    = "device code"
)

var (
	deviceCodeEncoding = base32.NewEncoding(deviceCodeAlphabet).WithPadding(base32.NoPadding)
	deviceCodeAlikes   = strings.NewReplacer("O", "0", "I", "1", "L", "1")
	deviceCodeForm     = regexp.MustCompile(`[\pL\d]+(?:-[\pL\d]+){5,}`)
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

// ParseDeviceCode finds a code in a text of up to 256 KiB, such as a mail or a link. It reads it as people type it: in
// either case, with any blanks and hyphens, with O for 0 and I or L for 1. The kinds of error are Syntax (also for two
// different codes), BadChecksum and TooLarge.
func ParseDeviceCode(text string) (DeviceCode, error) {
	c, err := pasted.Find(text, intactDeviceCodes)
	switch {
	case errors.Is(err, pasted.ErrNone):
		return DeviceCode{}, whyNoDeviceCode(text)
	case err != nil:
		return DeviceCode{}, textFault(deviceCodeField, err)
	case c.Machine != 0 && c.unknownFacts() > 1: // such a mark would fit many machines, see protocol.MachineToBind
		return DeviceCode{}, fault(Syntax, deviceCodeField, "no application has made it; enter the code that the device shows")
	}
	return c, nil
}

func intactDeviceCodes(text string) (codes []DeviceCode) {
	digits := deviceCodeAlikes.Replace(strings.ToUpper(asciiLetters(text)))
	for run := range strings.SplitSeq(digits, "U") { // the one letter that is no digit
		for ; len(run) >= deviceCodeDigits; run = run[1:] {
			body, _ := deviceCodeEncoding.DecodeString(run[:deviceCodeDigits])
			c := DeviceCode{UUID(body), binary.BigEndian.Uint64(body[len(UUID{}):])}
			if c.digits() == run[:deviceCodeDigits] {
				codes = append(codes, c)
			}
		}
	}
	return codes
}

// whyNoDeviceCode says what is wrong with the part of a text that looks most like a code.
func whyNoDeviceCode(text string) error {
	if w, err := pasted.Find(text, intactWords); err == nil {
		return fault(Syntax, deviceCodeField, "the text has a word that begins with %q, which is for the application; "+
			"enter the code that the application shows, nine groups of five", w.head)
	}
	text = cmp.Or(deviceCodeForm.FindString(text), text)
	digits := deviceCodeAlikes.Replace(strings.Map(upperAlphanumeric, text))
	if n := utf8.RuneCountInString(digits); n != deviceCodeDigits {
		return fault(Syntax, deviceCodeField,
			"it has %d letters and digits; a device code has nine groups of five, and the application shows it", n)
	}
	for _, r := range digits {
		if !strings.ContainsRune(deviceCodeAlphabet, r) {
			return fault(Syntax, deviceCodeField, "it has a %c, and no device code does; compare it with the device", r)
		}
	}
	return fault(BadChecksum, deviceCodeField, "a character of it is wrong; compare it with the device")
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
	if isAlphanumeric(r) {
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
