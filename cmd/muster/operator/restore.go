package operator

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/engine"
	"muster/internal/backups"
	"muster/internal/cli"
	"muster/internal/inplace"
	"muster/internal/input"
	"muster/internal/owner"
	"muster/internal/remote"
	"muster/internal/terminal"
	"muster/server"
	"muster/storage"
)

func restoreCommand() *cobra.Command {
	var o offline
	var data, identity, reason string
	var replace bool
	cmd := &cobra.Command{
		Use: "restore FILE", Short: "Verify a backup and restore it into a data directory; \"-\" is the standard input",
		Args: cobra.ExactArgs(1), PreRunE: onFiles,
		RunE: func(cmd *cobra.Command, args []string) error {
			opt, err := o.options()
			if err != nil {
				return err
			}
			path := dataDir(cmd, data)
			opt.Now, opt.Reason = time.Now(), strings.Join(strings.Fields(reason), " ")
			return restore(cmd, args[0], identity, path, replace, opt)
		},
	}
	cmd.Long = cmd.Short + ".\n\n" + cli.RestoreHelp("muster")
	o.flags(cmd)
	cmd.Flags().StringVar(&data, "data", server.DataDefault, "data directory to create (MUSTER_DATA)")
	cmd.Flags().StringVar(&identity, "identity", "", "file with the age identity that opens the backup (default: the command asks for a passphrase)")
	cmd.Flags().StringVar(&reason, "reason", "", "why you restore it; the audit log and the usage statements for the vendor show this")
	cmd.Flags().BoolVar(&replace, "replace", false, "replace an existing data directory; the old one is kept as DIR.before-restore, "+
		"or on a mount point in DIR/before-restore")
	return cmd
}

func restore(cmd *cobra.Command, file, identity, data string, replace bool, opt storage.Options) error {
	in, size := cmd.InOrStdin(), int64(0)
	if file == "-" {
		file = "the backup"
	} else {
		f, err := os.Open(file)
		if err != nil {
			return err
		}
		defer f.Close()
		if info, err := f.Stat(); err == nil {
			size = info.Size()
		}
		in = f
	}
	plain, err := decrypted(cmd, in, identity)
	if err != nil {
		return fmt.Errorf("nothing was restored: %s: %w", file, err)
	}
	isReal, err := cli.IsRealServer(cmd)
	if err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	backup := &unpacking{from: plain, size: size, progress: terminal.StartProgress(cmd.ErrOrStderr(), "unpacking")}
	defer backup.progress.Stop()
	result := restored{Data: data, Copy: !isReal}
	result.Replaced, err = storage.Restore(backup, data, replace, opt, func(unpacked string) (err error) {
		backup.progress.Stop()
		if result.Check, err = verify(cmd, unpacked, opt); err != nil || !isReal {
			return err
		}
		return storage.MarkReal(unpacked)
	})
	if errors.Is(err, storage.ErrLocked) || errors.Is(err, inplace.ErrUnfinished) {
		return err
	}
	if err != nil {
		return fmt.Errorf("nothing was restored: %s: %w", file, owner.Explain(data, err))
	}
	return result.finish(cmd, file)
}

// unpacking shows how much of a backup has been read.
type unpacking struct {
	from       io.Reader
	progress   *terminal.Progress
	read, size int64 // size is 0 for a pipe
}

func (u *unpacking) Read(b []byte) (int, error) {
	n, err := u.from.Read(b)
	u.read += int64(n)
	step := "unpacked " + sizeOf(u.read)
	if u.size > 0 {
		step += " of " + sizeOf(u.size)
	}
	u.progress.Step(step)
	return n, err
}

// restored is what a restore prints with --json.
type restored struct {
	Data     string    `json:"data"`
	Replaced string    `json:"replaced,omitempty"` // where the former content is
	Cluster  bool      `json:"cluster"`
	Copy     bool      `json:"copy"` // it contacts nobody until "muster go-live"
	Check    *findings `json:"check"`
}

