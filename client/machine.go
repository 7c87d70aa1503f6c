package client

import (
	"fmt"
	"runtime"
	"slices"
	"strings"

	"muster/internal/machine"
	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/protocol"
)

// HardBound derives the client UUID from this machine, so that it need not be
// stored and comes back after a reinstallation of the application [CLI-4]: from
// the operating system's id and the processor, on ARM from the operating
// system's id and a network card, on macOS from the platform UUID. A reinstalled
// operating system is a new device, except on macOS.
//
// Put it into Options.State.UUID. It holds a digest of a digest; no serial
// number can be read out of it. A client whose grant or device license is for another
// hard-bound UUID of this machine, as before a dock was plugged in, keeps that one.
func HardBound() (license.UUID, error) {
	return hardBound(machine.Read(), runtime.GOARCH)
}

func hardBound(f machine.Facts, arch string) (license.UUID, error) {
	uuid, err := f.HardBound(arch)
	if err != nil {
		return uuid, fmt.Errorf("client: %w: use a random client UUID and keep it", err)
	}
	return uuid, nil
}

// keepHardBound goes on with the hard-bound UUID that the grant or the device license is for.
func (c *Client) keepHardBound() {
	if g := c.named(); g != nil {
		c.state.UUID = sameHardBound(c.state.UUID, g.Client)
	}
}

// named reads the device license or the stored grant without verifying it; nil if there is none.
func (c *Client) named() *license.Grant {
	signed := c.alone
	if signed == nil {
		signed = &license.DeviceLicense{Grant: c.state.Grant}
	}
	g, err := signed.Peek()
	if err != nil {
		return nil
	}
	return g
}

// sameHardBound returns known if both are hard-bound UUIDs of this machine, and otherwise uuid.
func sameHardBound(uuid, known license.UUID) license.UUID {
	if uuid == known {
		return uuid
	}
	all := machine.Present().HardBound(runtime.GOARCH)
	if slices.Contains(all, [16]byte(uuid)) && slices.Contains(all, [16]byte(known)) {
		return known
	}
	return uuid
}

// findParts marks this machine by the network card and the disk that a grant is bound to, while it has them.
func (c *Client) findParts(g *license.Grant) {
	c.options.Machine = boundFacts(g, c.options.Machine)
	c.markMachine()
}

func boundFacts(g *license.Grant, facts machine.Facts) machine.Facts {
	if g.Machine == 0 || markOf(g.Client, facts) == g.Machine {
		return facts
	}
	return machine.Present().Choose(facts, func(i int, part machine.Fact) bool {
		var one machine.Facts
		one[i] = part
		return factOf(markOf(g.Client, one), i) == factOf(g.Machine, i)
	})
}

// factOf is the part of a mark that stands for one fact; 0: it is not known.
func factOf(mark uint64, i int) uint16 { return uint16(mark >> (16 * (protocol.MachineFacts - 1 - i))) }

// unreadable says which facts of a mark can't be read now, if the machine may be the same with them. Otherwise it is "".
func unreadable(known, now uint64) string {
	var names []string
	for i, name := range [protocol.MachineFacts]string{"system id", "processor", "board or disk", "network card"} {
		if fact := factOf(known, i); fact != 0 && factOf(now, i) == 0 {
			names = append(names, name)
			now |= uint64(fact) << (16 * (protocol.MachineFacts - 1 - i))
		}
	}
	if len(names) == 0 || !protocol.SameMachine(known, now) {
		return ""
	}
	return fmt.Sprintf(sentences.FactsUnreadable, strings.Join(names, " and "))
}

// Unreadable says which facts of this machine can't be read, where that is the cause of [Client.Elsewhere] or of
// [ErrOtherDevice]. Otherwise it is "".
func (c *Client) Unreadable() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.named()
	if g == nil || g.Client != c.state.UUID || protocol.SameMachine(g.Machine, c.machine) {
		return ""
	}
	return unreadable(g.Machine, c.machine)
}

// markMachine makes the mark of this machine, which depends on the client UUID [CLI-13].
func (c *Client) markMachine() { c.machine = markOf(c.state.UUID, c.options.Machine) }

func markOf(uuid license.UUID, of machine.Facts) uint64 {
	var facts [protocol.MachineFacts][32]byte
	for i := range facts {
		facts[i] = of[i]
	}
	return protocol.MachineMark(protocol.UUID(uuid), facts)
}

// Elsewhere says that the grant was given to another machine, and does not hold on this one: the
// state was copied or moved. A check-in asks for one that does.
func (c *Client) Elsewhere() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.elsewhere()
}

func (c *Client) elsewhere() bool {
	return c.grant != nil && c.grant.Machine != 0 && !protocol.SameMachine(c.grant.Machine, c.machine)
}
