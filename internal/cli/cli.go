// Package cli has the rules that all command lines of muster share: the question before lasting harm, aliases, hints
// for typos, and help that fits the terminal. docs/reference/command-line.md describes them for users.
//
// A program builds its commands, declares with [Asks] and [NamesNew] what applies to each, and calls [Finish].
package cli

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/internal/input"
	"muster/internal/remote"
)

// Finish applies the shared rules to all commands of a program. Call it after the last one is added.
func Finish(root *cobra.Command, groups []Group) {
	root.PersistentFlags().BoolP(yesFlag, "y", false, "answer yes to the question before a permanent change")
	root.PersistentPreRunE = func(cmd *cobra.Command, args []string) error {
		warnOfEmptyFilters(cmd)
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
	})
	fitHelp(root)
	groupCommands(root, groups)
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

// warnOfEmptyFilters finds the mark of an unset shell variable. A filter is a flag whose help begins with "only". An
// empty one is no error, since scripts pass optional filters in that way.
func warnOfEmptyFilters(cmd *cobra.Command) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if strings.HasPrefix(f.Usage, "only ") && strings.TrimSpace(f.Value.String()) == "" {
			Warn(cmd, "--"+f.Name+" is empty, so it does not limit this command")
		}
	})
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

// Connect finds the server of a command. If that is another one than its flags suggest, a person is asked and a script
// gets a warning: letting the flag win would send existing scripts elsewhere.
func Connect(cmd *cobra.Command, p *remote.Program, f remote.Flags) (*remote.Client, error) {
	f.DataGiven = cmd.Flags().Changed("data")
	client, err := p.Connect(cmd.Context(), f)
	if err != nil {
		return nil, err
	}
	switch source := p.URLSource(f); {
	case f.DataGiven && source != "":
		Warn(cmd, fmt.Sprintf("--data %s is ignored, since %s names the server %s", f.Data, source, client.Base))
	case cmd.Flags().Changed("url") && f.URL == "":
		Warn(cmd, "--url is empty, so this command uses the server "+client.Base)
	default:
		return client, nil
	}
	return client, Confirm(cmd, "Go on with that server?")
}