// finish hands the directory to the service, and says how to go on.
func (r restored) finish(cmd *cobra.Command, file string) error {
	if r.Replaced != "" && !cli.WantsJSON(cmd) {
		showReplaced(terminal.Wrapping(cmd.OutOrStdout()), r.Data, r.Replaced)
	}
	start, err := program.Service().Adopt(r.Data)
	if err != nil {
		return err
	}
	if r.Copy {
		cli.NoteCopy(cmd)
	}
	r.Cluster = storage.IsReplicated(r.Data)
	if r.Cluster {
		return cli.Print(cmd, r, "%s is restored in %s. It is a cluster's backup: if that cluster is gone, "+
			"run \"muster cluster recover --data %[2]s\". Then %s", file, r.Data, start)
	}
	return cli.Print(cmd, r, "%s is restored in %s; %s", file, r.Data, start)
}

// showReplaced says what the former data directory still holds.
func showReplaced(out io.Writer, data, before string) {
	fmt.Fprintf(out, "the old content of %s is in %s now\n", data, before)
	for _, folder := range backupFolders(before) {
		fmt.Fprintf(out, "the server's backups are in %s; move them before you remove that directory\n", folder)
	}
	if inner := storage.RestoredInside(before); inner != "" {
		fmt.Fprintf(out, "that includes %s: if the server's settings name it, as MUSTER_DATA may, remove that setting\n",
			filepath.Join(data, filepath.Base(inner)))
	}
	entries, _ := os.ReadDir(before) // it was read a moment ago
	for _, e := range entries {
		if target, err := os.Readlink(filepath.Join(before, e.Name())); err == nil {
			fmt.Fprintf(out, "%s was a link to %s; the restored server does not use that place\n", e.Name(), target)
		}
	}
}

// backupFolders lists the folders with backups in a former data directory.
func backupFolders(before string) (folders []string) {
	for _, pattern := range []string{"*/*.tar.zst", "*/" + backups.DefaultFolder + "/*.tar.zst"} {
		found, _ := fs.Glob(os.DirFS(before), pattern) // the patterns are valid
		for _, file := range found {
			folders = append(folders, filepath.Join(before, filepath.Dir(file)))
		}
	}
	return slices.Compact(folders)
}

func (a *connection) goLiveCommand() *cobra.Command {
	cmd := a.command("go-live", "Make a restored copy the real server, which contacts vendors and sends alerts",
		cobra.NoArgs, func(s *session, _ []string) error {
			if err := cli.Confirm(s.cmd, backups.GoLiveQuestion); err != nil {
				return err
			}
			if err := s.call(http.MethodPost, remote.Path("go-live"), nil, nil); err != nil {
				return err
			}
			return s.done("this is the real server: it contacts vendors, and sends alerts")
		})
	return cli.Asks(cmd, "first")
}

// recoverCommand lets a server begin again whose journal is lost. It needs no server.
func recoverCommand() *cobra.Command {
	var data string
	var accept bool
	cmd := &cobra.Command{
		Use: "recover", Short: "Start again with empty counts after the journal was lost, if there is no backup",
		Args: cobra.NoArgs, PreRunE: onFiles,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !accept {
				return remote.Usage("all counts, projects and devices of this server are gone after this: restore a backup if there is one, else give --accept-loss")
			}
			path := existingDataDir(cmd, data)
			if _, err := os.Stat(path); err != nil {
				return err
			}
			dir, err := storage.OpenDir(path)
			if err != nil {
				return err
			}
			if err := errors.Join(dir.AcceptLoss(time.Now()), dir.Close()); err != nil {
				return err
			}
			return cli.Print(cmd, cli.Fields{"data": path},
				"the next start of %s begins at zero, under the same UUID; its identity and its audit log keep that", path)
		},
	}
	cmd.Flags().StringVar(&data, "data", server.DataDefault, existingDataUsage)
	cmd.Flags().BoolVar(&accept, "accept-loss", false, "accept the loss of all counts")
	return cmd
}

// offline are the flags of commands that work on a data directory without a server.
type offline struct{ vendorKeys []string }

func (o *offline) flags(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&o.vendorKeys, "vendor-key", nil, "file with a vendor's public key to trust, as for serve; can be given several times")
	input.Names(cmd.Flags(), "vendor-key")
}

func (o *offline) options() (storage.Options, error) {
	ring, err := VendorKeys(o.vendorKeys)
	if err != nil {
		return storage.Options{}, remote.UsageError{Err: err}
	}
	return storage.Options{Core: engine.Config{Trusted: ring}, Log: slog.New(slog.DiscardHandler)}, nil
}
