package operator

import (
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/certificate"
	"muster/internal/cli"
	"muster/internal/itemwords"
	"muster/internal/owner"
	"muster/internal/problems"
	"muster/internal/remote"
	"muster/server"
)

func (a *connection) statusCommand() *cobra.Command {
	return a.command("status", "Show the server: identity, state, addresses", cobra.NoArgs, func(s *session, _ []string) error {
		var v admin.Server
		if err := s.call(http.MethodGet, remote.Path("server"), nil, &v); err != nil {
			return err
		}
		s.problems(v.Problems)
		s.notices(v.Addresses.Warnings)
		for _, over := range v.Surplus {
			s.notices([]string{fmt.Sprintf("item %s: %s; \"muster item seats %[1]s\" lists the devices",
				over.Item, itemwords.Surplus(over.Seats))})
		}
		if v.State == admin.StateNotServing {
			s.notices([]string{v.StateText})
		}
		return s.show(func(t *table) { showServer(t, &v) })
	})
}

func (s *session) problems(list []problems.Lasting) {
	for _, p := range list {
		s.notices([]string{p.String()})
	}
}

func (a *connection) clockCommands() *cobra.Command {
	accept := a.command("accept", "Follow the machine's clock again after it jumped by more than an hour", cobra.NoArgs, func(s *session, _ []string) error {
		var c admin.Clock
		if err := s.call(http.MethodPost, remote.Path("server", "clock"), nil, &c); err != nil {
			return err
		}
		s.problems(c.Problems())
		return s.show(func(t *table) { t.row("time", c.Time) })
	})
	zone := a.command("zone [NAME]", "Show or set the time zone in which statistics show days", cobra.MaximumNArgs(1), func(s *session, args []string) error {
		var set admin.Zone
		method, in := http.MethodGet, any(nil)
		if len(args) > 0 {
			method, in = http.MethodPut, &admin.Zone{Zone: args[0]}
		}
		if err := s.call(method, remote.Path("server", "zone"), in, &set); err != nil {
			return err
		}
		return s.show(func(t *table) { t.row("zone", set.Zone) })
	})
	return cli.Parent("clock", "Manage the server's clock and the time zone of statistics", accept, zone)
}

func showServer(t *table, v *admin.Server) {
	t.row("server UUID", v.UUID)
	t.row("binding", v.Binding)
	t.row("state", v.State)
	t.row("in words", v.StateText)
	t.row("version", v.Version)
	t.row("started", v.Started)
	t.row("time", v.Clock.Time)
	if rest := v.Clock.CorrectionSeconds; rest != 0 {
		t.row("clock correction", fmt.Sprintf("%+d s remain; the server follows the machine's clock gradually", rest))
	}
	t.row("devices at", v.DeviceAddress)
	t.row("addresses in keys", v.Addresses.Addresses)
	t.row("handshake key", v.HandshakeKey)
	if n := v.Counts; n != nil {
		t.row("license files", n.LicenseFiles)
		t.row("items", n.Items)
		t.row("projects", n.Projects)
		t.row("devices", n.Devices)
		t.row("device streams", n.Streams)
	}
	for _, l := range v.Limits {
		if l.Warning != "" {
			t.row("nearly full", fmt.Sprintf("%d of %d %s. %s", l.Used, l.Max, l.Title, l.Warning))
		}
	}
}

func (a *connection) ticketCommands() *cobra.Command {
	var in admin.TicketRotation
	rotate := a.command("rotate", "Create a new key for device sessions now (the server does so every day)", cobra.NoArgs, func(s *session, _ []string) error {
		return showAnswer(s, http.MethodPost, remote.Path("server", "ticket-keys"), &in, func(t *table, k *admin.TicketKey) { t.row("ticket key", k.Epoch) })
	})
	rotate.Flags().BoolVar(&in.EndSessions, "end-sessions", false, "delete the older keys; every device then makes a new handshake")
	return cli.Parent("ticket", "Manage the keys of device sessions", rotate)
}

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
	return cli.Parent("address", "Manage the device addresses in license keys", list, set, back)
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

// certificateCommands are for the certificate that a server makes for itself. They work on its
// data directory.
func certificateCommands() *cobra.Command {
	var data string
	renew := &cobra.Command{
		Use: "renew", Short: "Replace the certificate that the server made for itself before it ends",
		Long: `renew replaces the certificate that the server made for itself, with the same key. The server uses the new one within
seconds. Clients that trust a copy of admin.crt need a copy of the new one; "muster" on other machines checks the key and
keeps working.`,
		Args: cobra.NoArgs, PreRunE: onFiles,
		RunE: func(cmd *cobra.Command, _ []string) error {
			path := program.Dir(remote.Flags{Data: data, DataGiven: cmd.Flags().Changed("data")})
			if !program.Runs(path) {
				path = existingDataDir(cmd, data)
			}
			cert := filepath.Join(path, admin.CertFile)
			fingerprint, err := certificate.Renew(cert, filepath.Join(path, server.CertKeyFile), time.Now())
			if err != nil {
				return fmt.Errorf("certificate: %w", owner.Explain(path, err))
			}
			return cli.Print(cmd, cli.Fields{"file": cert, "fingerprint": fingerprint},
				"%s is renewed; give a copy to clients that trust it\nfingerprint: %s", cert, fingerprint)
		},
	}
	renew.Flags().StringVar(&data, "data", server.DataDefault, existingDataUsage)
	cmd := cli.Parent("certificate", "Manage the certificate that the server made for its admin address", renew)
	cmd.Long = cmd.Short + `.
To use your own certificate for the portal on other PCs, see "muster portal certificate".`
	return cmd
}
