package e2e

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/admin"
	"muster/client"
	"muster/internal/freeport"
	"muster/internal/machine"
	"muster/license"
	"muster/server"
)

// [LEDG-3] Two servers run on copies of one data directory, bound by nothing but their key. The first
// device that meets both reveals it: to the log, the portal and the alerts.
func TestCopiedServer(t *testing.T) {
	w := newWorld(t)
	key := w.importItems(item("scans", "scan", "1000"))
	w.stop()
	ahead := atomic.Int64{}
	w.config.Now = func() int64 { return time.Now().UnixNano() + ahead.Load() }
	w.config.Boot = func() time.Duration { return machine.BootClock() + time.Duration(ahead.Load()) }
	other := w.config
	other.Data, other.Listen = filepath.Join(t.TempDir(), "copy"), freeport.Must(t)
	if err := os.CopyFS(other.Data, os.DirFS(w.config.Data)); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(other.Data, 0o700); err != nil {
		t.Fatal(err)
	}
	w.start()
	copied, err := freeport.Retry(server.Open, other)
	if err != nil {
		t.Fatal(err)
	}
	defer copied.Close()

	ahead.Store(int64(20 * time.Minute))
	use := client.Use{Product: "DBR", Version: 11}
	device := w.client(key, client.State{})
	if _, err := device.CheckIn(context.Background(), use); err != nil {
		t.Fatal(err)
	}
	there, err := license.ParseLicenseKey(key)
	if err != nil {
		t.Fatal(err)
	}
	there.Addresses[0].HostPort = copied.Port.Addr().String()
	moved := w.client(there.String(), device.State())
	if _, err := moved.CheckIn(context.Background(), use); err != nil {
		t.Fatal(err)
	}
	token, err := os.ReadFile(copied.Path(admin.TokenFile))
	if err != nil {
		t.Fatal(err)
	}
	a := api{url: copied.Plane.URL, token: strings.TrimSpace(string(token))}
	var check admin.AlertCheck
	if err := a.call(t.Context(), "POST", "alerts/check", nil, &check); err != nil || len(check.Alerts) != 1 || check.Alerts[0].Rule != "copied" {
		t.Errorf("the alerts are %+v, %v", check.Alerts, err)
	}
	var status admin.Server
	if err := a.call(t.Context(), "GET", "server", nil, &status); err != nil || len(status.Problems) != 1 || status.Problems[0].Kind != "copy" {
		t.Errorf("the status has the problems %+v, %v", status.Problems, err)
	}
	var statements admin.StatementList
	if err := a.call(t.Context(), "GET", "statements", nil, &statements); err != nil || len(statements.Rewinds) == 0 || !strings.Contains(statements.Rewinds[len(statements.Rewinds)-1].Text, "Another copy") {
		t.Errorf("the portal gets %+v, %v", statements.Rewinds, err)
	}
	if !strings.Contains(w.log.String(), "rule=copied") {
		t.Errorf("the log says nothing of it:\n%s", w.log.String())
	}
}
