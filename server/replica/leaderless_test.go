package replica_test

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/internal/testing/proof"
	"muster/internal/web"
	"muster/server/replica"
	"muster/storage"
)

// ask sends a request to a node's admin API, as the command line of its machine does.
func (m *member) ask(path string) (answer *http.Response, body []byte) {
	m.t.Helper()
	token, err := os.ReadFile(filepath.Join(m.config.Data, admin.TokenFile))
	if err != nil {
		m.t.Fatal(err)
	}
	r, err := http.NewRequestWithContext(m.t.Context(), http.MethodGet, m.node().Plane.URL+path, nil)
	if err != nil {
		m.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	answer, err = http.DefaultClient.Do(r)
	if err != nil {
		m.t.Fatal(err)
	}
	defer answer.Body.Close()
	if body, err = io.ReadAll(answer.Body); err != nil {
		m.t.Fatal(err)
	}
	return answer, body
}

// lastOfThree starts the last node of a cluster whose others are off, with its admin API.
func lastOfThree(t *testing.T) *member {
	t.Helper()
	all := startThree(t)
	tell(t, all, "kept")
	last := all[2]
	proof.Until(t, "it has everything", func() bool { return noted1(last) == "kept" })
	for _, m := range all {
		m.end()
	}
	last.config.Admin = "127.0.0.1:0"
	last.start()
	return last
}

// The last node of a cluster is backed up, though no leader can write that into the audit. [OPS-5]
func TestBackupOfTheLastNode(t *testing.T) {
	t.Parallel()
	last := lastOfThree(t)
	var backup []byte
	proof.Until(t, "it sends a backup", func() bool {
		answer, body := last.ask("/api/v1/backup")
		backup = body
		return answer.StatusCode == http.StatusOK
	})
	restored := filepath.Join(t.TempDir(), "restored")
	whole := func(string) error { return nil }
	if _, err := storage.Restore(bytes.NewReader(backup), restored, false, storage.Options{Log: last.config.Log}, whole); err != nil {
		t.Error(err)
	}
}

// A node that sees no leader answers what it knows, and says until when it knew everything. [HA-7]
func TestAnswersWithoutLeader(t *testing.T) {
	t.Parallel()
	began := time.Now().Add(-time.Minute)
	last := lastOfThree(t)
	items := func() string {
		answer, _ := last.ask("/api/v1/items")
		return answer.Header.Get(web.AsOfHeader)
	}
	at, err := time.Parse(time.RFC3339, items())
	if err != nil || at.Before(began) || at.After(time.Now()) {
		t.Errorf("after a start without a leader: %v, %v", at, err)
	}
	last.stopped()
	if err := replica.Recover(t.Context(), last.config.Data, last.cluster, false); err != nil {
		t.Fatal(err)
	}
	last.start()
	proof.Until(t, "it serves alone", serves(last))
	if as := items(); as != "" {
		t.Errorf("the node that leads says that it has all changes until %s only", as)
	}
}

// A node that is cut off knows since when. [HA-7]
func TestNodeLosesItsLeader(t *testing.T) {
	t.Parallel()
	all := startThree(t)
	leader := leaderOf(t, all)
	rest := without(all, leader)
	proof.Until(t, "another node follows", func() bool { return plane(rest[0]).AsOf().IsZero() })
	followed := time.Now()
	leader.end()
	rest[1].end()
	proof.Until(t, "it sees no leader", func() bool { return !plane(rest[0]).AsOf().IsZero() })
	if at := plane(rest[0]).AsOf(); at.Before(followed.Add(-2 * time.Second)) {
		t.Errorf("it knows everything until %v only, and followed at %v", at, followed)
	}
}
