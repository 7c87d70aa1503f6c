package api

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/backups"
	"muster/internal/diskspace"
)

func (b *bed) wantMetrics(lines ...string) {
	b.t.Helper()
	r := request("GET", "/metrics", nil)
	r.Header.Set("Authorization", "Bearer "+localToken)
	got := b.send(b.staff, r).Body.String()
	for _, line := range lines {
		if !strings.Contains(got, "\n"+line+"\n") {
			b.t.Errorf("the metrics lack %s:\n%s", line, got)
		}
	}
}

func TestHealthAndMetrics(t *testing.T) {
	b := newBed(t)
	b.sold("200001", "")
	b.call("GET", "/readyz", nil, 200, nil)
	b.wantMetrics("muster_vendor_signer_ready 1", `muster_vendor_entitlements{state="active"} 1`)

	b.Signer = &signer.Signer{}
	b.call("GET", "/readyz", nil, 503, nil)
	b.call("GET", "/healthz", nil, 200, nil)
	b.wantMetrics("muster_vendor_signer_ready 0")
	b.call("POST", "signer/unlock", Passphrase{"passphrase"}, 200, nil)
	b.call("GET", "/readyz", nil, 200, nil)

	local := request("GET", "/metrics", nil)
	local.RemoteAddr = "127.0.0.1:1"
	const advice = "muster-vendor token create --name prometheus --role auditor"
	if w := b.send(b.staff, local); w.Code != 401 || !strings.Contains(w.Body.String(), advice) {
		t.Errorf("from loopback, without a token: %d %s, want 401 with %q", w.Code, w.Body, advice)
	}
}

func TestScheduledBackups(t *testing.T) {
	b := newBed(t)
	nextDay := func() (list backups.List) {
		b.now = b.now.Add(24 * time.Hour)
		b.backups.BackUpIfDue(t.Context())
		b.call("GET", "backups", nil, 200, &list)
		return list
	}
	b.call("PUT", "backup-schedule", backups.Schedule{Every: backups.Daily, Keep: 2}, 200, nil)
	nextDay()
	nextDay()
	list := nextDay()
	if len(list.Files) != 2 || !list.Last.Equal(b.now) {
		t.Fatalf("after three days: %+v, want two backups", list)
	}
	b.call("GET", "backups/"+list.Files[0].Name, nil, 200, nil)
	if err := store.Check(t.Context(), filepath.Join(list.Folder, list.Files[0].Name), CheckFiles); err != nil {
		t.Error(err)
	}

	b.Backups.Measure = func(string) (diskspace.Space, error) { return diskspace.Space{Total: 1 << 30}, nil }
	nextDay()
	b.wantMetrics("muster_backup_failed 1", `muster_problems{kind="backup"} 1`)
	b.Backups.Measure = nil
	nextDay()
	b.wantMetrics("muster_backup_failed 0", `muster_problems{kind="backup"} 0`)
}
