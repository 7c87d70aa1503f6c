package activation

import (
	"encoding/json"
	"strings"
	"testing"

	"muster/activation/api"
	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/testing/proof"
)

func TestLastingProblem(t *testing.T) { // [ACT-3]
	b := newBed(t)
	b.call("PUT", "webhooks/ops", `{"url": "https://127.0.0.1:9/", "secret": "a secret of sixteen", "events": ["server.warning"]}`, nil)
	c := b.config
	for url, want := range map[string]int{"https://activate.example.com/?a=b": 1, "https://activate.example.com": 0} {
		c.URL = url
		err := b.Close()
		if err != nil {
			t.Fatal(err)
		}
		if b.Server, err = Start(c); err != nil {
			t.Fatal(err)
		}
		var summary api.Summary
		b.call("GET", "summary", "", &summary)
		if len(summary.Problems) != want {
			t.Errorf("%s: got the problems %q, want %d", url, summary.Problems, want)
		}
		proof.Until(t, "the staff is told", func() bool {
			var messages json.RawMessage
			b.call("GET", "messages", "", &messages)
			return want == 0 || strings.Contains(string(messages), "links in emails will not work")
		})
		for _, text := range summary.Problems { // so the next start sends nothing
			err = b.store.Read(t.Context(), func(tx *store.Tx) error {
				sent, err := outbox.SentSince(tx, text, 1)
				if !sent {
					t.Errorf("%q does not count as sent", text)
				}
				return err
			})
		}
		if err != nil {
			t.Error(err)
		}
	}
}
