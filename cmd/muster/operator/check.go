package operator

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	sdk "muster/client"
	"muster/client/spool"
	"muster/internal/input"
	"muster/internal/pasted"
	"muster/internal/remote"
	"muster/internal/terminal"
	"muster/internal/textfile"
)

// checkCommand tests the way to a server. It needs neither a data directory nor a login.
func (a *connection) checkCommand() *cobra.Command {
	var o sdk.CheckOptions
	var vendorKeys []string
	var dir string
	cmd := &cobra.Command{
		Use:   "check KEY|FILE|-",
		Short: "Find out why an application can't reach the server, or gets no license",
		Long: `Test each address of a license key step by step: name, TCP, UDP, certificate, HTTP, handshake, project
and quota. Run it on the machine that has the problem. It takes no seat and counts nothing.
A device license is tested against this machine and the application's directory: run it as the application's user.

A license key can hold a password. To keep it out of the shell's history, give a file, or - for the standard input.
The exit code is 0 if an application would be served, and 1 if not.`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if o.LicenseKey, err = keyToCheck(cmd, args[0]); err != nil {
				return remote.UsageError{Err: err}
			}
			if o.Vendor, err = VendorKeys(vendorKeys); err != nil {
				return remote.UsageError{Err: err}
			}
			if o.Timeout <= 0 {
				return remote.Usage("--timeout must be above 0, such as 10s")
			}
			return a.check(cmd, o, dir)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.Use.Product, "product", "", "product code of the application (default: any)")
	f.Uint32Var(&o.Use.Version, "product-version", 0, "major version of the application (default: any)")
	f.StringVar(&o.Use.Edition, "edition", "", "edition of the application (default: any)")
	f.StringVar(&o.Use.Deployment, "deployment", "", "browser, mobile, server, desktop or embedded (default: any)")
	f.StringVar(&o.Use.Validation, "validation", "",
		"domain, application id or process name, for a project that allows only some (default: any)")
	f.StringSliceVar(&o.Use.Modules, "modules", nil, "modules that the application wants")
	f.StringSliceVar(&vendorKeys, "vendor-key", nil, "file with the public key that must have signed the license")
	input.Names(f, "vendor-key")
	f.StringVar(&dir, "dir", "", "the application's directory, for a device license (default: this user's default ones)")
	f.DurationVar(&o.Timeout, "timeout", 10*time.Second, "time limit of the whole check")
	return cmd
}

// keyToCheck is the license key that an argument is, or that its file or the standard input has.
func keyToCheck(cmd *cobra.Command, argument string) (string, error) {
	if argument == "-" && input.IsTerminal(cmd.InOrStdin()) {
		return input.AskSecret(cmd.InOrStdin(), cmd.ErrOrStderr(), "License key: ")
	}
	if argument == "-" {
		data, err := input.FileOrStdin(argument, cmd.InOrStdin(), pasted.TextMax)
		text, _ := textfile.Decode(data) // a key has a checksum
		return text, err
	}
	key, err := licenseKeyIn(argument)
	if key == "" && err == nil {
		err = errors.New(`this is no license key, device license or file with one; "muster key PROJECT" prints it on the server`)
	}
	return key, err
}

func (a *connection) check(cmd *cobra.Command, o sdk.CheckOptions, dir string) error {
	d, err := spool.Check(cmd.Context(), o, dir)
	if err != nil && cmd.Context().Err() == nil {
		return remote.UsageError{Err: err}
	}
	if err != nil {
		return err
	}
	if a.json {
		err = json.NewEncoder(cmd.OutOrStdout()).Encode(d)
	} else {
		_, err = fmt.Fprint(terminal.Wrapping(cmd.OutOrStdout()), d)
	}
	if err == nil && !d.OK {
		err = errors.New(`the check failed; "muster help cannot connect" explains each step`)
	}
	return err
}
