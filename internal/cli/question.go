package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/terminal"
)

const yesFlag = "yes"

// newNameKey is the annotation of [NamesNew]. Its value is the refused verbs, separated by spaces.
const newNameKey = "muster new name"

// Asks declares that a command asks at a prompt [ACT-6], and says in its help when, such as "first" or "before it
// changes a password".
func Asks(cmd *cobra.Command, when string) *cobra.Command {
	if cmd.Long == "" {
		cmd.Long = cmd.Short + "."
	}
	cmd.Long += "\n\nAt a prompt, it asks " + when + "; --yes skips the question."
	return cmd
}

// Yes reports whether --yes was given.
func Yes(cmd *cobra.Command) bool {
	flag := cmd.Flag(yesFlag)
	return flag != nil && flag.Value.String() == "true"
}

// WillAsk reports whether [Confirm] asks.
func WillAsk(cmd *cobra.Command) bool {
	return !Yes(cmd) && terminal.CallerOf(cmd.InOrStdin()) == terminal.Person
}

// Confirm asks a person at a prompt, and returns an error unless the answer is yes. A script goes on.
func Confirm(cmd *cobra.Command, question string) error {
	return ConfirmWith(cmd, func() (string, error) { return question, nil })
}

// ConfirmWith is [Confirm] for a question that takes requests, which a script is spared. An empty one is not asked.
func ConfirmWith(cmd *cobra.Command, question func() (string, error)) error {
	if !WillAsk(cmd) {
		return nil
	}
	text, err := question()
	if err != nil || text == "" {
		return err
	}
	return Agree(cmd, text, "nothing was changed")
}

// Agree asks a question, also in a script. Unless the answer is yes, it returns an error that begins with otherwise.
func Agree(cmd *cobra.Command, question, otherwise string) error {
	answer, err := Ask(cmd, question+" [y/N] ")
	if err == nil && !slices.Contains([]string{"y", "yes"}, strings.ToLower(answer)) {
		err = fmt.Errorf("%s, since the answer was not yes", otherwise)
	}
	return err
}

// Ask reads a line that a person types.
func Ask(cmd *cobra.Command, prompt string) (string, error) {
	fmt.Fprint(terminal.Wrapping(cmd.ErrOrStderr()), prompt)
	line, err := input.SecretLine(cmd.InOrStdin())
	return strings.TrimSpace(line), err
}

// verbs are the words that people type after a command, in the belief that it has subcommands.
var verbs = []string{"help", "list", "ls", "show", "status", "now"}

// NamesNew declares that the first argument of a command may name something new. A person who gives a verb there is
// asked. The verbs in refused are an error, also in a script.
func NamesNew(cmd *cobra.Command, refused ...string) *cobra.Command {
	cmd.Annotations = map[string]string{newNameKey: strings.Join(refused, " ")}
	return cmd
}

func checkNewName(cmd *cobra.Command, args []string) error {
	refused, declared := cmd.Annotations[newNameKey]
	if !declared || len(args) == 0 || !slices.Contains(verbs, strings.ToLower(args[0])) {
		return nil
	}
	name, place := args[0], strings.Trim(strings.Fields(cmd.Use)[1], "[]")
	if slices.Contains(strings.Fields(refused), strings.ToLower(name)) {
		return remote.Usage(`%q looks like a command, but stands for %s here, so nothing was written. `+
			`For a file of that name, write ./%[1]s. See "%[3]s --help"`, name, place, cmd.CommandPath())
	}
	return Confirm(cmd, fmt.Sprintf("%q looks like a command, but stands for %s here. Go on?", name, place))
}

// NoBackups are refused as names of a backup. People mean them as commands, and would overlook the file with the keys.
var NoBackups = []string{"help", "list", "now"}
