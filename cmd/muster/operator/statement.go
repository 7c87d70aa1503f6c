package operator

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/remote"
)

// statementCommands make usage statements for the vendor [LEDG-2].
func (a *connection) statementCommands() *cobra.Command {
	export := a.command("export FILE", "Write a usage statement for the vendor, signed by the server", cobra.ExactArgs(1), func(s *session, args []string) error {
		return s.exportStatement(args[0])
	})
	export.Flags().String("vendor", "", "whom it is for, if the server has licenses of several vendors")
	list := a.command("list", "List the usage statements that were made", cobra.NoArgs, func(s *session, _ []string) error {
		var list admin.StatementList
		if err := s.call(http.MethodGet, remote.Path("statements"), nil, &list); err != nil {
			return err
		}
		for _, r := range list.Rewinds {
			s.notices([]string{r.Text})
		}
		return s.show(func(t *table) {
			t.row("MADE", "MINUTES")
			for _, made := range list.Statements {
				t.row(made.Made, made.Minutes)
			}
		})
	})
	return group("statement", "Make usage statements for the vendor", export, list)
}

// exportStatement writes a statement to a new file. The file is opened first: each statement
// that is made stands in the ledger.
func (s *session) exportStatement(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return remote.Usage("%s is there already: name a new file", path)
	}
	if err != nil {
		return err
	}
	if err = s.call(http.MethodPost, remote.Path("statements")+remote.Query(s.cmd.Flags(), "vendor"), nil, nil); err == nil {
		_, err = f.Write(s.Raw)
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	fmt.Fprintf(s.out, "%s: send it to the vendor. It names no device and no person.\n", path)
	return nil
}
