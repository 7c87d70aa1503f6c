package operator

import (
	"fmt"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/remote"
	"muster/license"
)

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
