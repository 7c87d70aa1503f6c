package client

import (
	"fmt"
	"time"

	"muster/license"
)

// Rekey goes on with a newer license key of the same server, such as one with another password or address. The grant
// and the waiting changes stay. They mean nothing to another server: make a new client for that.
func (c *Client) Rekey(key license.LicenseKey) error {
	if c.alone != nil {
		return fmt.Errorf("client: %w", ErrNoServer)
	}
	addresses, err := addressesOf(key)
	if err != nil {
		return err
	}
	c.turn.Lock()
	defer c.turn.Unlock()
	_ = c.disconnect() // the old connection has nothing under way
	c.addresses, c.at = addresses, license.Address{}
	c.ticket, c.ticketRenewal = Ticket{}, time.Time{}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.key = key
	return nil
}
