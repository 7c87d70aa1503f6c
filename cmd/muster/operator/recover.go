package operator

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"muster/internal/remote"
	"muster/server"
	"muster/storage"
)

// recoverCommand lets a server begin again whose journal is lost. It needs no server.
func recoverCommand() *cobra.Command {
	var data string
	var accept bool
	cmd := &cobra.Command{
		Use: "recover", Short: "Let a server begin again at zero that has lost its journal, when there is no backup",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !accept {
				return remote.Usage("all counts, projects and devices of this server are gone after this: restore a backup if there is one, else give --accept-loss")
			}
			path := dataDir(cmd, data)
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
	cmd.Flags().StringVar(&data, "data", server.DataDefault, "data directory (MUSTER_DATA)")
	cmd.Flags().BoolVar(&accept, "accept-loss", false, "accept that all that was counted is lost")
	return cmd
}
