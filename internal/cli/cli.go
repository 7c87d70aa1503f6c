// Package cli has the rules that all command lines of muster share: the question before lasting harm, aliases, hints
// for typos, and help that fits the terminal. docs/reference/command-line.md describes them for users.
//
// A program builds its commands, declares with [Asks] and [NamesNew] what applies to each, and calls [Finish].
// It runs a command line with [Execute].
package cli

import (
	"context"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/terminal"
)

// Finish applies the shared rules to all commands of a program. Call it after the last one is added.
func Finish(root *cobra.Command, groups []Group) {
	root.PersistentFlags().BoolP(yesFlag, "y", false, "answer yes to the question before a permanent change")
	root.PersistentPreRunE = func(cmd *cobra.Command, args []string) error {
		if err := clearValues(cmd); err != nil {
			return err
		}
		if err := checkServerFlags(cmd); err != nil {
			return err
		}
		return checkNewName(cmd, args)
	}
	root.SetFlagErrorFunc(explainFlag)
	each(root, func(cmd *cobra.Command) {
		explainArgs(cmd)
		addAliases(cmd)
		addFlagAliases(cmd)
		addClear(cmd)
	})
	fitHelp(root)
	groupCommands(root, groups)
}

// completionTimeout keeps the Tab key from waiting minutes for a busy server.
const completionTimeout = 10 * time.Second

// Execute runs a command line, and returns the command that it names.
func Execute(ctx context.Context, root *cobra.Command, args []string) (*cobra.Command, error) {
	isCompletion := len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) // its last word may be empty
	if cmd, rest, err := root.Find(args); err == nil && !isCompletion {
		if err := checkValues(cmd, rest); err != nil {
			return cmd, err
		}
	}
	if isCompletion {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, completionTimeout)
		defer cancel()
	}
	root.SetArgs(args)
	return root.ExecuteContextC(ctx)
}

// each calls visit for a command and all below it.
func each(cmd *cobra.Command, visit func(*cobra.Command)) {
	visit(cmd)
	for _, below := range cmd.Commands() {
		each(below, visit)
	}
}

// Parent is a command that only holds others.
func Parent(use, short string, commands ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() }}
	cmd.AddCommand(commands...)
	return cmd
}

// checkServerFlags applies [input.CheckPlain] to the flags that name a server, or else to their variables.
func checkServerFlags(cmd *cobra.Command) error {
	for _, name := range []string{"data", "url", "token", "ca"} {
		flag := cmd.Flag(name)
		if flag == nil {
			continue
		}
		source, value := "--"+name, flag.Value.String()
		if !flag.Changed {
			source = strings.ToUpper(strings.ReplaceAll(cmd.Root().Name(), "-", "_") + "_" + name)
			value = os.Getenv(source)
		}
		if err := input.CheckPlain(value); err != nil {
			return remote.Usage("%s: %w", source, err)
		}
	}
	return nil
}

// Connect finds the server of a command.
func Connect(cmd *cobra.Command, p *remote.Program, f remote.Flags) (*remote.Client, error) {
	f.DataGiven = cmd.Flags().Changed("data")
	client, err := p.Connect(cmd.Context(), f)
	if err != nil {
		return nil, err
	}
	client.Notices = terminal.Wrapping(cmd.ErrOrStderr())
	return client, nil
}

// RefuseURL is for a command that works on the files of a data directory. It fails if the caller has named a server by
// its address instead, since that may be another server.
func RefuseURL(cmd *cobra.Command, p *remote.Program) error {
	f := remote.Flags{DataGiven: cmd.Flags().Changed("data")}
	if flag := cmd.Flag("url"); flag != nil {
		f.URL = flag.Value.String()
	}
	if source := p.URLSource(f); source != "" {
		return remote.Usage("%s names a server by its address, but \"%s\" works on the files of this machine: "+
			"name their directory with --data instead", source, cmd.CommandPath())
	}
	return nil
}
