package operator

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/remote"
	"muster/internal/web"
)

// What an old main has counted, and the node that was promoted has not, is carried over in a file. [HA-10]

func (a *connection) clusterExportCommand() *cobra.Command {
	return a.command("export FILE", "Write what a node has counted that the others went on without", cobra.ExactArgs(1), func(s *session, args []string) error {
		f, err := os.OpenFile(args[0], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if errors.Is(err, fs.ErrExist) {
			return remote.Usage("%s is there already: name a new file", args[0])
		}
		if err != nil {
			return err
		}
		_, err = s.download(remote.Path("cluster", "uncounted"), f)
		if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
			return errors.Join(err, os.Remove(args[0]))
		}
		fmt.Fprintf(s.out, "%s: on a node that serves devices, \"muster cluster import\" counts what is missing there\n", args[0])
		return nil
	})
}

func (a *connection) clusterImportCommand() *cobra.Command {
	return a.command("import FILE", "Count what \"muster cluster export\" has written. Each report counts once, however often you do it", cobra.ExactArgs(1), func(s *session, args []string) error {
		text, err := s.readInput(args[0], admin.UncountedMax)
		if err != nil {
			return err
		}
		var in admin.Uncounted
		if err := json.Unmarshal(text, &in); err != nil || in.Cluster == "" {
			return fmt.Errorf("%s was not written by \"muster cluster export\", or is damaged", args[0])
		}
		var out admin.Brought
		if err := s.call(http.MethodPost, remote.Path("cluster", "uncounted"), &in, &out); err != nil {
			return err
		}
		if out.Uses == 0 {
			fmt.Fprintf(s.out, "no use of node %s was missing\n", in.Node)
			return nil
		}
		if out.Uses == 1 {
			fmt.Fprintf(s.out, "1 use of node %s was missing, and counts now\n", in.Node)
			return nil
		}
		fmt.Fprintf(s.out, "%s uses of node %s were missing, and count now\n", web.Number(out.Uses), in.Node)
		return nil
	})
}
