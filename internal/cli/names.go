package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/internal/remote"
)

// newName is the annotation of [NamesNew] and [NamesBackup].
const newName, ofAnything, ofBackup = "muster new name", "anything", "backup"

var (
	// verbs are the words that people type after a command, in the belief that it has subcommands.
	verbs = []string{"help", "list", "ls", "show", "status", "now"}
	// backupVerbs are refused as names of a backup, since people would overlook the file with the keys.
	backupVerbs = []string{"help", "list", "now"}
)

// NamesNew declares that the first argument of a command may name something new. A verb there needs consent.
func NamesNew(cmd *cobra.Command) *cobra.Command {
	cmd.Annotations = map[string]string{newName: ofAnything}
	return cmd
}

// NamesBackup is [NamesNew] for the file of a backup. It refuses the likeliest verbs, also with --yes.
func NamesBackup(cmd *cobra.Command) *cobra.Command {
	cmd.Annotations = map[string]string{newName: ofBackup}
	return cmd
}

func checkNewName(cmd *cobra.Command, args []string) error {
	kind := cmd.Annotations[newName]
	if kind == "" || len(args) == 0 || !slices.Contains(verbs, strings.ToLower(args[0])) {
		return nil
	}
	name, place := args[0], strings.Trim(strings.Fields(cmd.Use)[1], "[]")
	if kind == ofBackup && slices.Contains(backupVerbs, strings.ToLower(name)) {
		return remote.Usage(`%q looks like a command, so no backup was written. For the server's own backups, `+
			`see "%s backups --help". For a file of that name, write ./%[1]s`, name, cmd.Root().Name())
	}
	return Confirm(cmd, fmt.Sprintf("%q looks like a command, but stands for %s here. Go on?", name, place))
}
