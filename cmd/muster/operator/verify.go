package operator

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"muster/internal/cli"
	"muster/internal/terminal"
	"muster/internal/words"
	"muster/storage"
)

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
			found, err := verify(cmd, args[0], opt)
			if found != nil && cli.WantsJSON(cmd) {
				return errors.Join(err, cli.Print(cmd, found, ""))
			}
			return err
		},
	}
	o.flags(cmd)
	return cmd
}

// findings are what a check of a data directory prints with --json.
type findings struct {
	Intact     bool          `json:"intact"`
	Damage     string        `json:"damage,omitempty"`
	Checkpoint uint64        `json:"checkpoint"`
	FirstEntry uint64        `json:"firstEntry"`
	LastEntry  uint64        `json:"lastEntry"`
	Sealed     bool          `json:"sealed"`
	Items      []itemFinding `json:"items"`
}

type itemFinding struct {
	Item           string `json:"item"`
	Held           uint64 `json:"held"`
	Uses           uint64 `json:"uses"`
	Authorizations uint64 `json:"authorizations"`
	Reports        uint64 `json:"reports"`
}

// verify checks a data directory, and prints the findings unless --json was given. The error says what is damaged.
// There are no findings if the directory could not be checked.
func verify(cmd *cobra.Command, path string, opt storage.Options) (*findings, error) {
	progress := terminal.StartProgress(cmd.ErrOrStderr(), "checking")
	opt.Step = progress.Step
	found, err := storage.Verify(path, opt)
	progress.Stop()
	if errors.Is(err, storage.ErrLocked) {
		return nil, fmt.Errorf("%w; or take a backup, and restore it into a new directory: that checks it too", err)
	}
	if errors.Is(err, storage.ErrUnchecked) || errors.Is(err, fs.ErrNotExist) && found.Journal.Segments == 0 && found.Pages == 0 {
		return nil, err
	}
	result := findingsOf(&found)
	if err != nil {
		result.Intact, result.Damage, err = false, err.Error(), fmt.Errorf("damaged: %w", err)
	}
	if cli.WantsJSON(cmd) {
		return result, err
	}
	t := &table{terminal.NewTable(cmd.OutOrStdout())}
	showFindings(t, &found, result)
	return result, errors.Join(err, t.w.Flush())
}

func findingsOf(found *storage.Found) *findings {
	j := found.Journal
	result := &findings{
		Intact: true, Checkpoint: found.Checkpoint, FirstEntry: j.FirstIndex, LastEntry: j.LastIndex, Sealed: j.Sealed,
		Items: []itemFinding{},
	}
	if found.Core == nil {
		return result
	}
	for _, item := range found.Core.Catalog().Items {
		if item != nil {
			u := item.Usage
			result.Items = append(result.Items,
				itemFinding{item.Name(), u.Held.Load(), u.Uses.Load(), u.Authorizations.Load(), u.Reports.Load()})
		}
	}
	return result
}

func showFindings(t *table, found *storage.Found, result *findings) {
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
	case result.Intact:
		t.row("end", "not sealed: the server did not stop by itself")
	}
	if found.Core == nil {
		return
	}
	t.row("device streams", found.Core.Streams())
	t.line("")
	t.row("ITEM", "HELD", "USES", "AUTHORIZATIONS", "REPORTS")
	for _, i := range result.Items {
		t.row(i.Item, i.Held, i.Uses, i.Authorizations, i.Reports)
	}
	t.line("")
	if result.Intact {
		t.line("all of it is intact")
	}
	if result.Intact && found.Core.Catalog().Unverified() > 0 {
		t.line("its licenses are served only when their vendor's key is trusted: start the server with the same --vendor-key as before")
	}
}
