package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/internal/input"
	"muster/internal/terminal"
)

const yesFlag = "yes"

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
	if err == nil && !isYes(answer) {
		err = fmt.Errorf("%s, since the answer was not yes", otherwise)
	}
	return err
}

func isYes(answer string) bool { return slices.Contains([]string{"y", "yes"}, strings.ToLower(answer)) }

// Ask reads a line that a person types.
func Ask(cmd *cobra.Command, prompt string) (string, error) {
	fmt.Fprint(terminal.Wrapping(cmd.ErrOrStderr()), prompt)
	if keyboard, ok := cmd.InOrStdin().(*os.File); ok && !input.IsTerminal(cmd.ErrOrStderr()) {
		fmt.Fprint(terminal.Wrapping(keyboard), prompt) // behind "2>log", the command would seem to hang
	}
	line, err := input.SecretLine(cmd.InOrStdin())
	return strings.TrimSpace(line), err
}
