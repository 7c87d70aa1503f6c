package operator

import (
	"cmp"

	"github.com/spf13/cobra"

	"muster/internal/cli"
	"muster/internal/input"
)

// dataDir is the data directory that a command without a server creates or replaces. It is the installed service's
// only if the caller names that: scripts check backups by restoring them into the default directory.
func dataDir(cmd *cobra.Command, flag string) string {
	if cmd.Flags().Changed("data") {
		return input.Path(flag)
	}
	return cmp.Or(input.Variable("MUSTER_DATA"), flag)
}

// onFiles runs before a command that works on a data directory, and asks no server.
func onFiles(cmd *cobra.Command, _ []string) error { return cli.RefuseURL(cmd, &program) }

// existingDataDir is the data directory that a command without a server changes.
func existingDataDir(cmd *cobra.Command, flag string) string {
	if cmd.Flags().Changed("data") || input.Variable("MUSTER_DATA") != "" {
		return dataDir(cmd, flag)
	}
	return program.Service().OrExisting(flag)
}

const existingDataUsage = "data directory (MUSTER_DATA; without the default one, the installed service's directory)"
