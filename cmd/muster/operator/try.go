package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/admin"
	sdk "muster/client"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/pasted"
	"muster/internal/remote"
	"muster/internal/textfile"
	"muster/license"
)

// trial is a device that muster plays, so that an operator sees one before there is an application.
type trial struct {
	key        string // of the project, as applications have it
	use        sdk.Use
	vendorKeys []string // files
	uses       uint32
	release    bool
	session    *session // nil away from the server
}

// tryDeviceCommand plays a device. Given the key, the product and the vendor's key, it runs on any machine, as an
// application does. It asks the server for those that are not given.
func (a *connection) tryDeviceCommand() *cobra.Command {
	t := &trial{}
	cmd := &cobra.Command{
		Use:   "try PROJECT|KEY|FILE",
		Short: "Check a device in with a project's license key, and report use, as an application does",
		Long: `Play a device: check in with the license key of a project, verify the grant, and report use.

It is a new device each time, and holds a seat like any other: under some licenses for a year. With --release it
gives the seat back, and fails if the license does not allow that. For a check that spends nothing, use "muster check".
Away from the server, give the license key or its file, --product and --vendor-key.`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if t.key, err = licenseKeyIn(args[0]); err != nil {
				return err
			}
			ring, err := VendorKeys(t.vendorKeys)
			if err != nil {
				return remote.UsageError{Err: err}
			}
			if t.key == "" || t.use.Product == "" || len(t.vendorKeys) == 0 {
				t.session, err = a.session(cmd)
				if err != nil {
					return fmt.Errorf("%w; without a server, give a license key, --product and --vendor-key", err)
				}
				if err := t.session.complete(t, args[0], ring); err != nil {
					return err
				}
			}
			if err := t.announce(cmd); err != nil {
				return err
			}
			return t.run(cmd, ring)
		},
	}
	f := cmd.Flags()
	f.StringVar(&t.use.Product, "product", "", "product code of the application (default: the one that the project is licensed for)")
	f.StringSliceVar(&t.use.Modules, "modules", nil, "modules that it wants")
	f.Uint32Var(&t.use.Version, "product-version", 1, "major version of the application")
	f.StringVar(&t.use.Released, "released", "", "day of the application's release, such as 2027-03-01")
	f.StringVar(&t.use.Edition, "edition", "", "edition of the application")
	f.StringVar(&t.use.Deployment, "deployment", "desktop", "browser, mobile, server, desktop or embedded")
	f.StringSliceVar(&t.vendorKeys, "vendor-key", nil, "file with the vendor's public key, to verify the grant with (default: those that the server trusts)")
	input.Names(f, "vendor-key")
	f.Uint32Var(&t.uses, "uses", 1, "uses to report; 0 for none")
	f.BoolVar(&t.release, "release", false, "give the seat back at the end")
	return cli.Asks(cmd, "first, and says what the try spends")
}

// licenseKeyIn is the text of the file that an argument names, or else the argument if it is meant as a license key or a
// device license, or else "". The SDK finds the key in it.
func licenseKeyIn(argument string) (text string, err error) {
	if _, err := os.Stat(argument); err == nil || errors.Is(err, fs.ErrPermission) {
		data, err := input.File(argument, pasted.TextMax)
		text, _ = textfile.Decode(data) // a key has a checksum
		return cmp.Or(text, "\n"), err  // an empty file names no project
	}
	if sdk.CheckKey(argument) == nil || len(argument) > nameLongest || keyStart.MatchString(argument) {
		return argument, nil
	}
	return "", nil
}

// nameLongest is the length of the longest file name, in bytes. A longer argument is a pasted text.
const nameLongest = 255

// keyStart finds a damaged key too, which must not be shown as the name of a project.
var keyStart = regexp.MustCompile(`(?i)(^|[^\w-])muster(device)?1`)

