package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"muster/internal/input"
	"muster/internal/terminal"
)

// RestoreHelp ends the help of a program's command restore.
func RestoreHelp(program string) string {
	return `At a terminal, it asks whether this is the real server; --yes answers yes. ` +
		`Otherwise the data becomes a copy, which contacts nobody until "` + program + ` go-live".`
}

// IsRealServer finds out whether a restore brings back the real server, or makes a copy [OPS-8].
func IsRealServer(cmd *cobra.Command) (bool, error) {
	if Yes(cmd) || !input.IsTerminal(cmd.InOrStdin()) {
		return Yes(cmd), nil
	}
	answer, err := Ask(cmd, "Is this the real server, and no other one runs with this data? "+
		"Answer no for a drill: the copy then contacts nobody. [y/N] ")
	return isYes(answer), err
}

// NoteCopy says what a restore has made, and how it becomes the real server.
func NoteCopy(cmd *cobra.Command) {
	fmt.Fprintf(terminal.Wrapping(cmd.ErrOrStderr()), "note: this is a copy, which contacts nobody and sends no message. "+
		"If it is the real server, start it, and run \"%s go-live\"\n", cmd.Root().Name())
}
