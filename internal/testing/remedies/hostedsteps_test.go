package remedies

import (
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"muster/activation"
	"muster/activation/api"
	"muster/activation/command"
	"muster/activation/hostedtest"
	"muster/client/spool"
	"muster/internal/cli"
)

// What buyers and the vendor's staff do.

// sellHosted starts a vendor with a host, and sells one seat. The application has the code in the place of a key.
func (s *scene) sellHosted(terms string) {
	var err error
	s.vendor, err = hostedtest.Start(s.config())
	s.must(err)
	s.t.Cleanup(func() { s.must(s.vendor.Close()) })
	sold, err := s.vendor.Sell("perpetual", "maria@example.org", s.terms("Quota=1 "+terms))
	s.must(err)
	s.server, s.names["LICENSE"], s.options.LicenseKey = s.vendor.Hosts[0], sold.License, sold.Code
	s.write("PASSPHRASE", []byte(hostedtest.Passphrase))
	s.take("the sale", delivered)
}

func delivered(s *scene) error { return s.vendor.Arrived(s.names["LICENSE"]) }

// start starts a buyer's application, and sees it work.
func start(s *scene) error {
	if s.app != nil {
		s.must(s.app.Close())
	}
	app, err := spool.Start(s.options.LicenseKey, s.vendor.VendorKey, hostedtest.Product, func(o *spool.StartOptions) {
		o.Options, o.Portal, o.Manual, o.Problem = s.options, s.vendor.Portal, true, nil
	})
	if err != nil {
		return err
	}
	s.t.Cleanup(func() { app.Close() })
	s.app = app.Spool
	return works(s)
}

func buyerFrees(s *scene) error {
	seat := api.SeatToFree{Item: hostedtest.Item, Device: s.other.app.UUID()}
	return s.vendor.Buyer(s.other.options.LicenseKey)("POST", "licenses/"+s.names["LICENSE"]+"/free-seat", seat, nil)
}

func currentCode(s *scene) error {
	var current api.ActivationCode
	err := s.vendor.Call("GET", "entitlements/"+s.names["LICENSE"]+"/code", nil, &current)
	s.options.LicenseKey = current.Code
	return err
}

// staff runs a command line of muster-vendor.
func staff(line string) step {
	return func(s *scene) error { return s.runVendor(line, io.Discard) }
}

// staffNoted fails with the command's note, if it has one.
func staffNoted(line string) step {
	return func(s *scene) error {
		var out strings.Builder
		s.must(s.runVendor(line, &out))
		if _, note, found := strings.Cut(out.String(), "Note: "); found {
			return errors.New(note)
		}
		return nil
	}
}

func (s *scene) runVendor(line string, out io.Writer) error {
	root := &cobra.Command{Use: "muster-vendor"}
	command.Add(root, func() {})
	cli.Finish(root, nil)
	root.SetOut(out)
	root.SetErr(out)
	_, err := cli.Execute(s.t.Context(), root, append(s.expand(line), "--data", s.vendor.Data(), "--yes"))
	return err
}

var staffFree = staff("license free-seat LICENSE --item app --device OTHER")

func lockKey(s *scene) error {
	return s.vendor.RestartPortal(func(c *activation.Config) { c.SigningKey, c.Passphrase = nil, nil })
}

func rotateKey(s *scene) error {
	return s.vendor.RestartPortal(func(c *activation.Config) { c.SigningKey = s.newSigningKey() })
}
