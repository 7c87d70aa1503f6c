package operator

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"muster/engine"
	"muster/internal/backups"
	"muster/internal/inplace"
	"muster/internal/input"
	"muster/internal/owner"
	"muster/internal/remote"
	"muster/internal/words"
	"muster/server"
	"muster/storage"
)

func restoreCommand() *cobra.Command {
	var o offline
	var data, identity, reason string
	var replace bool
	cmd := &cobra.Command{
		Use: "restore FILE", Short: "Verify a backup and restore it into a data directory; \"-\" is the standard input",
		Args: cobra.ExactArgs(1),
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
	o.flags(cmd)
	cmd.Flags().StringVar(&data, "data", server.DataDefault, "data directory to create (MUSTER_DATA)")
	cmd.Flags().StringVar(&identity, "identity", "", "file with the age identity that opens the backup (default: the command asks for a passphrase)")
	cmd.Flags().StringVar(&reason, "reason", "", "why you restore it; the audit and the usage statements for the vendor show this")
	cmd.Flags().BoolVar(&replace, "replace", false, "replace an existing data directory; the old one is kept as DIR.before-restore, "+
		"or on a mount point in DIR/before-restore")
	return cmd
}

func restore(cmd *cobra.Command, file, identity, data string, replace bool, opt storage.Options) error {
	in, out := cmd.InOrStdin(), cmd.OutOrStdout()
	if file == "-" {
		file = "the backup"
	} else {
		f, err := os.Open(file)
		if err != nil {
			return err
		}
		defer f.Close()
		in = f
	}
	plain, err := decrypted(cmd, in, identity)
	if err != nil {
		return fmt.Errorf("nothing was restored: %s: %w", file, err)
	}
	before, err := storage.Restore(plain, data, replace, opt, func(unpacked string) error { return verify(out, unpacked, opt) })
	if errors.Is(err, storage.ErrLocked) || errors.Is(err, inplace.ErrUnfinished) {
		return err
	}
	if err != nil {
		return fmt.Errorf("nothing was restored: %s: %w", file, owner.Explain(data, err))
	}
	if before != "" {
		showReplaced(out, data, before)
	}
	start, err := program.Service().Adopt(data)
	if err != nil {
		return err
	}
	if storage.IsReplicated(data) {
		fmt.Fprintf(out, "%s is restored in %s. It is a cluster's backup: if that cluster is gone, "+
			"run \"muster cluster recover --data %[2]s\". Then %s\n", file, data, start)
		return nil
	}
	fmt.Fprintf(out, "%s is restored in %s; %s\n", file, data, start)
	return nil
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

// recoverCommand lets a server begin again whose journal is lost. It needs no server.
func recoverCommand() *cobra.Command {
	var data string
	var accept bool
	cmd := &cobra.Command{
		Use: "recover", Short: "Start again with empty counts after the journal was lost, if there is no backup",
		Args: cobra.NoArgs,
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
			fmt.Fprintf(cmd.OutOrStdout(), "the next start of %s begins at zero, under the same UUID; its identity and its audit keep that\n", path)
			return nil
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

func verifyCommand() *cobra.Command {
	var o offline
	cmd := &cobra.Command{
		Use: "verify DIR", Short: "Check a data directory without changing it",
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			opt, err := o.options()
			if err != nil {
				return err
			}
			if info, err := os.Stat(args[0]); err == nil && !info.IsDir() {
				return fmt.Errorf(`%s is a file, not a data directory; to check a backup, run "muster restore FILE --data NEW-DIRECTORY"`, args[0])
			}
			return verify(cmd.OutOrStdout(), args[0], opt)
		},
	}
	o.flags(cmd)
	return cmd
}

// verify prints what is found in a data directory; the error says what is damaged.
func verify(w io.Writer, path string, opt storage.Options) error {
	found, err := storage.Verify(path, opt)
	if errors.Is(err, storage.ErrLocked) {
		return fmt.Errorf("%w; or take a backup, and restore it into a new directory: that checks it too", err)
	}
	if errors.Is(err, storage.ErrUnchecked) || errors.Is(err, fs.ErrNotExist) && found.Journal.Segments == 0 && found.Pages == 0 {
		return err
	}
	t := &table{tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)}
	if found.Checkpoint > 0 {
		t.row("checkpoint", fmt.Sprintf("at entry %d: %d pages, %d catalog objects", found.Checkpoint, found.Pages, found.Objects))
	}
	j := found.Journal
	t.row("journal", fmt.Sprintf("%s, entries %d to %d", words.Plural(j.Segments, "segment", "segments"), j.FirstIndex, j.LastIndex))
	switch {
	case j.Torn.Bytes > 0:
		t.row("end", fmt.Sprintf("an entry that was never acknowledged, %s at %d, as after a kill: a start drops it", j.Torn.File, j.Torn.Offset))
	case j.Sealed:
		t.row("end", "sealed by a clean stop")
	case err == nil:
		t.row("end", "not sealed: the server did not stop by itself")
	}
	if found.Core != nil {
		addsUp(t, found.Core)
	}
	if flushed := t.w.Flush(); flushed != nil {
		return flushed
	}
	if err != nil {
		return fmt.Errorf("damaged: %w", err)
	}
	fmt.Fprintln(w, "all of it is intact")
	if found.Core != nil && found.Core.Catalog().Unverified() > 0 {
		fmt.Fprintln(w, "its licenses are served only when their vendor's key is trusted: start the server with the same --vendor-key as before")
	}
	return nil
}

func addsUp(t *table, core *engine.Core) {
	t.row("device streams", core.Streams())
	t.line("")
	t.row("ITEM", "HELD", "USES", "AUTHORIZATIONS", "REPORTS")
	for _, item := range core.Catalog().Items {
		if item != nil {
			u := item.Usage
			t.row(item.Name(), u.Held.Load(), u.Uses.Load(), u.Authorizations.Load(), u.Reports.Load())
		}
	}
	t.line("")
}
