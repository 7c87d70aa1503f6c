package operator

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/input"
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
			t.optional("ORGANIZATION", "PASSWORD", "DEFAULT")
			t.row("PROJECT", "NAME", "ORGANIZATION", "DEFAULT", "DISABLED", "PASSWORD", "ITEMS")
			for _, p := range list.Projects {
				t.row(p.ID, p.Name, p.OrganizationID, p.Default, p.Disabled, p.PasswordSet, len(p.Items))
			}
		})
	})
	list.Flags().Bool("archived", false, "the projects in the archive")
	remove := a.command("delete PROJECT", "Delete a project that no device has used", cobra.ExactArgs(1), func(s *session, args []string) error {
		question := func(p *admin.Project) string { return fmt.Sprintf("Delete the project %s (%s)?", p.Name, p.ID) }
		if err := s.confirmProject(args[0], question); err != nil {
			return err
		}
		if err := s.call(http.MethodDelete, remote.Path("projects", args[0]), nil, nil); err != nil {
			return err
		}
		return s.show(func(t *table) { t.line("project %s is deleted", args[0]) })
	})
	show := a.command("show PROJECT", "Show a project", cobra.ExactArgs(1), func(s *session, args []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("projects", args[0]), nil, showProject)
	})
	return cli.Parent("project", "Manage projects",
		list, show, a.createProjectCommand(), a.editProjectCommand(), cli.Asks(remove, "first"))
}

func showProject(t *table, p *admin.Project) {
	t.row("project", p.ID)
	t.row("name", p.Name)
	t.row("organization", p.OrganizationID)
	t.row("default", p.Default)
	t.row("disabled", p.Disabled)
	t.row("archived", p.Archived)
	t.row("device labels", p.DeviceLabels)
	t.row("borrowing", p.Borrowing)
	showSeatRules(t, p)
	t.row("password", map[bool]string{true: "set", false: "none"}[p.PasswordSet])
	if p.OpenToOthers {
		t.row("open to", "the license keys of all other projects")
	}
	t.row("old password until", p.OldPasswordUntil)
	for _, old := range p.OldPasswords {
		showOldPassword(t, old)
	}
	t.row("created", p.Created)
	t.row("usage order", map[bool]string{true: "default", false: "set by the operator"}[p.DefaultOrder])
	t.row("items", p.Items)
	showShares(t, p.Shares)
	showValidation(t, &p.Validation)
}

func showOldPassword(t *table, old admin.OldPassword) {
	text := "valid until " + cellText(old.Until) + ", not used since it was replaced"
	if !old.LastUsed.IsZero() {
		text = "valid until " + cellText(old.Until) + ", last used " + cellText(old.LastUsed)
	}
	if old.None {
		text = "none; " + text
	}
	t.row(fmt.Sprint("old password ", old.Number), text)
}

// projectFlags are the flags by which a project is changed.
type projectFlags struct {
	name, password, grace    string
	noPassword               bool
	disable, enable, archive bool
	isDefault, defaultWay    bool
	deviceLabels, borrowing  bool
	items                    []string
	newDevices               uint64
	endPassword              uint32
	validation               validationFlags
	shares                   shareFlags
	seatRules                seatRuleFlags
}

