package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/terminal"
)

const yesFlag = "yes"

// Asks declares that a command needs consent [ACT-6], and says in its help when, such as "first" or "before it
// changes a password".
func Asks(cmd *cobra.Command, when string) *cobra.Command {
	if cmd.Long == "" {
		cmd.Long = cmd.Short + "."
	}
	cmd.Long += "\n\nIt asks " + when + ". Without a terminal, give --yes."
	return cmd
}

// Yes reports whether --yes was given.
func Yes(cmd *cobra.Command) bool {
	flag := cmd.Flag(yesFlag)
	return flag != nil && flag.Value.String() == "true"
}

// Confirm gets consent: from --yes, or else from a question at the terminal. Without both, it fails, and shows the
// question.
func Confirm(cmd *cobra.Command, question string) error {
	return ConfirmWith(cmd, func() (string, error) { return question, nil })
}

// ConfirmWith is [Confirm] for a question that takes requests, which --yes spares. An empty one needs no consent.
func ConfirmWith(cmd *cobra.Command, question func() (string, error)) error {
	if Yes(cmd) {
		return nil
	}
	text, err := question()
	if err != nil || text == "" {
		return err
	}
	if !input.IsTerminal(cmd.InOrStdin()) {
		return remote.Usage("nothing was changed, since there is no terminal for this question:\n%s\nTo agree, add --yes", text)
	}
	return Agree(cmd, text)
}

// Agree asks a question that --yes does not answer. It returns an error unless the answer is yes.
func Agree(cmd *cobra.Command, question string) error {
	answer, err := Ask(cmd, question+" [y/N] ")
	if err == nil && !isYes(answer) {
		err = errors.New("nothing was changed, since the answer was not yes")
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
