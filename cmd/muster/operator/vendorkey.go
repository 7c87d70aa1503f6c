package operator

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/license"
)

// vendorKeyMax bounds a vendor key's file, bytes.
const vendorKeyMax = 16 << 10

func (a *connection) vendorKeyCommands() *cobra.Command {
	add := a.command("add FILE|-", "Trust a vendor's public key", cobra.ExactArgs(1), func(s *session, args []string) error {
		text, err := s.readInput(args[0], vendorKeyMax)
		if err != nil {
			return err
		}
		var v admin.AddedVendorKey
		if err := s.post(remote.Path("vendor-keys"), text, &v); err != nil {
			return err
		}
		return s.show(func(t *table) {
			if v.Added {
				t.line("key %s of %s is trusted from now on", v.ID, v.Vendor)
				t.line("next: muster import FILE")
				return
			}
			t.line("key %s of %s is trusted already", v.ID, v.Vendor)
		})
	})
	list := a.command("list", "List the trusted vendor keys", cobra.NoArgs, func(s *session, _ []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("vendor-keys"), nil, func(t *table, list *admin.VendorKeyList) {
			t.row("KEY", "VENDOR", "SOURCE")
			for _, v := range list.VendorKeys {
				t.row(v.ID, v.Vendor, v.Source)
			}
		})
	})
	suspend := false
	remove := a.command("remove KEY", "Stop trusting a vendor key, for example one that leaked", cobra.ExactArgs(1), func(s *session, args []string) error {
		if err := s.call(http.MethodDelete, remote.Path("vendor-keys", args[0])+"?suspend="+strconv.FormatBool(suspend), nil, nil); err != nil {
			return err
		}
		return s.show(func(t *table) { t.line("key %s is not trusted any more", args[0]) })
	})
	remove.Flags().BoolVar(&suspend, "suspend", false, "also if license files in use are signed with it: they are suspended")
	return group("vendor-key", "Manage trusted vendor keys", add, list, remove)
}

// VendorKeys reads the vendor keys that --vendor-key names [FILE-5]. The error
// lists every file that cannot be used.
func VendorKeys(paths []string) (*license.KeyRing, error) {
	ring := &license.KeyRing{}
	var faults []error
	for _, path := range paths {
		text, err := input.File(path, vendorKeyMax)
		if errors.Is(err, fs.ErrNotExist) {
			err = errors.New("no such file; the vendor ships it as NAME.pub")
			if strings.Contains(path, ", ") {
				err = errors.New("no such file; for several files, write no blank behind the comma")
			}
		}
		var key license.PublicKey
		if err == nil {
			key, err = license.ParsePublicKey(text)
		}
		if err == nil {
			err = ring.Add(key)
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("--vendor-key %s: %w", path, err))
		}
	}
	return ring, errors.Join(faults...)
}
