package client_test

import (
	"context"
	"errors"
	"testing"

	"muster/client"
	"muster/license"
	"muster/protocol"
)

// A state that was kept for one user serves no other, and no start without a user. The device stays the same. [USER-1]
func TestStateOfAnotherUser(t *testing.T) {
	s := startServer()
	defer s.Close()
	var state client.State
	codes := map[license.DeviceCode]bool{}
	for _, step := range []struct {
		user  string
		valid bool
	}{{"", false}, {"Anna", false}, {"anna", true}, {"bob", false}, {"", false}, {"", true}} {
		c := must(client.New(client.Options{LicenseKey: s.Key, Vendor: s.Ring, State: state, User: step.user}))
		if c.Valid() != step.valid {
			t.Errorf("%+v: valid before a check-in: %v", step, c.Valid())
		}
		must(c.CheckIn(context.Background(), scan))
		state, codes[c.DeviceCode()] = c.State(), true
		c.Close()
		named := protocol.UUID(state.UUID) == protocol.UserUUID(s.key.OrganizationID, step.user)
		if named != (step.user != "") {
			t.Errorf("%+v: the client UUID is %v", step, state.UUID)
		}
	}
	if len(codes) != 1 {
		t.Errorf("the device has %d codes, want one with any user", len(codes))
	}
	state.Queue = []client.Change{{Kind: protocol.KindReport}}
	_, err := client.New(client.Options{LicenseKey: s.Key, Vendor: s.Ring, State: state, User: "anna"})
	if !errors.Is(err, client.ErrWaits) {
		t.Errorf("a user begins with the waiting report of another: %v, want ErrWaits", err)
	}
}

func TestWrongUser(t *testing.T) {
	s := noServer()
	s.key.Addresses = []license.Address{closedPort(t)}
	_, opened := client.New(client.Options{LicenseKey: s.key.String(), Vendor: s.Ring, User: "anna\n"})
	_, checked := client.Check(context.Background(), client.CheckOptions{LicenseKey: s.key.String(), User: " "})
	if !errors.Is(opened, client.ErrUser) || !errors.Is(checked, client.ErrUser) {
		t.Errorf("got %v and %v, want ErrUser", opened, checked)
	}
}
