package client

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"muster/license"
	"muster/protocol"
)

// ErrUser means that [Options].User can't be the name of a user.
var ErrUser = errors.New("the option user is wrong")

// CheckUser returns an [ErrUser] for a name that [protocol.CheckUser] refuses. "" is no user, and no error.
func CheckUser(name string) error {
	if err := protocol.CheckUser(name); name != "" && err != nil {
		return fmt.Errorf("%w: %w", ErrUser, err)
	}
	return nil
}

// forUser is the state that a client with a user goes on from; "" is none [USER-1]. If the state has another user,
// only the device's client UUID and its clock stay.
func (s State) forUser(organization, name string) (State, error) {
	name = protocol.UserName(name)
	if name == "" && s.User == "" {
		return s, nil
	}
	device := s.device()
	if device == (license.UUID{}) {
		rand.Read(device[:])
	}
	next := State{UUID: device, Clock: s.Clock, Times: s.Times}
	if name != "" {
		next.UUID, next.User, next.Device = license.UUID(protocol.UserUUID(organization, name)), name, device
	}
	if s.User == name && (s.UUID == next.UUID || s.UUID == device) { // the second: the application has set its own
		s.UUID, s.Device = next.UUID, device
		return s, nil
	}
	if slices.ContainsFunc(s.Queue, func(ch Change) bool { return ch.Kind == protocol.KindReport }) {
		return s, fmt.Errorf("%w, with the user that the state was kept for", ErrWaits)
	}
	return next, nil
}

// device is the client UUID that the device has without a user.
func (s *State) device() license.UUID {
	if s.User != "" && protocol.IsUser(protocol.UUID(s.UUID)) {
		return s.Device
	}
	return s.UUID
}

// userMachine tells this machine from the other ones of the user; 0 without a user.
func (c *Client) userMachine() uint64 {
	if c.state.User == "" {
		return 0
	}
	user, device := protocol.UUID(c.state.UUID), protocol.UUID(c.state.Device)
	return protocol.UserMachine(user, device, protocol.MachineToBind(c.machine))
}
