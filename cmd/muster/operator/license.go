package operator

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/license"
)

func (a *connection) licenseCommands() *cobra.Command {
	list := a.command("list", "List the imported license files", cobra.NoArgs, func(s *session, _ []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("license-files")+remote.Query(s.cmd.Flags(), "archived"), nil, func(t *table, list *admin.LicenseFileList) {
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
	archive := a.command("archive LICENSE", "Take a license file that serves nobody any more out of the lists, with its items", cobra.ExactArgs(1), func(s *session, args []string) error {
		undo, err := s.cmd.Flags().GetBool("undo")
		if err != nil {
			return err
		}
		return showAnswer(s, http.MethodPatch, remote.Path("license-files", args[0]), &admin.LicenseFileChange{Archived: !undo}, showLicense)
	})
	archive.Flags().Bool("undo", false, "list it again")
	return group("license", "Show and archive imported license files", list, show, archive)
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

func (a *connection) importCommand() *cobra.Command {
	var project, newProject string
	var preview bool
	cmd := a.command("import FILE|-", "Import a license file, or a newer revision of one", cobra.ExactArgs(1), func(s *session, args []string) error {
		if preview {
			if s.cmd.Flags().Changed("project") || s.cmd.Flags().Changed("new-project") {
				return remote.Usage("--preview shows what is in the file, whatever project it goes to: leave out --project and --new-project")
			}
			return s.previewFile(args[0])
		}
		target := url.Values{}
		switch changed := s.cmd.Flags().Changed; {
		case changed("project") && changed("new-project"):
			return remote.Usage("give --project or --new-project, not both")
		case changed("project"):
			target.Set("project", project)
		case changed("new-project"):
			target.Set("project", "new")
			target.Set("name", newProject)
		}
		return s.importFile(args[0], target)
	})
	cmd.Flags().BoolVar(&preview, "preview", false, "show what the import would do, and change nothing")
	cmd.Flags().StringVar(&project, "project", "", "id of the project that gets the new items")
	cmd.Flags().StringVar(&newProject, "new-project", "", "name of a new project for the items (default: the name of the license)")
	return cmd
}

// previewFile says what an import would do [IMP-1].
func (s *session) previewFile(path string) error {
	text, err := s.readInput(path, license.FileSizeMax)
	if err != nil {
		return err
	}
	var p admin.ImportPreview
	if err := s.post(remote.Path("license-file-preview"), text, &p); err != nil {
		return err
	}
	return s.show(func(t *table) {
		l := &p.LicenseFile
		outcome := map[string]string{"imported": "is new here", "updated": "is a newer revision", "unchanged": "is here already"}[p.Outcome]
		t.line("license %s (%s) of %s, organization %s, revision %d %s", l.LicenseID, l.Alias, l.Vendor, l.OrganizationID, l.Revision, outcome)
		t.row("ITEM", "STATE", "PRODUCT", "CHARGE WAY", "QUOTA", "LAST DAY", "CHANGES")
		for _, i := range p.Items {
			t.row(i.Name, i.State, i.Product, i.ChargeWay, i.Quota, admin.LastDay(i.Expiry), previewChanges(&i))
		}
		for _, name := range p.Removed {
			t.row(name, "removed: devices get 113")
		}
		t.line("nothing was imported")
	})
}

func previewChanges(i *admin.PreviewItem) (changes []string) {
	if i.New {
		return []string{"new"}
	}
	for _, c := range i.Changes {
		if c.Name != "" {
			changes = append(changes, fmt.Sprintf("%s: %s -> %s", c.Name, c.Was, c.Is))
		}
	}
	if len(changes) == 0 {
		changes = []string{"nothing"}
	}
	return changes
}

func (s *session) importFile(path string, target url.Values) error {
	text, err := s.readInput(path, license.FileSizeMax)
	if err != nil {
		return err
	}
	to := remote.Path("license-files")
	if len(target) > 0 {
		to += "?" + target.Encode()
	}
	var r admin.ImportResult
	if err := s.post(to, text, &r); err != nil {
		return err
	}
	return s.show(func(t *table) { showImport(t, &r) })
}

// showImport says what happened and what comes next.
func showImport(t *table, r *admin.ImportResult) {
	what := map[string]string{
		"imported":  "imported",
		"updated":   "updated to revision " + fmt.Sprint(r.LicenseFile.Revision),
		"unchanged": "is here already, nothing changed",
	}[r.Outcome]
	t.line("license %s (%s) %s", r.LicenseFile.LicenseID, r.LicenseFile.Alias, what)
	showItems(t, r.Items)
	var projects []string
	for _, i := range r.Items {
		switch {
		case i.State == "expired":
			t.line("item %s has ended, so devices are refused: ask your vendor for a newer license", i.Name)
		case i.Quota == 0 && !i.Revoked:
			t.line("item %s has a quota of 0, so nobody can use it: ask your vendor for another license", i.Name)
		}
		projects = append(projects, i.Projects...)
	}
	slices.Sort(projects)
	for _, id := range slices.Compact(projects) {
		t.line("next: muster key %s", id)
	}
	if len(projects) == 0 {
		t.line("no project serves these items: muster project edit PROJECT --items …")
	}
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