func (f *projectFlags) bind(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.name, "name", "", "name of the project")
	flags.StringVar(&f.password, "password", "", "file with the session password, or - for the standard input")
	flags.BoolVar(&f.noPassword, "no-password", false, "have no session password, so that any license key of this server opens the project")
	flags.StringVar(&f.grace, "password-grace", "",
		"how long the old password stays valid, such as 7d or 12h; 0s alone ends all old passwords now")
	flags.BoolVar(&f.disable, "disable", false, "refuse devices of this project (error 162)")
	flags.BoolVar(&f.enable, "enable", false, "serve devices of this project, also if it was archived")
	flags.BoolVar(&f.archive, "archive", false, "disable this project and take it out of the lists; its statistics stay")
	flags.Uint64Var(&f.newDevices, "new-devices", 0, "largest number of new devices in a day; 0: no limit")
	flags.BoolVar(&f.deviceLabels, "device-labels", false, "let applications send a label of their device, such as its host name; =false deletes what they sent")
	flags.BoolVar(&f.borrowing, "borrowing", false, "let applications borrow seats where the license allows it, as new projects do; =false forbids it")
	flags.BoolVar(&f.isDefault, "default", false, "make this the default project of its organization")
	flags.StringSliceVar(&f.items, "items", nil, "all items of the project, by name or LICENSE/ITEM, in usage order")
	flags.BoolVar(&f.defaultWay, "default-order", false, "restore the default usage order")
	f.validation.bind(flags)
	f.shares.bind(flags)
	f.seatRules.bind(flags)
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
	if f.noPassword && changed("password") {
		return in, remote.Usage("give --password or --no-password, not both")
	}
	if f.noPassword || changed("password") {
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
	if changed("end-password") {
		in.EndOldPassword = &f.endPassword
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
	if changed("borrowing") {
		in.Borrowing = &f.borrowing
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
	if err := f.seatRules.change(s.cmd.Flags(), &in); err != nil {
		return in, err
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
		if err := s.confirmProject(args[0], func(p *admin.Project) string { return changeQuestion(p, &in) }); err != nil {
			return err
		}
		return s.editProject(args[0], &in)
	})
	f.bind(cmd)
	cmd.Flags().Uint32Var(&f.endPassword, "end-password", 0,
		`end the grace of one old password now, by its number in "muster project show"`)
	input.Clearable.Set(cmd.Flags(), "items", "allow", "domain", "application", "process")
	return cli.Asks(cmd, "before it changes a password, ends its grace or deletes labels")
}

func (s *session) editProject(id string, in *admin.ProjectChange) error {
	return s.changeProject(http.MethodPatch, remote.Path("projects", id), in)
}

func (s *session) changeProject(method, path string, in any) error {
	var p admin.Project
	if err := s.call(method, path, in, &p); err != nil {
		return err
	}
	s.notices(p.Warnings)
	return s.show(func(t *table) { showProject(t, &p) })
}

func (a *connection) createProjectCommand() *cobra.Command {
	var f projectFlags
	var in admin.ProjectSpec
	cmd := a.command("create", "Create a project", cobra.NoArgs, func(s *session, _ []string) (err error) {
		if f.name == "" {
			return remote.Usage("a project needs a name: give --name")
		}
		if in.ProjectChange, err = f.change(s, ""); err != nil {
			return err
		}
		return s.changeProject(http.MethodPut, remote.Path("projects", f.name)+"?new=true", &in)
	})
	f.bind(cmd)
	cmd.Flags().StringVar(&in.OrganizationID, "organization", "", "organization (default: the only one on the server)")
	cmd.Flags().StringVar(&in.Suffix, "suffix", "", "end of the project's id (default: the next free number)")
	return cmd
}

func (a *connection) keyCommand() *cobra.Command {
	return a.command("key PROJECT", "Print a project's license key", cobra.ExactArgs(1), func(s *session, args []string) error {
		var k admin.LicenseKey
		if err := s.call(http.MethodGet, remote.Path("projects", args[0], "key"), nil, &k); err != nil {
			return err
		}
		s.notices(k.Warnings)
		return s.show(func(t *table) { t.line("%s", k.LicenseKey) })
	})
}

// shareFlags set what a project has reserved of its items, or is capped at
// [PRJ-7]. Each flag changes its own item, while the API takes all at once.
type shareFlags struct{ reserve, cap []string }

func (f *shareFlags) bind(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.reserve, "reserve", nil, "reserve this much of an item for the project, ITEM=N; 0 removes the reserve; repeat for more items")
	flags.StringArrayVar(&f.cap, "cap", nil, "limit the project to this much of an item, ITEM=N; \"none\" removes the cap; repeat for more items")
}

// change is the project's shares with those that were given replaced, nil if
// none was. id is empty for a project that is yet to be made.
func (f *shareFlags) change(s *session, id string) (*[]admin.Share, error) {
	if len(f.reserve)+len(f.cap) == 0 {
		return nil, nil
	}
	var p admin.Project
	if id != "" {
		if err := s.call(http.MethodGet, remote.Path("projects", id), nil, &p); err != nil {
			return nil, err
		}
	}
	shares := p.Shares
	set := func(name string, change func(*admin.Share)) error {
		var item admin.Item // the shares have its id
		path, err := s.itemPath(name)
		if err == nil {
			err = s.call(http.MethodGet, path, nil, &item)
		}
		if err != nil {
			return err
		}
		i := slices.IndexFunc(shares, func(s admin.Share) bool { return s.Item == item.Name })
		if i < 0 {
			i = len(shares)
			shares = append(shares, admin.Share{Item: item.Name})
		}
		change(&shares[i])
		return nil
	}
	for _, given := range f.reserve {
		item, n, err := itemNumber("reserve", given)
		if err == nil {
			err = set(item, func(s *admin.Share) { s.Reserve = n })
		}
		if err != nil {
			return nil, err
		}
	}
	for _, given := range f.cap {
		item, limit, err := itemCap(given)
		if err == nil {
			err = set(item, func(s *admin.Share) { s.Cap = limit })
		}
		if err != nil {
			return nil, err
		}
	}
	return &shares, nil // those that reserve and cap nothing go when the server has seen their items
}

