package client

import (
	"context"
	"fmt"
	"time"

	"muster/license"
)

// Borrow checks in for a seat that the device keeps without contact until a time [BORROW-1]. Only
// [Client.Release] returns it earlier. A refusal leaves the grant that the client has.
func (c *Client) Borrow(ctx context.Context, use Use, until time.Time) (g *license.Grant, err error) {
	err = c.BorrowBy(until, func(extras Extras) (*license.Grant, error) {
		g, err = c.checkInOrDrop(ctx, use, extras)
		return g, err
	})
	if err != nil {
		return nil, err
	}
	return g, nil
}

// BorrowBy is [Client.Borrow] for a caller that makes the check-in itself, as client/spool does. checkIn has to
// pass its extras to [Client.CheckInWith]. It is only for muster itself.
func (c *Client) BorrowBy(until time.Time, checkIn func(Extras) (*license.Grant, error)) error {
	switch {
	case c.alone != nil:
		return fmt.Errorf("client: a seat can't be borrowed: %w", ErrNoServer)
	case !until.After(c.Now()):
		return fmt.Errorf("client: %w: a seat until %s UTC, which is over", ErrUse, until.UTC().Format(time.DateTime))
	}
	_, err := checkIn(Extras{borrowUntil: until})
	return err
}

// Borrowed says whether the device works under a borrowed grant now.
func (c *Client) Borrowed() bool {
	g := c.Grant()
	return g != nil && g.Flags&license.GrantBorrowed != 0 && c.Valid()
}
