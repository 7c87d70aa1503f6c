// Package machine reads what tells one machine from another: the operating system's
// id, the processor, the mainboard's serial number and a network card. It also reads
// the time since the machine was started ([BootClock]).
//
// The caller calls [Read] once, at a start, and compares the [Facts] with those that
// it kept. A machine may have several network cards and disks: [Parts] finds the one that was kept. A fact that cannot be read is zero. Facts are digests: the values
// themselves never leave the package.
package machine

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
)

// Fact is a digest of one thing that identifies a machine; the zero value means
// that it could not be read.
type Fact [32]byte

// The facts, in this order [SRV-2].
const (
	MachineID = iota
	CPU
	BoardSerial
	MAC
	TPM // a key of the machine's TPM, where the caller has read one: see package internal/machine/tpm
	count
)

// MarshalText implements encoding.TextMarshaler, in hex.
func (f Fact) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, f[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (f *Fact) UnmarshalText(text []byte) error {
	if hex.DecodedLen(len(text)) != len(f) {
		return fmt.Errorf("machine fact of %d hex digits, expected %d", len(text), 2*len(f))
	}
	_, err := hex.Decode(f[:], text)
	return err
}

// Facts are what was read of one machine.
type Facts [count]Fact

// Read reads this machine's facts.
func Read() Facts {
	var f Facts
	for i, value := range read() {
		f.Set(i, value)
	}
	return f
}

// Set sets a fact to the digest of a value; an empty one says nothing.
func (f *Facts) Set(i int, value string) {
	if value = strings.TrimSpace(value); value != "" {
		f[i] = sha256.Sum256([]byte("muster machine fact v1\x00" + string(rune('0'+i)) + value))
	}
}

var names = [count]string{"machine-id", "CPU", "board serial", "MAC", "TPM"}

// Known is how many facts could be read.
func (f Facts) Known() (n int) {
	for _, fact := range f {
		if fact != (Fact{}) {
			n++
		}
	}
	return n
}

// Missing names the facts that every machine has and that could not be read.
func (f Facts) Missing() (missing []string) {
	for i, fact := range f[:TPM] {
		if fact == (Fact{}) {
			missing = append(missing, names[i])
		}
	}
	return missing
}

// Matching is how many facts are known and the same in both.
func (f Facts) Matching(other Facts) (n int) {
	for i := range f {
		if f[i] != (Fact{}) && f[i] == other[i] {
			n++
		}
	}
	return n
}

// Changed names the known facts of f that differ in a later reading, or can't be read there.
func Changed(f, later Facts) (changed []string) {
	for i := range f {
		if f[i] != (Fact{}) && f[i] != later[i] && (i != BoardSerial || !f.HasPlaceholder()) {
			changed = append(changed, names[i])
		}
	}
	return changed
}

// Other says whether two readings belong to different machines: at least two of the facts that
// both know differ. One alone changes when a network card is replaced, when the
// operating system is installed again, or when a container is made again.
func (f Facts) Other(other Facts) bool {
	differ := 0
	for i := range f {
		if f[i] != (Fact{}) && other[i] != (Fact{}) && f[i] != other[i] && (i != BoardSerial || !f.HasPlaceholder()) {
			differ++
		}
	}
	return differ >= 2
}

// Least is how many facts must be the same in two readings of one machine. Two travel
// with a copy of the disk or are those of every machine of its make, machine-id and CPU:
// so there is always one among them that does not.
const Least = 3

// Same says whether another reading belongs to the same machine: all known facts but one
// is the same, and at least three facts [SRV-2]. A new network card kills nothing. The
// key of a TPM that was known must be there: all others can be given to a virtual machine.
func (f Facts) Same(other Facts) bool {
	return (f[TPM] == (Fact{}) || f[TPM] == other[TPM]) && f.Matching(other) >= max(f.Known()-1, Least)
}

// Digest commits to all facts.
func (f Facts) Digest() [32]byte {
	h := sha256.New()
	h.Write([]byte("muster machine v1\x00"))
	for i := range f {
		if i != TPM || f[i] != (Fact{}) { // as before there were TPMs
			h.Write(f[i][:])
		}
	}
	return [32]byte(h.Sum(nil))
}

// Device reads the facts of this machine for an application on it, once in a run. On Linux,
// applications usually may not read the board's serial number: the disk's is used instead.
var Device = sync.OnceValue(func() Facts {
	f := Read()
	if f[BoardSerial] == (Fact{}) {
		f.Set(BoardSerial, first(diskSerials()))
	}
	return f
})

// placeholders stand where a maker has set no serial number. VMware writes "None" and
// VirtualBox "0" into every virtual machine; the others are those of common mainboards.
var placeholders = []string{
	"None", "none", "0", "N/A", "n/a", "NA", "Not Specified", "Not Applicable", "Not Available", "Not Settable", "Unknown", "INVALID", "Invalid",
	"To be filled by O.E.M.", "To Be Filled By O.E.M.", "Default string", "default string", "System Serial Number", "Board Serial Number", "Base Board Serial Number",
	"Serial Number", "123456789", "0123456789", "1234567890", "OEM", "O.E.M.", "empty", "Empty",
	// UUIDs of mainboards whose makers forgot to set one.
	"03000200-0400-0500-0006-000700080009", "00020003-0004-0005-0006-000700080009", "ffffffff-ffff-ffff-ffff-ffffffffffff", "00000000-0000-0000-0000-000000000000",
}

// isPlaceholder reports whether a serial number is that of many machines. Linux writes UUIDs with
// hyphens, [smbiosSerial] without.
func isPlaceholder(value string) bool {
	value = plain(strings.TrimSpace(value))
	return value == "" || strings.Trim(value, value[:1]) == "" || slices.ContainsFunc(placeholders, func(p string) bool { return strings.EqualFold(plain(p), value) })
}

func plain(value string) string { return strings.ReplaceAll(value, "-", "") }

// serial is the first of several serial numbers that belongs to this machine alone.
func serial(values ...string) string {
	i := slices.IndexFunc(values, func(value string) bool { return !isPlaceholder(value) })
	if i < 0 {
		return ""
	}
	return values[i]
}

// HasPlaceholder reports whether the board's serial number was taken from a placeholder, as
// releases up to 0.3 did. A clone of a virtual machine has the same one.
func (f Facts) HasPlaceholder() bool {
	for value := range spellings() {
		var known Facts
		if known.Set(BoardSerial, value); f[BoardSerial] == known[BoardSerial] {
			return true
		}
	}
	return false
}

// spellings yields what makers write for one that [isPlaceholder] knows.
func spellings() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, p := range placeholders {
			if !yield(p) || !yield(strings.ToUpper(p)) || !yield(strings.ToLower(p)) || !yield(plain(p)) {
				return
			}
		}
		for letter := '!'; letter <= '~'; letter++ {
			for n := 1; n <= 32; n++ {
				if !yield(strings.Repeat(string(letter), n)) {
					return
				}
			}
		}
	}
}

