package cli

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"muster/internal/terminal"
)

// WantsJSON reports whether --json was given.
func WantsJSON(cmd *cobra.Command) bool {
	flag := cmd.Flag("json")
	return flag != nil && flag.Value.String() == "true"
}

// Print prints the result of a command: value with --json, and else the text and a line break.
func Print(cmd *cobra.Command, value any, format string, args ...any) error {
	if !WantsJSON(cmd) {
		_, err := fmt.Fprintf(terminal.Wrapping(cmd.OutOrStdout()), format+"\n", args...)
		return err
	}
	out := json.NewEncoder(cmd.OutOrStdout())
	out.SetIndent("", "  ")
	out.SetEscapeHTML(false)
	return out.Encode(value)
}

// Fields is a small result for [Print].
type Fields = map[string]any

// PrintAnswer prints a server's JSON. An answer without a body becomes an empty object.
func PrintAnswer(cmd *cobra.Command, answer []byte) error {
	if len(answer) == 0 {
		answer = []byte("{}\n")
	}
	_, err := cmd.OutOrStdout().Write(answer)
	return err
}

// Warn prints a warning to the standard error.
func Warn(cmd *cobra.Command, text string) {
	fmt.Fprintln(terminal.Wrapping(cmd.ErrOrStderr()), "warning:", text)
}
