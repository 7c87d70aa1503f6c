package client

import (
	"context"
	"time"

	"muster/internal/sdkspec/timing"
	"muster/license"
)

// wayBackEvery is how often a client that uses HTTP tries TCP again. Each run begins with such a try.
const wayBackEvery = time.Minute

// wayBack leads a client from HTTP back to TCP, and so to datagrams [APP-5]. Its handshakes run beside the requests,
// so a network that always drops TCP delays none of them.
type wayBack struct {
	triedAt time.Time
	found   chan license.Address
	cancel  context.CancelFunc
}

// lookForTCP tries the TCP addresses of the same side, if a round begins by HTTP.
func (c *Client) lookForTCP(plan []license.Address) {
	if !plan[0].ByHTTP() || c.clock().Sub(c.back.triedAt) < wayBackEvery {
		return
	}
	c.back.stop()
	ctx, cancel := context.WithTimeout(context.Background(), timing.CallTimeout)
	found, with := make(chan license.Address, len(plan)), c.contact(Ticket{})
	c.back = wayBack{c.clock(), found, cancel}
	for _, a := range plan {
		if a.ByHTTP() || a.Standby != plan[0].Standby {
			continue
		}
		go func() {
			if conn, err := with.dial(ctx, a); err == nil {
				found <- a
				_ = conn.Close()
			}
		}()
	}
}

// returnToTCP makes the next round begin at a TCP address that has answered.
func (c *Client) returnToTCP() {
	select {
	case c.home = <-c.back.found:
		c.back.stop()
	default:
	}
}

func (w *wayBack) stop() {
	if w.cancel != nil {
		w.cancel()
	}
	w.found = nil
}
