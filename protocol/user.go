package protocol

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
)

// UserMax is how long a user's name may be, in bytes of UTF-8.
const UserMax = 64

// userEnd ends the client UUID of every user. With the bits of version and variant, one of 2^32 hard-bound UUIDs
// has this form, and no random one.
const userEnd = "user"

// CheckUser says why a text can't be a user's name, nil if it can.
func CheckUser(name string) error {
	switch name = UserName(name); {
	case name == "":
		return errors.New("the user's name is empty")
	case len(name) > UserMax:
		return fmt.Errorf("the user's name has %d bytes, at most %d are allowed", len(name), UserMax)
	case CheckLabel(name) != nil:
		return errors.New("the user's name has characters that can't be shown, such as a line break")
	}
	return nil
}

// UserName is the form in which names are compared: without spaces at the ends, and with A to Z in lower case.
// Other letters stay, since programming languages disagree about their cases.
func UserName(name string) string {
	b := []byte(strings.Trim(name, " "))
	for i, c := range b {
		if 'A' <= c && c <= 'Z' {
			b[i] = c + 'a' - 'A'
		}
	}
	return string(b)
}

// UserUUID is the client UUID of a person, on every machine [USER-1]. Its 16 bytes are 8 of a hash of organization and
// name, 4 of a hash of the organization, and "user". So a server can tell a user from a device, and whose user it is,
// without learning the name.
func UserUUID(organization, name string) (uuid UUID) {
	sum := sha256.Sum256([]byte("muster user v1\x00" + organization + "\x00" + UserName(name)))
	mark := organizationMark(organization)
	copy(uuid[:8], sum[:])
	copy(uuid[8:], mark[:])
	copy(uuid[12:], userEnd)
	uuid[6] = uuid[6]&0x0f | 0x80 // version 8 of RFC 9562
	return uuid
}

func organizationMark(organization string) (mark [4]byte) {
	sum := sha256.Sum256([]byte("muster organization v1\x00" + organization))
	copy(mark[:], sum[:])
	mark[0] = mark[0]&0x3f | 0x80 // the variant of RFC 9562
	return mark
}

// IsUser says whether a client UUID is that of a person.
func IsUser(uuid UUID) bool {
	return string(uuid[12:]) == userEnd && uuid[6]&0xf0 == 0x80 && uuid[8]&0xc0 == 0x80
}

// UserBelongs says whether a user's UUID is one of an organization.
func UserBelongs(user UUID, organization string) bool {
	return [4]byte(user[8:12]) == organizationMark(organization)
}

// UserMachine tells the machines of a user apart. It is the machine's mark, as of [MachineToBind]. Where the platform
// gives none, it follows from the client UUID that the device has without a user.
func UserMachine(user, device UUID, mark uint64) uint64 {
	if mark != 0 {
		return mark
	}
	sum := sha256.Sum256([]byte("muster user machine v1\x00" + string(user[:]) + string(device[:])))
	return binary.BigEndian.Uint64(sum[:]) | 0x0001_0001_0001_0001 // four known facts, for SameMachine
}

// UserLabel is the label of a device with a user, such as anna@laptop. It is cut to [LabelMax].
func UserLabel(name, label string) string {
	if label == "" {
		return UserName(name)
	}
	both := UserName(name) + "@" + label
	return strings.ToValidUTF8(both[:min(len(both), LabelMax)], "")
}
