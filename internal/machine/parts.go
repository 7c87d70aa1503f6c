package machine

import (
	"crypto/sha256"
	"errors"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
)

// Parts are all values that a machine has for each fact. A reading has only one of them, and a dock or another
// order of the disks changes which.
type Parts struct {
	all [count][]Fact
	// HostNames are digests of host names. Releases up to 0.3 took the host name for the id of a Mac.
	HostNames []Fact
	// publicSerial is what [Device] has as BoardSerial for a user other than root. Only Linux has one.
	publicSerial Fact
}

// partsMax is how many values of one fact count.
const partsMax = 64

// Present reads the parts of this machine, once in a run.
var Present = sync.OnceValue(func() Parts {
	var p Parts
	for i, value := range read() {
		p.Add(i, value)
	}
	p.Add(BoardSerial, diskSerials()...)
	p.addPublicSerial(publicSerial())
	p.Add(MAC, cards()...)
	if name, err := os.Hostname(); err == nil && runtime.GOOS != "linux" && runtime.GOOS != "windows" {
		var f Facts
		f.Set(MachineID, name)
		p.HostNames = []Fact{f[MachineID]}
	}
	return p
})

// Add adds values of a fact.
func (p *Parts) Add(i int, values ...string) {
	for _, value := range values {
		var f Facts
		f.Set(i, value)
		if f[i] != (Fact{}) && !slices.Contains(p.all[i], f[i]) && len(p.all[i]) < partsMax {
			p.all[i] = append(p.all[i], f[i])
		}
	}
}

// Choose returns a reading of this machine with the wanted parts in the place of others.
func (p Parts) Choose(reading Facts, wanted func(i int, part Fact) bool) Facts {
	for i, parts := range p.all {
		if !slices.Contains(parts, reading[i]) || wanted(i, reading[i]) {
			continue
		}
		if at := slices.IndexFunc(parts, func(part Fact) bool { return wanted(i, part) }); at >= 0 {
			reading[i] = parts[at]
		}
	}
	return reading
}

// Like returns a reading of this machine with the parts of an earlier one, as far as they are still there.
func (p Parts) Like(earlier, reading Facts) Facts {
	return p.Choose(reading, func(i int, part Fact) bool { return part == earlier[i] })
}

// HardBound returns all hard-bound UUIDs that this machine has now, or had with fewer network cards.
func (p Parts) HardBound(arch string) (all [][16]byte) {
	var f Facts
	for i, parts := range p.all {
		f[i] = first(parts)
	}
	add := func(f Facts) {
		if uuid, err := f.HardBound(arch); err == nil && !slices.Contains(all, uuid) {
			all = append(all, uuid)
		}
	}
	add(f)
	for _, card := range p.all[MAC] {
		f[MAC] = card
		add(f)
		for _, name := range p.HostNames {
			add(Facts{MachineID: name, MAC: card})
		}
	}
	return all
}

// HardBound derives a client UUID from the facts [CLI-4]. arch is the processor's architecture, as Go names it.
func (f Facts) HardBound(arch string) (uuid [16]byte, err error) {
	id, second, what := f[MachineID], f[CPU], "processor id"
	if strings.HasPrefix(arch, "arm") {
		second, what = f[MAC], "network card"
	}
	switch none := (Fact{}); {
	case id == none && f[CPU] == none && f[BoardSerial] != none: // a Mac, with its platform UUID
		id, second = f[BoardSerial], none
	case id == none:
		return uuid, errors.New("this operating system's machine id can't be read")
	case second == none:
		return uuid, errors.New("this machine's " + what + " can't be read")
	}
	sum := sha256.Sum256(slices.Concat([]byte("muster client uuid v1\x00"), id[:], second[:]))
	copy(uuid[:], sum[:])
	uuid[6] = uuid[6]&0x0f | 0x80 // version 8, RFC 9562: derived by a rule of our own
	uuid[8] = uuid[8]&0x3f | 0x80
	return uuid, nil
}

func first[T any](values []T) (value T) {
	if len(values) > 0 {
		return values[0]
	}
	return value
}

var platformUUIDLine = regexp.MustCompile(`"IOPlatformUUID" = "([0-9A-Fa-f-]{36})"`)

// platformUUID finds the id of a Mac in the output of ioreg.
func platformUUID(listing string) string {
	if found := platformUUIDLine.FindStringSubmatch(listing); found != nil {
		return serial(strings.ToUpper(found[1]))
	}
	return ""
}
