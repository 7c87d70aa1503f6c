// Command muster-vendor is the vendor's tool: it makes signing keys, and drafts,
// activates, revises, inspects and verifies license files [FILE-4]. These commands need no
// network, and may run on a machine that has none. "serve" runs the activation server, and
// the commands of package activation/command talk to it.
//
// The package reads flags and files, calls package issue, and writes what comes
// back. A license text goes to the file that -o names, which must not exist, or to
// the standard output; then all that is said to the person goes to the standard
// error. Every command says what comes next in the life of the license.
//
// Exit code 1 is an operation that failed, 2 a wrong command line.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/activation/command"
	"muster/internal/build"
	"muster/internal/cli"
	"muster/internal/examples"
	"muster/internal/input"
	"muster/internal/logqueue"
	"muster/internal/remote"
	"muster/internal/terminal"
	"muster/license"
)

// Exit codes.
const (
	exitOK     = 0
	exitFailed = 1 // the operation failed
	exitUsage  = 2 // the command line is wrong
	// exitSettings is that of a server with wrong settings (EX_CONFIG of sysexits.h), which
	// a service manager must not start again. Go ends a process that panics with 2.
	exitSettings = 78
)

func main() {
	os.Exit(Run(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// Run is the whole program: it returns the exit code. License texts without -o go to stdout, and then all that is said to
// the person goes to stderr.
func Run(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	p := &program{stdin: stdin, stdout: stdout, stderr: stderr}
	root := p.command()
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)
	command, err := cli.Execute(context.Background(), root, args)
	if err == nil {
		return exitOK
	}
	stderr = terminal.Wrapping(stderr)
	if command.Name() == "serve" { // a stalled reader must not keep it from ending
		log := logqueue.New(stderr)
		defer log.Close()
		stderr = log
	}
	fmt.Fprintf(stderr, "muster-vendor: %s\n", input.WithoutKeys(err))
	if usage := (usageError{}); p.started && !errors.As(err, &usage) && !errors.As(err, new(remote.UsageError)) {
		return exitFailed
	}
	if !strings.Contains(err.Error(), "--help") {
		fmt.Fprintf(stderr, "Run %q for how it is used.\n", command.CommandPath()+" --help")
	}
	if command.Name() == "serve" {
		return exitSettings
	}
	return exitUsage
}

// program is one run of the tool.
type program struct {
	stdin          io.Reader
	stdout, stderr io.Writer
	started        bool            // the command line was right so far, and an operation began
	terms          []license.Field // that flags have given
}

// usageError is a mistake in the command line that is found after an operation began.
type usageError struct{ error }

func usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

func (p *program) command() *cobra.Command {
	root := &cobra.Command{
		Use:   "muster-vendor",
		Short: "Issue license files for muster servers",
		Long: `muster-vendor creates signing keys and issues license files for muster servers.

From nothing to a license that a customer can import:

  muster-vendor keygen --vendor "Acme Inc" --out acme.key
  muster-vendor draft --key acme.key --organization 100200300 --product barcode-reader \
      --model subscription --quota 50 --expiry YYYY-MM-DD -o draft.lic
  muster-vendor activate --key acme.key --uuid SERVER-UUID draft.lic -o license.lic`,
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE: func(*cobra.Command, []string) error {
			return errors.New("say what to do, such as keygen, trial, draft, activate or serve")
		},
	}
	root.SetHelpCommand(helpCommand())
	root.Version = build.Version()
	root.SetVersionTemplate(build.Text("muster-vendor"))
	root.AddCommand(p.keygen(), p.draft(), p.activate(), p.deviceLicense(), p.revise(), p.trial(), p.inspect(), p.verify(), p.statement(), p.serve(), p.backup(), p.restore())
	root.AddCommand(p.giveUpSecrets())
	command.Add(root, func() { p.started = true })
	examples.AddTo(root)
	cli.Finish(root, helpGroups)
	refuseRepeats(input.Commands(root), false)
	return root
}

var helpGroups = []cli.Group{
	{Title: "First steps", Commands: []string{"keygen", "trial", "draft", "activate", "help"}},
	{Title: "License files, without a server", Commands: []string{"revise", "inspect", "verify", "device-license", "statement"}},
	{Title: "Activation server", Commands: []string{
		"serve", "status", "signer", "backup", "backups", "restore", "go-live", "give-up-secrets",
	}},
	{Title: "Sales on the activation server", Commands: []string{"product", "template", "customer", "license", "renew", "undelivered", "host", "logo", "links"}},
	{Title: "Messages of the activation server", Commands: []string{"mail", "webhook", "messages", "test-messages"}},
	{Title: "Access to the activation server", Commands: []string{"account", "login-link", "token", "audit"}},
	{Title: "This program", Commands: []string{"completion"}},
}

// helpCommand explains commands. The manual is in the program muster.
func helpCommand() *cobra.Command {
	return &cobra.Command{
		Use: "help [COMMAND]", Short: "Show help for a command",
		RunE: func(cmd *cobra.Command, args []string) error {
			found, rest, err := cmd.Root().Find(args)
			if err != nil || len(rest) > 0 {
				topic := strings.Join(args, " ")
				return fmt.Errorf("there is no command %q; for the manual, run \"muster help %s\"", topic, topic)
			}
			found.InitDefaultHelpFlag()
			found.InitDefaultVersionFlag()
			return found.Help()
		},
	}
}

// operation marks where the command line ends and the work begins.
func (p *program) operation(work func(args []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		p.started, p.terms = true, givenFields(c, itemFlags)
		return work(args)
	}
}

// clock is the moment to write into files: what --at says, or else now.
func clock(at string) (int64, error) {
	if at == "" {
		return time.Now().Unix(), nil
	}
	return timeFlag("at", at, false)
}
