package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/internal/input"
	"muster/internal/remote"
)

// explainArgs makes a command answer wrong arguments with the right ones.
func explainArgs(cmd *cobra.Command) {
	check := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case cmd.HasSubCommands() && len(args) > 0:
			return unknownCommand(cmd, args[0])
		case check == nil || check(cmd, args) == nil:
			return nil
		case cmd.ValidArgs != nil:
			return remote.Usage("expected \"%s\" with %s", cmd.UseLine(), strings.Join(cmd.ValidArgs, ", "))
		}
		return remote.Usage("expected \"%s\"", cmd.UseLine())
	}
}

func unknownCommand(parent *cobra.Command, word string) error {
	var names, aliases []string
	for _, c := range parent.Commands() {
		if !c.Hidden {
			names, aliases = append(names, c.Name()), append(aliases, c.Aliases...)
		}
	}
	hint := "see"
	if nearest := input.Nearest(word, append(names, aliases...)); nearest != "" {
		hint = fmt.Sprintf("did you mean %q? See", nearest)
	}
	return remote.Usage("%s has no command %q; %s \"%[1]s --help\"", parent.CommandPath(), word, hint)
}

// explainFlag suggests the flag that was meant. Behind a mistyped command, all flags of the right one are unknown.
func explainFlag(cmd *cobra.Command, err error) error {
	if words := cmd.Flags().Args(); cmd.HasSubCommands() && len(words) > 0 {
		return unknownCommand(cmd, words[0])
	}
	hint := ""
	if unknown := (*pflag.NotExistError)(nil); errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() == "" {
		var known []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { known = append(known, "--"+f.Name) })
		hint = input.DidYouMean("--"+unknown.GetSpecifiedName(), known)
	}
	return remote.Usage("%w%s", err, cmp.Or(hint, "; see --help"))
}

// ExplainRemoved makes a command refuse flags that it no longer has with what applies now, by the flag's name.
func ExplainRemoved(cmd *cobra.Command, removed map[string]string) {
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && removed[unknown.GetSpecifiedName()] != "" {
			name := unknown.GetSpecifiedName()
			return remote.Usage("--%s no longer exists, so leave it out: %s", name, removed[name])
		}
		return explainFlag(cmd, err)
	})
}

// aliases are the names that other programs have for a verb. The first rule that claims a name gets it. Only a "set"
// of one named thing gets aliases: "address add" must not replace all addresses.
var aliases = []struct {
	usages []string
	names  []string
}{
	{[]string{"list"}, []string{"ls"}},
	{[]string{"remove", "delete"}, []string{"remove", "delete", "rm"}},
	{[]string{"edit", "change"}, []string{"edit", "change"}},
	{[]string{"create", "add"}, []string{"create", "add"}},
	{[]string{"set NAME", "set CODE", "set ORGANIZATION"}, []string{"create", "add", "edit"}},
	{[]string{"show"}, []string{"view"}},
}

// addAliases gives aliases to the commands that a parent holds.
func addAliases(parent *cobra.Command) {
	for _, rule := range aliases {
		for _, c := range parent.Commands() {
			if slices.ContainsFunc(rule.usages, func(usage string) bool { return c.Use == usage || isCalled(c, usage) }) {
				addFree(c, rule.names...)
			}
		}
	}
	for _, c := range parent.Commands() {
		if c.Use == "show" { // without an argument, it shows all
			addFree(c, "list", "ls")
		}
	}
}

// addFree adds those aliases that no command beside it has.
func addFree(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		if !slices.ContainsFunc(cmd.Parent().Commands(), func(c *cobra.Command) bool { return isCalled(c, name) }) {
			cmd.Aliases = append(cmd.Aliases, name)
		}
	}
}

func isCalled(cmd *cobra.Command, name string) bool { return cmd.Name() == name || cmd.HasAlias(name) }

// flagAliases are the flags that have two names.
var flagAliases = map[string]string{"preview": "dry-run", "dry-run": "preview", "output": "out", "out": "output"}

func addFlagAliases(cmd *cobra.Command) {
	own := map[string]string{}
	for name, alias := range flagAliases {
		if flag := cmd.Flags().Lookup(name); flag != nil {
			own[alias] = name
			flag.Usage += "; also --" + alias
		}
	}
	if len(own) > 0 {
		cmd.Flags().SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
			return pflag.NormalizedName(cmp.Or(own[name], name))
		})
	}
}

// CheckSet keeps the aliases of "set NAME" true to their names: "create" changes nothing that exists, and "edit" makes
// nothing new. Only these call exists.
func CheckSet(cmd *cobra.Command, name string, exists func() (bool, error)) error {
	if cmd.Name() != "set" || cmd.CalledAs() == "set" {
		return nil
	}
	found, err := exists()
	switch kind, edits := cmd.Parent().Name(), cmd.CalledAs() == "edit"; {
	case err != nil || found == edits:
		return err
	case found:
		return fmt.Errorf("the %s %s exists already; to change it, run \"%s edit\"", kind, name, cmd.Parent().CommandPath())
	}
	return fmt.Errorf("there is no %s %s; to make it, run \"%s add\"", cmd.Parent().Name(), name, cmd.Parent().CommandPath())
}
