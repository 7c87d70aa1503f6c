package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/words"
)

// An empty value is usually an unset shell variable, so it is a usage error [ACT-8]. A value is removed with --clear.

const clearFlag = "clear"

// passesArgs is the annotation of [PassesArgs].
const passesArgs = "muster passes arguments"

// PassesArgs declares that the arguments of a command belong to another program, and may be empty.
func PassesArgs(cmd *cobra.Command) { cmd.Annotations[passesArgs] = "yes" }

// checkValues reads a command line without setting a flag. It sees each value as it was typed, while a parsed flag
// keeps only the last value, or the entries of a list. Cobra reports all other mistakes.
func checkValues(cmd *cobra.Command, args []string) error {
	cmd.InheritedFlags() // adds them to cmd.Flags
	given := map[string]string{}
	err := cmd.Flags().ParseAll(args, func(flag *pflag.Flag, value string) error {
		if input.Plain(value) == "" {
			return emptyFlag(cmd, flag)
		}
		first, repeated := given[flag.Name]
		if repeated && first != value && input.Single.Marks(flag) {
			return remote.Usage("--%s: %w", flag.Name, input.GivenTwice(first, value))
		}
		given[flag.Name] = value
		return nil
	})
	if errors.As(err, new(remote.UsageError)) {
		return err
	}
	isEmpty := func(arg string) bool { return input.Plain(arg) == "" }
	if err == nil && cmd.Annotations[passesArgs] == "" && slices.ContainsFunc(cmd.Flags().Args(), isEmpty) {
		return remote.Usage("an argument is empty; expected \"%s\"", cmd.UseLine())
	}
	return nil
}

func emptyFlag(cmd *cobra.Command, flag *pflag.Flag) error {
	if cmd.Flag("no-"+flag.Name) != nil {
		return remote.Usage("--%s is empty: give a value, or write --no-%[1]s for none", flag.Name)
	}
	if input.Clearable.Marks(flag) {
		return remote.Usage("--%s is empty: give a value, or write \"--clear %[1]s\" to remove the current one", flag.Name)
	}
	return remote.Usage(`--%s is empty: give a value, or leave the flag out, as ${NAME:+--%[1]s "$NAME"} does in a script`,
		flag.Name)
}

// clearable returns the names of the flags that --clear takes.
func clearable(cmd *cobra.Command) (names []string) {
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		if input.Clearable.Marks(flag) {
			names = append(names, flag.Name)
		}
	})
	return names
}

// addClear gives --clear to a command whose values can be removed.
func addClear(cmd *cobra.Command) {
	if names := clearable(cmd); names != nil {
		cmd.Flags().StringSlice(clearFlag, nil, "remove the value of these flags: "+strings.Join(names, ", "))
	}
}

// clearValues empties the flags that --clear names.
func clearValues(cmd *cobra.Command) error {
	flags := cmd.Flags()
	if !flags.Changed(clearFlag) {
		return nil
	}
	names, known := flags.Lookup(clearFlag).Value.(pflag.SliceValue).GetSlice(), clearable(cmd)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if !slices.Contains(known, name) {
			return remote.Usage("--clear %s: expected %s", name, words.Joined(known, "or"))
		}
		if flags.Changed(name) {
			return remote.Usage("give --%s or \"--clear %[1]s\", not both", name)
		}
		if err := flags.Set(name, ""); err != nil {
			return fmt.Errorf("--clear %s: %w", name, err)
		}
	}
	return nil
}