// SameBut is Same for a reading that has a placeholder: only the facts beside it count. A new
// network card makes another machine then, since a clone has one too.
func (f Facts) SameBut(other Facts) bool {
	if f[MAC] != (Fact{}) && other[MAC] != (Fact{}) && f[MAC] != other[MAC] {
		return false
	}
	other[BoardSerial] = f[BoardSerial]
	return f.Same(other)
}

// Types of SMBIOS structures (DMTF DSP0134), and where in them the values stand.
const (
	smbiosSystem    = 1
	smbiosBoard     = 2
	smbiosEnd       = 127
	systemUUID      = 8 // 16 bytes
	boardSerialText = 7 // the number of a text
)

// smbiosSerial is the serial number of the mainboard, or where it has none the UUID of the
// system, out of the table that the firmware leaves.
func smbiosSerial(table []byte) string {
	var board, system string
	for len(table) >= 4 && int(table[1]) >= 4 && len(table) >= int(table[1]) {
		kind, fields := table[0], table[:table[1]]
		// The texts follow, each ended by a zero, all of them by another.
		end := bytes.Index(table[len(fields):], []byte{0, 0})
		if end < 0 {
			break
		}
		texts := bytes.Split(table[len(fields):][:end], []byte{0})
		switch {
		case kind == smbiosBoard && board == "" && len(fields) > boardSerialText:
			if n := int(fields[boardSerialText]); n > 0 && n <= len(texts) {
				board = string(bytes.TrimSpace(texts[n-1]))
			}
		case kind == smbiosSystem && len(fields) >= systemUUID+16:
			uuid := fields[systemUUID:][:16]
			if !bytes.Equal(uuid, make([]byte, 16)) && !bytes.Equal(uuid, bytes.Repeat([]byte{0xff}, 16)) { // not set
				system = hex.EncodeToString(uuid)
			}
		case kind == smbiosEnd:
			table = nil
			continue
		}
		table = table[len(fields)+end+2:]
	}
	return serial(board, system)
}
