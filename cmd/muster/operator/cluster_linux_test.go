package operator

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"muster/internal/cli"
	"muster/internal/testing/proof"
	"muster/server/replica"
	"muster/storage"
)

// Going on without the other nodes needs consent. It names the cost: a node's recovery stops the
// others, and that of a restored backup does not, also when it is repeated.
func TestRecoverAsks(t *testing.T) {
	for _, x := range []struct{ nodeFile, cost, last string }{
		{`{"id": 1, "seed": "` + strings.Repeat("A", 43) + `="}`, "they stop serving devices", "cluster export"},
		{"", "won't give way", "Stop them and empty their data directories"},
	} {
		data := filepath.Join(t.TempDir(), "data")
		dir, err := storage.OpenDir(data)
		if err == nil {
			err = errors.Join(dir.Replicate(), dir.Close())
		}
		if err == nil && x.nodeFile != "" {
			err = os.WriteFile(filepath.Join(data, replica.File), []byte(x.nodeFile), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		mustAskToRecover(t, data, x.cost, x.last)
	}
}

func mustAskToRecover(t *testing.T, data, cost, last string) {
	t.Helper()
	keyboard, terminal := proof.Terminal(t)
	_, _ = keyboard.WriteString("n\n")
	for _, x := range []struct {
		in   io.Reader
		yes  bool
		want string // of the output; "": it asks
	}{{terminal, false, ""}, {terminal, true, last}, {strings.NewReader(""), true, last}} {
		root := &cobra.Command{Use: "muster", SilenceUsage: true, SilenceErrors: true}
		var out, asked strings.Builder
		AddCommands(root)
		cli.Finish(root, nil)
		root.SetIn(x.in)
		root.SetOut(&out)
		root.SetErr(&asked)
		_, err := cli.Execute(t.Context(), root, []string{"cluster", "recover", "--data", data, "--name", "a", "--address", "a:4809", fmt.Sprintf("--yes=%v", x.yes)})
		if (err != nil) != (x.want == "") || !strings.Contains(out.String(), x.want) {
			t.Errorf("%+v: %q, %v", x, out.String(), err)
		}
		if err != nil && !strings.Contains(asked.String(), cost) {
			t.Errorf("the question names no cost: %s", &asked)
		}
	}
}
