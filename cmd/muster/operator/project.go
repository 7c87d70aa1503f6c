package operator

import (
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/remote"
	"muster/internal/web"
)

func (a *connection) projectCommands() *cobra.Command {
	list := a.command("list", "List the projects", cobra.NoArgs, func(s *session, _ []string) error {
		list, err := allPages(s, "projects", func(all, page *admin.ProjectList) uint32 {
			all.Projects = append(all.Projects, page.Projects...)
			return page.Next
		})
		if err != nil {
			return err
		}
		return s.show(func(t *table) {
			t.row("PROJECT", "NAME", "ORGANIZATION", "DEFAULT", "DISABLED", "PASSWORD", "ITEMS")
			for _, p := range list.Projects {
				t.row(p.ID, p.Name, p.OrganizationID, p.Default, p.Disabled, p.PasswordSet, len(p.Items))
			}
		})
	})
	list.Flags().Bool("archived", false, "the projects in the archive")
	remove := a.command("delete PROJECT", "Delete a project that no device has used", cobra.ExactArgs(1), func(s *session, args []string) error {
		if err := s.call(http.MethodDelete, remote.Path("projects", args[0]), nil, nil); err != nil {
			return err
		}
		return s.show(func(t *table) { t.line("project %s is deleted", args[0]) })
	})
	show := a.command("show PROJECT", "Show a project", cobra.ExactArgs(1), func(s *session, args []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("projects", args[0]), nil, showProject)
	})
	return group("project", "Manage projects", list, show, a.createProjectCommand(), a.editProjectCommand(), remove)
}

func showProject(t *table, p *admin.Project) {
	t.row("project", p.ID)
	t.row("name", p.Name)
	t.row("organization", p.OrganizationID)
	t.row("default", p.Default)
	t.row("disabled", p.Disabled)
	t.row("archived", p.Archived)
	t.row("device labels", p.DeviceLabels)
	t.row("password", map[bool]string{true: "set", false: "none"}[p.PasswordSet])
	t.row("old password until", p.OldPasswordUntil)
	t.row("created", p.Created)
	t.row("usage order", map[bool]string{true: "default", false: "set by the operator"}[p.DefaultOrder])
	t.row("items", p.Items)
	showShares(t, p.Shares)
	showValidation(t, &p.Validation)
}

// projectFlags are the flags by which a project is changed.
type projectFlags struct {
	name, password, grace    string
	disable, enable, archive bool
	isDefault, defaultWay    bool
	deviceLabels             bool
	items                    []string
	newDevices               uint64
	validation               validationFlags
	shares                   shareFlags
}

func (f *projectFlags) bind(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.name, "name", "", "name of the project")
	flags.StringVar(&f.password, "password", "", "session password; \"-\" reads it from standard input, \"\" removes it")
	flags.StringVar(&f.grace, "password-grace", "", "how long the old password stays valid, such as 7d or 12h")
	flags.BoolVar(&f.disable, "disable", false, "refuse devices of this project (error 162)")
	flags.BoolVar(&f.enable, "enable", false, "serve devices of this project, also if it was archived")
	flags.BoolVar(&f.archive, "archive", false, "disable this project and take it out of the lists; its statistics stay")
	flags.Uint64Var(&f.newDevices, "new-devices", 0, "largest number of new devices in a day; 0: no limit")
	flags.BoolVar(&f.deviceLabels, "device-labels", false, "let applications send a label of their device, such as its host name; =false deletes what they sent")
	flags.BoolVar(&f.isDefault, "default", false, "make this the default project of its organization")
	flags.StringSliceVar(&f.items, "items", nil, "all items of the project, LICENSE/ITEM, in usage order; \"\" removes all")
	flags.BoolVar(&f.defaultWay, "default-order", false, "restore the default usage order")
	f.validation.bind(flags)
	f.shares.bind(flags)
}

// change is what the flags that were given say of a project; id is empty for
// one that is yet to be made.
func (f *projectFlags) change(s *session, id string) (in admin.ProjectChange, err error) {
	changed := s.cmd.Flags().Changed
	if changed("enable") && changed("disable") {
		return in, remote.Usage("give --disable or --enable, not both")
	}
	if changed("name") {
		in.Name = &f.name
	}
	if changed("password") {
		if in.Password, err = s.readPassword(f.password); err != nil {
			return in, err
		}
	}
	if changed("password-grace") {
		grace, err := web.ParseDuration(f.grace)
		if err != nil {
			return in, remote.Usage("--password-grace: %w", err)
		}
		seconds := int64(grace / time.Second)
		in.PasswordGraceSeconds = &seconds
	}
	if changed("enable") || changed("disable") {
		disabled := f.disable || changed("enable") && !f.enable
		in.Disabled = &disabled
	}
	if changed("archive") {
		in.Archived = &f.archive
	}
	if changed("new-devices") {
		in.NewDevicesMax = &f.newDevices
	}
	if changed("device-labels") {
		in.DeviceLabels = &f.deviceLabels
	}
	if changed("default") {
		in.Default = &f.isDefault
	}
	if changed("items") {
		in.Items = &f.items
	}
	if changed("default-order") {
		in.DefaultOrder = &f.defaultWay
	}
	if in.Validation, err = f.validation.change(s, id); err != nil {
		return in, err
	}
	in.Shares, err = f.shares.change(s, id)
	return in, err
}

func (a *connection) editProjectCommand() *cobra.Command {
	var f projectFlags
	cmd := a.command("edit PROJECT", "Change a project", cobra.ExactArgs(1), func(s *session, args []string) error {
		in, err := f.change(s, args[0])
		if err != nil {
			return err
		}
		if in == (admin.ProjectChange{}) {
			return remote.Usage("nothing to change: give at least one flag, see \"muster project edit --help\"")
		}
		return s.editProject(args[0], &in)
	})
	f.bind(cmd)
	return cmd
}

func (s *session) editProject(id string, in *admin.ProjectChange) error {
	var p admin.Project
	if err := s.call(http.MethodPatch, remote.Path("projects", id), in, &p); err != nil {
		return err
	}
	s.notices(p.Warnings)
	return s.show(func(t *table) { showProject(t, &p) })
}

func (a *connection) createProjectCommand() *cobra.Command {
	var f projectFlags
	var in admin.NewProject
	cmd := a.command("create", "Create a project", cobra.NoArgs, func(s *session, _ []string) error {
		if f.name == "" {
			return remote.Usage("a project needs a name: give --name")
		}
		rest, err := f.change(s, "")
		if err != nil {
			return err
		}
		in.Name, rest.Name = f.name, nil
		var p admin.Project
		if err := s.call(http.MethodPost, remote.Path("projects"), &in, &p); err != nil {
			return err
		}
		if rest == (admin.ProjectChange{}) {
			return s.show(func(t *table) { showProject(t, &p) })
		}
		if err := s.editProject(p.ID, &rest); err != nil {
			return fmt.Errorf("project %s was made, but the rest was refused (correct it with \"muster project edit %s\"): %w", p.ID, p.ID, err)
		}
		return nil
	})
	f.bind(cmd)
	cmd.Flags().StringVar(&in.OrganizationID, "organization", "", "organization (default: the only one on the server)")
	cmd.Flags().StringVar(&in.Suffix, "suffix", "", "end of the project's id (default: the next free number)")
	return cmd
}
