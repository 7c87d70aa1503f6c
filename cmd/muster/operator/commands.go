package operator

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/terminal"
	"muster/internal/web"
	"muster/server"
)

// connection is which server a command talks to, and how: the flags that all
// commands share.
type connection struct {
	remote.Flags
	json bool
}

// AddCommands adds the commands of an operator to those that root has, and the flags that
// all of them share.
func AddCommands(root *cobra.Command) {
	a := &connection{}
	f := root.PersistentFlags()
	a.Flags.Add(f, &program, "the admin API", server.DataDefault)
	f.BoolVar(&a.json, "json", false, "print the result as JSON")
	root.AddCommand(
		a.importCommand(), a.activateCommand(), a.activationCommands(), a.licenseCommands(), a.itemCommands(), a.projectCommands(), a.deviceCommands(), a.deviceLicenseCommands(), a.keyCommand(),
		a.statusCommand(), a.tokenCommands(), a.vendorKeyCommands(), a.addressCommands(), a.portalCommands(), a.ticketCommands(), a.clockCommands(), a.backupCommand(), a.clusterCommands(),
		a.accountCommands(), a.sessionCommands(), a.resetAdminCommand(), a.loginLinkCommand(), a.auditCommands(),
		a.statisticsCommand(), a.reportCommand(), a.recordsCommand(), a.alertCommands(), a.signOnCommands(), a.statementCommands(),
		a.backupsCommands(), a.checkCommand(), a.freeSeatsCommand(), verifyCommand(), restoreCommand(), recoverCommand(), certificateCommands(),
		a.goLiveCommand(), a.applyCommand(), a.exportCommand(),
	)
	a.completeNames(root)
	input.Commands(root)
}

// session is one command's talk with the server.
type session struct {
	*client
	ctx         context.Context
	cmd         *cobra.Command
	in          io.Reader
	out, notice io.Writer
	json        bool
	aged        bool // the person knows that answers may be old
}

// command is a command that talks to the server.
func (a *connection) command(use, short string, args cobra.PositionalArgs, run func(s *session, args []string) error) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short, Args: args,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := a.session(cmd)
			if err != nil {
				return err
			}
			return run(s, args)
		},
	}
}

// session begins a command's talk with the server.
func (a *connection) session(cmd *cobra.Command) (*session, error) {
	client, err := cli.Connect(cmd, &program, a.Flags)
	if err != nil {
		return nil, err
	}
	s := &session{
		client: client, ctx: cmd.Context(), cmd: cmd, json: a.json || formatOf(cmd) == "json",
		in: cmd.InOrStdin(), out: cmd.OutOrStdout(), notice: terminal.Wrapping(cmd.ErrOrStderr()),
	}
	client.Heard = s.tellAge
	return s, nil
}

// tellAge says once that answers may be old, since the node that gives them sees no leader.
func (s *session) tellAge(answer http.Header) {
	if age := web.AsOf(answer, time.UTC); age != "" && !s.aged {
		s.aged = true
		s.notices([]string{age})
	}
}

// readDays gives the days that flags name the form of the API.
func readDays(cmd *cobra.Command, names ...string) error {
	for _, name := range names {
		flag := cmd.Flags().Lookup(name)
		if flag.Value.String() == "" {
			continue
		}
		day, err := input.Day(flag.Value.String())
		if err != nil {
			return remote.Usage("--%s: %w", name, err)
		}
		if err := flag.Value.Set(day); err != nil {
			return err
		}
	}
	return nil
}

// removes reports whether --remove was given.
func removes(cmd *cobra.Command) bool { return cmd.Flag("remove").Value.String() == "true" }

// severalOf warns of single names in list flags that look like several.
func (s *session) severalOf(flags ...string) { s.notices(remote.Several(s.cmd.Flags(), flags...)) }

// show prints the last answer: as it came with --json, else as render does.
func (s *session) show(render func(t *table)) error {
	if s.json {
		return cli.PrintAnswer(s.cmd, s.Raw)
	}
	t := &table{terminal.NewTable(s.out)}
	render(t)
	return t.w.Flush()
}

// done ends a command that has no output but a notice, or the last answer with --json.
func (s *session) done(format string, args ...any) error {
	fmt.Fprintf(s.notice, format+"\n", args...)
	return s.show(func(*table) {})
}

// notices prints what the operator should know beside the output.
func (s *session) notices(warnings []string) {
	for _, w := range warnings {
		fmt.Fprintln(s.notice, "warning:", w)
	}
}

// lines prints what a command did beside its output.
func (s *session) lines(lines []string) {
	for _, line := range lines {
		fmt.Fprintln(s.notice, line)
	}
}

// table is output in aligned columns.
type table struct{ w *terminal.Table }

// optional names the columns that a narrow terminal may leave out, the least useful first.
func (t *table) optional(headings ...string) { t.w.Optional = headings }

func (t *table) row(cells ...any) {
	for i, cell := range cells {
		if i > 0 {
			fmt.Fprint(t.w, "\t")
		}
		fmt.Fprint(t.w, cellText(cell))
	}
	fmt.Fprintln(t.w)
}

// line prints a sentence outside of the columns.
func (t *table) line(format string, args ...any) {
	_ = t.w.Flush() // a failed write shows at the last flush too
	fmt.Fprintf(t.w, format+"\n", args...)
	_ = t.w.Flush()
}

// cellText writes a value as a person reads it; nothing is a hyphen.
func cellText(cell any) string {
	text := ""
	switch v := cell.(type) {
	case time.Time:
		if !v.IsZero() {
			text = v.UTC().Format("2006-01-02 15:04") + " UTC"
		}
	case bool:
		text = map[bool]string{true: "yes", false: "no"}[v]
	case []string:
		text = strings.Join(v, ", ")
	default:
		text = fmt.Sprint(v)
	}
	if text == "" {
		return "-"
	}
	return text
}
