package operator

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/license"
)

func (a *connection) licenseCommands() *cobra.Command {
	list := a.command("list", "List the imported license files", cobra.NoArgs, func(s *session, _ []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("license-files")+remote.Query(s.cmd.Flags(), "archived"), nil, func(t *table, list *admin.LicenseFileList) {
			t.optional("IMPORTED", "ALIAS", "ORGANIZATION")
			t.row("LICENSE", "ALIAS", "ORGANIZATION", "REVISION", "VENDOR", "ITEMS", "IMPORTED", "SUSPENDED")
			for _, f := range list.LicenseFiles {
				t.row(f.LicenseID, f.Alias, f.OrganizationID, f.Revision, f.Vendor, len(f.Items), f.Imported, f.Suspended)
			}
		})
	})
	var text bool
	show := a.command("show LICENSE", "Show an imported license file", cobra.ExactArgs(1), func(s *session, args []string) error {
		if text {
			return s.printed(remote.Path("license-files", args[0], "text"))
		}
		return showAnswer(s, http.MethodGet, remote.Path("license-files", args[0]), nil, showLicense)
	})
	show.Flags().BoolVar(&text, "text", false, "print the file as it was imported")
	list.Flags().Bool("archived", false, "the license files in the archive")
	archive := a.command("archive LICENSE", "Hide an unused license file and its items from the lists", cobra.ExactArgs(1), func(s *session, args []string) error {
		undo, err := s.cmd.Flags().GetBool("undo")
		if err != nil {
			return err
		}
		return showAnswer(s, http.MethodPatch, remote.Path("license-files", args[0]), &admin.LicenseFileChange{Archived: !undo}, showLicense)
	})
	archive.Flags().Bool("undo", false, "take the license out of the archive")
	return cli.Parent("license", "Show and archive imported license files", list, show, archive)
}

func showLicense(t *table, f *admin.LicenseFile) {
	t.row("license", f.LicenseID)
	t.row("alias", f.Alias)
	t.row("organization", f.OrganizationID)
	t.row("revision", f.Revision)
	t.row("trial", f.Trial)
	t.row("vendor", cmp.Or(f.Vendor, "unknown")+", key "+f.KeyID)
	t.row("issued", f.Issued)
	t.row("activated", f.Activated)
	t.row("imported", f.Imported)
	t.row("servers", f.ServerUUIDs)
	t.row("bindings", f.Bindings)
	t.row("items", f.Items)
	t.row("suspended", f.Suspended)
	t.row("archived", f.Archived)
}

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
		if err := cli.ConfirmWith(s.cmd, func() (string, error) { return s.distrustQuestion(args[0], suspend) }); err != nil {
			return err
		}
		if err := s.call(http.MethodDelete, remote.Path("vendor-keys", args[0])+"?suspend="+strconv.FormatBool(suspend), nil, nil); err != nil {
			return err
		}
		return s.show(func(t *table) { t.line("key %s is not trusted any more", args[0]) })
	})
	remove.Flags().BoolVar(&suspend, "suspend", false, "also if license files in use are signed with it: they are suspended")
	return cli.Parent("vendor-key", "Manage trusted vendor keys", add, list, cli.Asks(remove, "first"))
}

func (s *session) distrustQuestion(id string, suspend bool) (string, error) {
	var list admin.VendorKeyList
	err := s.call(http.MethodGet, remote.Path("vendor-keys"), nil, &list)
	for _, key := range list.VendorKeys {
		if strings.EqualFold(key.ID, id) {
			id += " of " + key.Vendor
		}
	}
	effect := "New license files that it has signed are refused."
	if suspend {
		effect = "License files that it has signed are suspended, and devices get no new grants for them."
	}
	return "Stop trusting the key " + id + "? " + effect, err
}

// VendorKeys reads the vendor keys that --vendor-key names [FILE-5]. The error
// lists every file that cannot be used.
func VendorKeys(paths []string) (*license.KeyRing, error) {
	ring := &license.KeyRing{}
	var faults []error
	for _, path := range keyFiles(paths) {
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

// keyFiles puts the .pub files of each folder in its place. An empty folder is no fault: a container's may be optional.
// As in systemd's units, a "-" before an absolute path lets it be missing.
func keyFiles(paths []string) (files []string) {
	for _, path := range paths {
		if strings.HasPrefix(path, "-/") {
			path = path[1:]
			if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
				continue
			}
		}
		entries, err := os.ReadDir(path)
		if err != nil {
			files = append(files, path)
		}
		for _, entry := range entries {
			if name := entry.Name(); strings.HasSuffix(name, ".pub") && name[0] != '.' && !entry.IsDir() {
				files = append(files, filepath.Join(path, name))
			}
		}
	}
	return files
}
