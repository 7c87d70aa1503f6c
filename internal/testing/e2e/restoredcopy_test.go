package e2e

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/bench"
	"muster/cmd/muster/program"
	"muster/internal/backups"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
)

const restoredCopy = `a restored copy, and contacts nobody: if it is the real server now, run "muster go-live"`

// outsider is a webhook, or any other party that a copy must not contact.
type outsider struct {
	*httptest.Server
	connections atomic.Int32
	bodies      logBuffer
}

func newOutsider(t *testing.T) *outsider {
	o := &outsider{}
	o.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(&o.bodies, r.Body)
	}))
	o.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			o.connections.Add(1)
		}
	}
	o.Start()
	t.Cleanup(o.Close)
	return o
}

func (o *outsider) await(t *testing.T, words string) {
	t.Helper()
	proof.Until(t, "the webhook gets "+words, func() bool { return strings.Contains(o.bodies.String(), words) })
}

// restoreAs restores a backup of the running server into a new directory, and starts the server there.
func (c *cli) restoreAs(flags ...string) (said string) {
	backup := filepath.Join(c.t.TempDir(), "backup")
	c.ok([]string{"backup", backup})
	c.stop()
	c.config.Data = filepath.Join(c.t.TempDir(), "data")
	c.t.Setenv("MUSTER_DATA", c.config.Data)
	r := c.ok(append([]string{"restore", backup}, flags...))
	c.start()
	return r.stderr
}

func TestRestoredCopyContactsNobody(t *testing.T) { // [OPS-8]
	proof.Slow(t)
	c, vendor, hook := newCLI(t), newVendorSite(t), newOutsider(t)
	var ahead atomic.Int64
	c.ok(words("activate --updates extensions " + vendor.sell().KeyLink))
	c.okWith("a secret of 16 letters\n", words("alerts webhook set --audit --secret-file - "+hook.URL))
	c.config.AlertInterval, c.config.BackupDir = time.Second, t.TempDir()
	c.config.Now = func() int64 { return time.Now().UnixNano() + ahead.Load() }
	wantAll(t, "the restore", c.restoreAs(), "this is a copy", "muster go-live")
	contacts := func() int { return int(hook.connections.Load()) + vendor.count("") }
	before := contacts()

	vendor.setQuota("7001", 2000)
	c.ok(words("token create --name drill --scope read"))
	c.okWith("a secret\n", words("sign-on set --client-id muster --admins staff --secret-file - "+hook.URL), restoredCopy)
	refused := []string{"alerts test", "activation check 7001", "activate " + vendor.sell().KeyLink, "backups now"}
	for range 2 {
		for _, line := range refused {
			c.fails(program.ExitFailed, restoredCopy, words(line)...)
		}
		ahead.Add(int64(30 * 24 * time.Hour))
		c.ok(words("clock accept"))
		proof.Stays(t, "nobody is contacted", 2*time.Second, func() bool { return contacts() == before })
		c.stop()
		c.start()
		c.ok(words("status"), restoredCopy)
	}
	if list := answer[backups.List](c, "backups list"); len(list.Files) > 0 || !list.Next.IsZero() {
		t.Errorf("the copy uses the real server's folder: %+v", list)
	}

	c.ok(words("go-live --yes"))
	hook.await(t, "drill")
	proof.Until(t, "the vendor's revision arrives", func() bool { return activationOf(t, "7001").Revision == 2 })
	c.stop()
	c.start()
	c.ok(words("go-live --yes"))
	c.ok(words("alerts test"))
}

// Each restore decides again, whatever the backup was taken from.
func TestRestoreOfTheRealServer(t *testing.T) { // [OPS-8]
	proof.Slow(t)
	c := newCLI(t)
	for _, flags := range []string{"--yes", "", "--yes", ""} {
		said := c.restoreAs(words(flags)...) + c.ok(words("status")).stderr
		if got := strings.Count(said, "go-live"); got != 2-2*len(words(flags)) {
			t.Errorf("restored with %q, the restore and the status say: %s", flags, said)
		}
	}
}

// A cluster that is recovered from a copy leaves the former nodes alone. Nodes that join it are copies too.
func TestRestoredCopyOfACluster(t *testing.T) { // [OPS-8]
	proof.Long(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	c, _ := startCrashCluster(ctx, t, crashServer(t, t.TempDir()), make([]bench.Place, 1))
	first, backup := c.Servers[0], filepath.Join(t.TempDir(), "backup")
	data, former, address := first.DataDir(), linesOf(t, first), freeport.Must(t)
	mustMuster(t, "backup", backup, "--data", data)
	if err := first.Stop(30 * time.Second); err != nil {
		t.Fatal(err)
	}
	asked := listenAs(t, former)
	mustMuster(t, "restore", backup, "--data", data, "--replace", "--vendor-key", first.VendorKey())
	mustMuster(t, "cluster", "recover", "--yes", "--data", data, "--name", "a", "--address", address, "--listen", address)
	if err := c.Restart(0); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := c.Join(ctx); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(data, "restored-as")); err == nil {
			t.Fatal("a node has joined, and only the first one knows of the restore")
		}
	}
	isCopy := func(node int) bool {
		return strings.Contains(runMuster(t, "status", "--data", c.Servers[node].DataDir()).stderr, restoredCopy)
	}
	proof.Until(t, "another node leads", func() bool {
		return runMuster(t, "cluster", "transfer", bench.NodeName(1), "--data", data).code == 0
	})
	proof.Until(t, "all nodes are copies", func() bool { return isCopy(0) && isCopy(1) && isCopy(2) })
	if asked.Load() {
		t.Error("the copy has contacted the former node")
	}
	wantAll(t, "the audit log", mustMuster(t, "audit", "list", "--data", data), "server.restore")
	mustMuster(t, "go-live", "--yes", "--data", c.Servers[2].DataDir())
	proof.Until(t, "no node is a copy", func() bool { return !isCopy(0) && !isCopy(1) && !isCopy(2) })
	proof.Until(t, "the real cluster looks for the former node", asked.Load)
}

// listenAs takes an address, and notes whether somebody connects.
func listenAs(t *testing.T, address string) (asked *atomic.Bool) {
	l, err := freeport.Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	asked = new(atomic.Bool)
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			asked.Store(true)
			c.Close()
		}
	}()
	return asked
}
