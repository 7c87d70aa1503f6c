package engine

import (
	"net/netip"

	"muster/engine/catalog"
	"muster/protocol"
)

// Trace receives decisions for the log [OBS-2]. Its functions may be nil. They run in the decider, and must not wait.
type Trace struct {
	Refusal func(Traced) // each refusal that is counted
	CheckIn func(Traced) // each check-in, also a refused one
}

// Traced is a decision about a device.
type Traced struct {
	Client  [16]byte         // zero for a handshake that named none
	Address netip.Addr       // the source of the request
	Project *catalog.Project // nil if the request named none that exists
	Item    *catalog.Item    // nil if the decision concerns none
	Code    Code
	Cause   Cause
	Granted bool

	checkIn *protocol.CheckIn
}

// Asked returns the value of a check-in that the code objects to, or else its product. Call it only within [Trace].
func (t *Traced) Asked() string {
	row := newAskedRow(askedValue(t.Code, t.checkIn))
	return string(row.bytes())
}

func (c *Core) traceRefusal(n *denial) {
	if trace := c.config.Trace.Refusal; trace != nil {
		trace(Traced{
			Client: n.uuid, Address: n.address, Project: c.catalog.ProjectAt(n.project), Item: c.catalog.ItemAt(n.item),
			Code: n.code, Cause: n.cause, checkIn: n.checkIn,
		})
	}
}

func (c *Core) traceCheckIn(d *Decision) {
	if trace := c.config.Trace.CheckIn; trace != nil {
		a := d.Answer()
		trace(Traced{
			Client: d.Request.UUID, Address: d.Client, Project: c.catalog.ProjectAt(d.Project),
			Item: c.catalog.ItemAt(uint32(uint16(a.Item))), // the upper half is the module of a token pool
			Code: a.Code, Granted: a.Kind == protocol.KindGranted, checkIn: d.Request.CheckIn,
		})
	}
}
