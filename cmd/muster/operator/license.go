package operator

import (
	"cmp"
	"net/http"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/remote"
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