// complete asks the server for what was not given: the key of the project, an application that it is licensed
// for, and the vendor keys.
func (s *session) complete(t *trial, project string, ring *license.KeyRing) error {
	if t.key == "" {
		var k admin.LicenseKey
		if err := s.call(http.MethodGet, remote.Path("projects", project, "key"), nil, &k); err != nil {
			return err
		}
		t.key = k.LicenseKey
	} else if known, err := license.ParseLicenseKey(t.key); err != nil {
		return err
	} else {
		project = known.ProjectID
	}
	if t.use.Product == "" {
		if err := s.licensedUse(&t.use, project); err != nil {
			return err
		}
	}
	if len(t.vendorKeys) > 0 {
		return nil
	}
	var trusted admin.VendorKeyList
	if err := s.call(http.MethodGet, remote.Path("vendor-keys"), nil, &trusted); err != nil {
		return err
	}
	for _, k := range trusted.VendorKeys {
		key, err := license.ParsePublicKey([]byte(k.File))
		if err == nil {
			err = ring.Add(key)
		}
		if err != nil {
			return fmt.Errorf("vendor key %s of the server: %w", k.ID, err)
		}
	}
	return nil
}

// licensedUse fills in the application that a project is licensed for, if it is one.
func (s *session) licensedUse(use *sdk.Use, project string) error {
	var list admin.ItemList
	if err := s.call(http.MethodGet, remote.Path("items")+"?project="+url.QueryEscape(project), nil, &list); err != nil {
		return err
	}
	var products []string
	for _, i := range list.Items {
		if i.State != "active" && i.State != "in grace" || slices.Contains(products, i.Product) {
			continue
		}
		products = append(products, i.Product)
		use.Product, use.Edition = i.Product, cmp.Or(use.Edition, i.Edition)
		if i.Deployment != "" && !s.cmd.Flags().Changed("deployment") {
			use.Deployment = i.Deployment
		}
		if len(i.Versions) > 0 && !s.cmd.Flags().Changed("product-version") {
			use.Version = uint32(slices.Max(i.Versions))
		}
	}
	switch len(products) {
	case 0:
		return fmt.Errorf("project %s has no license item in force: add some with \"muster project edit %s --items LICENSE/ITEM\", see \"muster item list\"", project, project)
	case 1:
		return nil
	}
	return remote.Usage("project %s is licensed for %s: say which one with --product", project, strings.Join(products, ", "))
}

// run is the life of the device.
func (t *trial) run(cmd *cobra.Command, ring *license.KeyRing) (err error) {
	device, err := sdk.New(sdk.Options{LicenseKey: t.key, Vendor: ring, Label: "muster device try"})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, device.Close()) }()
	grant, err := device.CheckIn(cmd.Context(), t.use)
	if err != nil {
		return err
	}
	uuid, item := license.UUID(grant.Client), grant.LicenseID+"/"+grant.ItemID
	until := time.Unix(grant.ActiveUntil, 0).UTC()
	text := fmt.Sprintf("device     %s\nlicensed   by %s until %s", uuid, item, cellText(until))
	if t.uses > 0 {
		if err := device.Report(cmd.Context(), sdk.Count{Module: t.module(), Count: t.uses}); err != nil {
			return fmt.Errorf("device %s is licensed by %s, but its report failed: %w", uuid, item, err)
		}
		text += fmt.Sprintf("\nreported   %d", t.uses)
	}
	if t.release {
		err = giveBack(cmd.Context(), device)
	}
	result := cli.Fields{"device": uuid, "item": item, "until": until, "reported": t.uses, "released": t.release && err == nil}
	return errors.Join(err, cli.Print(cmd, result, "%s", text))
}

func (t *trial) module() string {
	if len(t.use.Modules) == 0 {
		return ""
	}
	return t.use.Modules[0]
}

func giveBack(ctx context.Context, device *sdk.Client) error {
	if err := device.Release(ctx); err != nil {
		return err
	}
	if kept := device.SeatKept(); kept != nil {
		return kept
	}
	return nil
}
