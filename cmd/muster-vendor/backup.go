package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"muster/activation/api"
	"muster/activation/command"
	"muster/activation/store"
	"muster/internal/cli"
	"muster/internal/files"
	"muster/internal/inplace"
	"muster/internal/input"
	"muster/internal/owner"
	"muster/internal/remote"
	"muster/internal/terminal"
	"muster/internal/words"
)

func (p *program) backup() *cobra.Command {
	var data string
	c := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up an activation server, also while it runs",
		Long: `backup writes everything that the server of a data directory keeps into one file, and checks it. The signing key in it stays sealed with its passphrase.

To encrypt the file for transport, use a tool such as age. For backups on a schedule and of a server on another machine, see "muster-vendor backups". If the server is stopped, name its directory.`,
		Args: cobra.ExactArgs(1),
	}
	c.RunE = p.operation(func(args []string) error {
		dir, err := existingDir(c, data)
		if err != nil {
			return err
		}
		return writeBackup(c, dir, args[0])
	})
	c.Flags().StringVar(&data, "data", command.DataDefault, "data directory of the server (MUSTER_VENDOR_DATA)")
	c.Flags().Bool("json", false, "print the result as JSON")
	return cli.NamesBackup(c)
}

const dataVariable = "MUSTER_VENDOR_DATA"

// existingDir is the data directory that a command reads or changes without asking a server.
func existingDir(c *cobra.Command, flag string) (string, error) {
	return command.Server.Dir(remote.Flags{Data: flag, DataGiven: c.Flags().Changed("data")}), cli.RefuseURL(c, &command.Server)
}

// namedDir is the data directory that the flag or the variable names, or else "".
func namedDir(c *cobra.Command, flag string) string {
	if c.Flags().Changed("data") {
		return input.Path(flag)
	}
	return input.Variable(dataVariable)
}

func writeBackup(c *cobra.Command, data, file string) error {
	runs := command.Server.Runs(data)
	if !runs && namedDir(c, data) == "" {
		return usagef("no server runs in %s, so it may be an old copy: name the directory of your server with --data", data)
	}
	ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	progress := terminal.StartProgress(c.ErrOrStderr(), "writing and checking the backup")
	err := files.WriteWhole(file, func(partial string) error { return store.Backup(ctx, data, partial) })
	progress.Stop()
	switch {
	case errors.Is(err, fs.ErrExist):
		return fmt.Errorf("%s exists already; choose another name or move it away", file)
	case err != nil && ctx.Err() != nil:
		return errors.New("interrupted, so no backup was written")
	case err != nil:
		return owner.Explain(data, err)
	}
	return cli.Print(c, cli.Fields{"file": file, "data": data, "running": runs},
		"%s: a complete backup of %s, checked", file, data)
}

func (p *program) restore() *cobra.Command {
	var data string
	how := store.Restoring{Check: api.CheckFiles}
	c := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore an activation server from a backup, after checking it",
		Long: `restore checks a backup: its pages, the chains of its logs, and the signature of every license file. If nothing is wrong, it becomes the database of the data directory.

The file secrets.key opens the activation codes, the tokens of hosts, the mail server's password and the webhooks. --replace leaves it in place; copy it into a new directory. The server does not start without it. If it is lost, see "muster-vendor give-up-secrets".

` + cli.RestoreHelp("muster-vendor"),
		Args: cobra.ExactArgs(1),
	}
	c.RunE = p.operation(func(args []string) error {
		if err := cli.RefuseURL(c, &command.Server); err != nil {
			return err
		}
		return restoreBackup(c, args[0], cmp.Or(namedDir(c, data), data), how)
	})
	c.Flags().StringVar(&data, "data", command.DataDefault, "data directory (MUSTER_VENDOR_DATA)")
	c.Flags().BoolVar(&how.Replace, "replace", false, "replace an existing database; the old one is kept in DIR/before-restore")
	c.Flags().Bool("json", false, "print the result as JSON")
	return c
}

func restoreBackup(c *cobra.Command, file, data string, how store.Restoring) error {
	isReal, err := cli.IsRealServer(c)
	if err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	progress := terminal.StartProgress(c.ErrOrStderr(), "checking the backup")
	how.Step, how.Change = progress.Step, api.RestoredAsCopy
	if isReal {
		how.Change = api.Restored
	}
	before, err := store.Restore(context.Background(), file, data, how)
	progress.Stop()
	if errors.Is(err, inplace.ErrUnfinished) {
		return err
	}
	if err != nil {
		return fmt.Errorf("nothing was restored: %w", owner.Explain(data, err))
	}
	if before != "" && !cli.WantsJSON(c) {
		fmt.Fprintf(c.OutOrStdout(), "the old database is in %s now\n", before)
	}
	if err := store.CheckKey(c.Context(), data); err != nil {
		cli.Warn(c, "the server will not start yet: "+err.Error())
	}
	if !isReal {
		cli.NoteCopy(c)
	}
	start, err := command.Server.Service().Adopt(data)
	if err != nil {
		return err
	}
	return cli.Print(c, cli.Fields{"data": data, "replaced": before, "copy": !isReal},
		"%s: restored from %s\nNext: %s", data, file, start)
}

const givingUpCosts = "Activation codes keep working, but can't be shown or emailed. " +
	"You have to add each host again, and set the mail server and the webhooks again."

func (p *program) giveUpSecrets() *cobra.Command {
	var data string
	c := &cobra.Command{
		Use:   "give-up-secrets",
		Short: "Let the activation server start although its secrets.key is lost",
		Long: "give-up-secrets lets a stopped server start without the secrets.key that sealed its secrets. " +
			givingUpCosts + " If you have a copy of that file, put it back instead.",
		Args: cobra.NoArgs,
	}
	c.RunE = p.operation(func([]string) error {
		dir, err := existingDir(c, data)
		if err != nil {
			return err
		}
		if err := cli.Confirm(c, givingUpCosts+" Give up the secrets in "+dir+"?"); err != nil {
			return err
		}
		lost, err := store.GiveUpSecrets(c.Context(), dir)
		if err != nil {
			return owner.Explain(dir, err)
		}
		return cli.Print(c, cli.Fields{"data": dir, "lost": lost},
			"%s: the server can start now, without %s. %s Keep a copy of its present secrets.key.",
			dir, words.Joined(lost, "and"), givingUpCosts)
	})
	c.Flags().StringVar(&data, "data", command.DataDefault, "data directory of the server (MUSTER_VENDOR_DATA)")
	c.Flags().Bool("json", false, "print the result as JSON")
	return cli.Asks(c, "first")
}
