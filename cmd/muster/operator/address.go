package operator

import (
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/remote"
)

func (a *connection) addressCommands() *cobra.Command {
	list := a.command("list", "List the addresses that go into license keys", cobra.NoArgs, func(s *session, _ []string) error {
		var v admin.Server
		if err := s.call(http.MethodGet, remote.Path("server"), nil, &v); err != nil {
			return err
		}
		return s.showAddresses(&v.Addresses)
	})
	put := func(s *session, addresses []string) error {
		var v admin.Addresses
		if err := s.call(http.MethodPut, remote.Path("server", "addresses"), &admin.NewAddresses{Addresses: addresses}, &v); err != nil {
			return err
		}
		return s.showAddresses(&v)
	}
	set := a.command("set tcp://HOST:PORT… udp://HOST:PORT… https://HOST/PATH…", "Set all addresses by which devices reach the server", cobra.MinimumNArgs(1), put)
	back := a.command("clear", "Restore the default address", cobra.NoArgs, func(s *session, _ []string) error {
		return put(s, []string{})
	})
	return group("address", "Manage the device addresses in license keys", list, set, back)
}

func (s *session) showAddresses(v *admin.Addresses) error {
	s.notices(v.Warnings)
	if v.Default {
		fmt.Fprintln(s.notice, "no address is set: this is the one by which the admin API was reached")
	}
	return s.show(func(t *table) {
		for _, address := range v.Addresses {
			t.line("%s", address)
		}
	})
}
