package operator

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"muster/internal/chain"
	"muster/internal/cli"
	"muster/internal/remote"
	"muster/internal/words"
)

// auditMax bounds an exported audit that is read for verification, bytes.
const auditMax = 1 << 30

func (a *connection) auditCommands() *cobra.Command {
	list := a.command("list", "Show who changed what, newest first", cobra.NoArgs, func(s *session, _ []string) error {
		query := remote.Query(s.cmd.Flags(), "who", "from", "to", "search", "before", "limit")
		return showAnswer(s, http.MethodGet, remote.Path("audit")+query, nil, func(t *table, page *chain.Page) {
			t.optional("CHANGE")
			t.row("NUMBER", "TIME", "WHO", "WHAT", "TARGET", "CHANGE")
			for _, e := range page.Entries {
				t.row(e.Number, e.Time, e.Who, e.What, e.Target, auditChange(&e))
			}
			if page.Next > 0 {
				t.line("older ones: --before %d", page.Next)
			}
		})
	})
	list.Flags().String("who", "", "only changes by this account or token")
	list.Flags().String("from", "", "first day, such as 2026-11-24 (UTC)")
	list.Flags().String("to", "", "last day (UTC)")
	list.Flags().String("search", "", "only entries with these words, such as a project's name")
	list.Flags().Uint64("before", 0, "only entries below this number")
	list.Flags().Uint64("limit", 100, "maximum number of entries")
	export := a.command("export", "Print the whole audit log, oldest first, one entry a line", cobra.NoArgs, func(s *session, _ []string) error {
		return s.printed(remote.Path("audit", "export"))
	})
	undo := a.command("undo NUMBER", "Undo a change, by the number of its entry", cobra.ExactArgs(1), func(s *session, args []string) error {
		return showAnswer(s, http.MethodPost, remote.Path("audit", args[0], "undo"), nil, func(t *table, undone *chain.Entry) {
			t.line("undone: %s of %s by %s", undone.What, undone.Target, undone.Who)
		})
	})
	return cli.Parent("audit", "Show, export and verify the audit log, and undo changes in it", list, export, undo, auditVerifyCommand())
}

func auditChange(e *chain.Entry) string {
	return fmt.Sprintf("%s -> %s", orNothing(e.Before), orNothing(e.After))
}

func orNothing(data []byte) string {
	if len(data) == 0 {
		return "nothing"
	}
	var out bytes.Buffer
	if json.Compact(&out, data) != nil {
		return string(data)
	}
	return out.String()
}

// auditVerifyCommand checks an export; it needs no server.
func auditVerifyCommand() *cobra.Command {
	var head string
	cmd := &cobra.Command{
		Use: "verify FILE|-", Short: "Check that an exported audit log is complete and unaltered", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			s := &session{in: cmd.InOrStdin()}
			text, err := s.readText(args[0], auditMax)
			if err != nil {
				return err
			}
			v, err := chain.Verify([]byte(text))
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			if head != "" && head != v.Head {
				return fmt.Errorf("%s: its last entry has the hash %s, not %s: entries are missing at its end, or the last one was altered", args[0], v.Head, head)
			}
			return cli.Print(cmd, v, "%s", verdictOf(&v))
		},
	}
	cmd.Flags().StringVar(&head, "head", "", "expected hash of the last entry, as you wrote it down elsewhere")
	return cmd
}

func verdictOf(v *chain.Verified) string {
	entries := fmt.Sprintf("%d entries, %d to %d, are", v.Entries, v.First, v.Last)
	if v.Entries == 1 {
		entries = fmt.Sprintf("1 entry, number %d, is", v.First)
	}
	text := fmt.Sprintf("%s whole and in order; %s; the last one has the hash %s", entries, beginning(v), v.Head)
	if v.Redacted > 0 {
		text += fmt.Sprintf("\nrecorded erasures have changed %d of them", v.Redacted)
	}
	return text
}

// beginning says where an export begins. A full audit drops its oldest entries, and so could a forger.
func beginning(v *chain.Verified) string {
	text := "the log begins on " + words.Minute(v.Began) + " UTC"
	if v.First == 1 {
		return text + " with the server's first entry"
	}
	return text + " and lacks " + words.Plural(v.First-1, "earlier entry", "earlier entries")
}
