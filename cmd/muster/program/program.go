// Package program is the muster program as a function, see [Run].
//
// serve turns flags, environment and settings file into a serveConfig, starts a server with
// it, waits for a signal or a failure, and closes it. The commands that talk to a running
// server are in package operator. A command ends with an exit code; docs/reference/errors.md says
// what an operator does about each.
package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"muster/cmd/muster/demo"
	"muster/cmd/muster/job"
	"muster/cmd/muster/operator"
	"muster/cmd/muster/rehearse"
	"muster/internal/build"
	"muster/internal/cli"
	"muster/internal/examples"
	"muster/internal/input"
	"muster/internal/logqueue"
	"muster/internal/remote"
	"muster/internal/terminal"
	"muster/server/parts"
	"muster/server/replica"
	"muster/storage"
)

// Exit codes, documented in docs/reference/errors.md.
const (
	ExitOK      = 0
	ExitFailed  = 1 // the operation failed or was refused
	ExitUsage   = 2 // wrong flags or arguments, nothing was done
	ExitLocked  = 3 // another process uses the data directory
	ExitBroken  = 4 // the server ended because its disk or state failed
	ExitRemoved = 5 // the node has no place in its cluster any more
	ExitDiffers = 6 // the dry run of apply has found a difference
	// ExitSettings is that of a server with wrong settings (EX_CONFIG of sysexits.h), which
	// a service manager must not start again. Go ends a process that panics with 2.
	ExitSettings = 78
)

func versionCommand() *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Print version, commit and platform", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			facts := cli.Fields{
				"version": build.Version(), "commit": build.Commit(), "go": runtime.Version(),
				"platform": runtime.GOOS + "/" + runtime.GOARCH,
			}
			return cli.Print(cmd, facts, "%s", strings.TrimSpace(build.Text("muster")))
		},
	}
}

// Run executes one command line and returns the exit code.
func Run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	root := Root()
	root.SetOut(stdout)
	root.SetErr(stderr)
	cmd, err := cli.Execute(ctx, root, args)
	if err == nil {
		return ExitOK
	}
	if ended := job.Ended(0); errors.As(err, &ended) {
		return int(ended)
	}
	if errors.Is(err, operator.ErrDiffers) { // it is no failure, and needs no message
		return ExitCode(err)
	}
	if cmd.Name() == "serve" {
		return serverFailed(stderr, err)
	}
	fmt.Fprintln(terminal.Wrapping(stderr), "muster:", input.WithoutKeys(err))
	if job.Owns(cmd) {
		return job.ExitCode(err)
	}
	return ExitCode(err)
}

// serverFailed prints why a server ends, and returns the exit code. A stalled reader does not keep it from ending.
func serverFailed(stderr io.Writer, err error) int {
	log := logqueue.New(terminal.Wrapping(stderr))
	defer log.Close()
	fmt.Fprintln(log, "muster:", input.WithoutKeys(err))
	fmt.Fprintln(log, `"muster help the server does not start" lists causes and remedies`)
	if code := ExitCode(err); code != ExitUsage {
		return code
	}
	return ExitSettings
}

// ExitCode is with what the program ends after an error.
func ExitCode(err error) int {
	switch {
	case errors.As(err, new(parts.BrokenError)):
		return ExitBroken
	case errors.As(err, new(remote.UsageError)):
		return ExitUsage
	case errors.Is(err, operator.ErrDiffers):
		return ExitDiffers
	case errors.Is(err, storage.ErrLocked):
		return ExitLocked
	case errors.As(err, new(replica.EndedError)):
		return ExitRemoved
	}
	return ExitFailed
}

// Root makes all commands.
func Root() *cobra.Command {
	root := &cobra.Command{
		Use:           "muster",
		Short:         "A self-hosted license server",
		Long:          "muster serves software licenses inside your own network: import a license file,\ngive license keys to developers, and see usage. Start with \"muster demo\" or \"muster serve\".",
		Version:       build.Version(),
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetHelpCommand(helpCommand())
	root.SetVersionTemplate(build.Text("muster"))
	root.AddCommand(serveCommand(), demo.Command(), rehearse.Command(), versionCommand())
	root.AddCommand(job.RunCommand(), job.UseCommand())
	root.AddCommand(serviceCommands()...)
	operator.AddCommands(root)
	examples.AddTo(root)
	cli.Finish(root, helpGroups)
	return root
}

var helpGroups = []cli.Group{
	{Title: "First steps", Commands: []string{"demo", "rehearse", "serve", "status", "import", "key"}},
	{Title: "Licenses and projects", Commands: []string{
		"activate", "activation", "license", "item", "project", "apply", "export", "vendor-key",
	}},
	{Title: "Jobs and scripts, with only a license key", Commands: []string{"run", "use", "seats"}},
	{Title: "Devices", Commands: []string{"check", "device", "device-license", "address", "ticket"}},
	{Title: "Reports and alerts", Commands: []string{"report", "statistics", "records", "alerts", "statement"}},
	{Title: "Portal and access", Commands: []string{
		"portal", "login-link", "account", "reset-admin", "sign-on", "session", "token", "audit",
	}},
	{Title: "Backup and repair", Commands: []string{"backup", "backups", "restore", "go-live", "verify", "recover"}},
	{Title: "The server's machine", Commands: []string{"service", "cluster", "certificate", "clock"}},
	{Title: "This program", Commands: []string{"help", "version", "completion"}},
}