// itemCap reads a value of --cap; the limit is nil for "none".
func itemCap(given string) (item string, limit *uint64, err error) {
	if item, ok := strings.CutSuffix(given, "=none"); ok {
		return item, nil, nil
	}
	item, n, err := itemNumber("cap", given)
	return item, &n, err
}

func itemNumber(flag, given string) (item string, n uint64, err error) {
	item, number, _ := strings.Cut(given, "=")
	if n, err = input.Whole(number); err != nil {
		return "", 0, remote.Usage("--%s %q: expected ITEM=N, such as PhotoFix=50 or 100001/item-1=50", flag, given)
	}
	return item, n, nil
}

func showShares(t *table, shares []admin.Share) {
	for _, s := range shares {
		limit := "no cap"
		if s.Cap != nil {
			limit = "cap " + strconv.FormatUint(*s.Cap, 10)
		}
		t.row("share of "+s.Item, "reserved "+strconv.FormatUint(s.Reserve, 10)+", "+limit+", used "+strconv.FormatUint(s.Used, 10))
	}
}

// validationFlags set which applications may use a project [PRJ-5]. Each flag
// replaces its own list, while the API takes all of them at once.
type validationFlags struct {
	domains, applications, processes []string
	none                             bool
}

// bind takes values as they are: a process name may have a comma in it.
func (f *validationFlags) bind(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.domains, "domain", nil, "website domain that may use the project, such as example.com or *.example.com; repeat for more")
	flags.StringArrayVar(&f.applications, "application", nil, "id of a mobile application that may use the project; repeat for more")
	flags.StringArrayVar(&f.processes, "process", nil, "name of a process that may use the project; repeat for more")
	flags.BoolVar(&f.none, "no-validation", false, "allow every application to use the project")
}

// change is the project's validation with the lists that were given replaced,
// nil if none was. id is empty for a project that is yet to be made.
func (f *validationFlags) change(s *session, id string) (*admin.Validation, error) {
	var v admin.Validation
	lists := []struct {
		name      string
		given, to *[]string
	}{{"domain", &f.domains, &v.Domains}, {"application", &f.applications, &v.Applications}, {"process", &f.processes, &v.Processes}}
	given := 0
	for _, list := range lists {
		if s.cmd.Flags().Changed(list.name) {
			given++
		}
	}
	switch {
	case f.none && given > 0:
		return nil, remote.Usage("give --no-validation or the lists of --domain, --application and --process, not both")
	case f.none:
		return &v, nil
	case given == 0:
		return nil, nil
	case given < len(lists) && id != "":
		var p admin.Project
		if err := s.call(http.MethodGet, remote.Path("projects", id), nil, &p); err != nil {
			return nil, err
		}
		v = p.Validation
	}
	f.domains = append([]string{}, strings.FieldsFunc(strings.Join(f.domains, ","), func(r rune) bool { return r == ',' || r == ' ' })...) // no domain has them
	for _, list := range lists {
		if s.cmd.Flags().Changed(list.name) {
			*list.to = listOf(*list.given)
		}
	}
	s.severalOf("application", "process")
	return &v, nil
}

// listOf is the values of a repeated flag; one empty value is the empty list.
func listOf(values []string) []string {
	if len(values) == 1 && values[0] == "" {
		return []string{}
	}
	return values
}

func showValidation(t *table, v *admin.Validation) {
	if len(v.Domains)+len(v.Applications)+len(v.Processes) == 0 {
		t.row("validation", "none: every application may use it")
		return
	}
	t.row("domains", v.Domains)
	t.row("applications", v.Applications)
	t.row("processes", v.Processes)
}
