package client

import (
	"context"

	"muster/license"
	"muster/protocol"
)

// A check-in that has failed must take no seat later [APP-12]. What becomes of it depends on how far it got:
//
//	state       how it got there                      what the client does
//	unwritten   no server was reached                 drops it; the next change gets its number
//	in doubt    no answer came, or a kill ended it    sends it again if it is wanted; otherwise an empty release
//
// The empty release has the check-in's number and tag. The server takes whichever arrives first, and sees a resend in
// the other. Any other change under that number would collide with the check-in, and make the device look like a clone.

// noItem is the item of an empty release.
const noItem = 1<<32 - 1

// checkInOrDrop is [Client.CheckInWith] for a caller that does not go on with the queue.
func (c *Client) checkInOrDrop(ctx context.Context, use Use, extras Extras) (*license.Grant, error) {
	g, err := c.CheckInWith(ctx, use, extras)
	if err != nil {
		c.DropUnwritten()
	}
	return g, err
}

// DropUnwritten follows a [Client.CheckInWith] that has failed. It drops the check-in, unless that may have left the
// machine. It is only for muster itself.
func (c *Client) DropUnwritten() {
	c.turn.Lock()
	defer c.turn.Unlock()
	last := len(c.state.Queue) - 1
	if last < 0 || c.unwritten == 0 || c.state.Queue[last].Tag != c.unwritten {
		return
	}
	c.mu.Lock()
	c.state.Queue, c.unkept = c.state.Queue[:last], true
	c.mu.Unlock()
	_ = c.store() // else the next process takes it for one in doubt
}

// noteWriting comes before a request is handed to the network.
func (c *Client) noteWriting(r *protocol.Request) {
	if r.Tag == c.unwritten {
		c.unwritten = 0
	}
}

// abandoned says whether a change is the check-in of a program that has ended.
func (c *Client) abandoned(ch *Change) bool {
	return ch.Kind == protocol.KindCheckIn && c.options.Wanted != nil && !c.options.Wanted(ch.Use)
}
