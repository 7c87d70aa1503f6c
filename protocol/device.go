package protocol

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"unicode"
	"unicode/utf8"
)

// LabelMax is how long a device's label may be, in bytes of UTF-8.
const LabelMax = 100

// CheckLabel says why a label can't be kept, nil if it can.
func CheckLabel(label string) error {
	switch {
	case len(label) > LabelMax:
		return fmt.Errorf("the label has %d bytes, at most %d are kept", len(label), LabelMax)
	case !utf8.ValidString(label) || strings.ContainsFunc(label, unicode.IsControl):
		return errors.New("the label has characters that can't be shown, such as a line break")
	}
	return nil
}

// LabelMark stands for a label in a server's answer: the CRC-32 of IEEE 802.3, at least 1,
// which is also the mark of no label. A device sends its label when the mark that it was
// answered is not 0, for a server that wants none, and not that of its label. So it need not
// remember what it sent, to which server.
func LabelMark(label []byte) uint32 { return max(1, crc32.ChecksumIEEE(label)) }

// LabelNow is the mark with which a refusal asks for the same check-in again at once, with the label. Only check-ins
// with [TermLabel] get it, and only the second one counts as a denial.
const LabelNow = 2

// machineMarkBits are those of one fact in a mark, MachineFacts how many facts there are, and
// machineFactsLeast how many a mark needs: with two, one that changes would be half of them.
const (
	machineMarkBits   = 16
	MachineFacts      = 4
	machineFactsLeast = 3
)

// MachineMark tells an application's machine from others [CLI-13]: 16 bits of a hash of each of four facts,
// the first in the upper bits; 0 stands for one that is not known. That is enough to tell two machines
// apart, and too little to find out a serial number. The hashes depend on the client UUID, so the marks of
// different devices say nothing about each other.
func MachineMark(client UUID, facts [MachineFacts][32]byte) (mark uint64) {
	for _, fact := range facts {
		mark <<= machineMarkBits
		if fact != ([32]byte{}) {
			sum := sha256.Sum256(append(append([]byte("muster machine mark v1\x00"), client[:]...), fact[:]...))
			mark |= uint64(max(1, binary.BigEndian.Uint16(sum[:])))
		}
	}
	return mark
}

// MachineToBind is the mark in a check-in, to which the server binds the grant. With too few known facts it is 0,
// and the grant holds on any machine. A bound grant goes on holding when one of its facts can't be read.
func MachineToBind(mark uint64) uint64 {
	known := 0
	for rest := mark; rest != 0; rest >>= machineMarkBits {
		if uint16(rest) != 0 {
			known++
		}
	}
	if known < machineFactsLeast {
		return 0
	}
	return mark
}

// SameMachine says whether two marks belong to the same machine: all facts that were known are the
// same but one. So a new network card, disk or operating system makes no other machine of it.
func SameMachine(known, now uint64) bool {
	facts, same := 0, 0
	for ; known != 0; known, now = known>>machineMarkBits, now>>machineMarkBits {
		if fact := uint16(known); fact != 0 {
			facts++
			if fact == uint16(now) {
				same++
			}
		}
	}
	return same >= facts-1
}

// SameDevice is [SameMachine] for device licenses, where an unknown machine is only the same as an unknown one [ALONE-3].
func SameDevice(known, now uint64) bool { return (known == 0) == (now == 0) && SameMachine(known, now) }
