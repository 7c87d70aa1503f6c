package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/internal/testing/proof"
)

// A drill beside the real server reaches neither the host nor the shop. Its changes go out once it is the real server.
func TestRestoredCopyContactsNobody(t *testing.T) { // [OPS-8]
	proof.Slow(t)
	b := newHostedBed(t, buildMuster(t))
	var told atomic.Bool
	shop := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "revoked") {
			told.Store(true)
		}
	}))
	defer shop.Close()
	revoked := func() bool {
		var list struct{ Items []struct{ State string } }
		must(t, b.callHost("GET", "items", nil, &list))
		return len(list.Items) != 1 || list.Items[0].State != "active"
	}
	original, drill, backup := filepath.Join(b.dir, "vendor"), t.TempDir(), filepath.Join(t.TempDir(), "backup.db")
	hook := `{"url": "` + shop.URL + `", "secret": "a secret of 16 letters"}`
	must(t, b.vendor.send(b.vendor.staff, b.vendor.token, "PUT", "webhooks/shop", "", hook, nil))
	muster(t, 0, "license", "create", "--name", "Acme", "--template", "yearly", "--license", "1", "--data", original)
	proof.Until(t, "the host has the license", func() bool { return !revoked() })
	muster(t, 0, "backup", backup, "--data", original)
	must(t, os.Link(filepath.Join(original, "secrets.key"), filepath.Join(drill, "secrets.key")))
	wantWords(t, muster(t, 0, "restore", backup, "--data", drill), "this is a copy")

	const advice = `run "muster-vendor go-live"`
	t.Setenv("MUSTER_VENDOR_DATA", drill)
	p := startProcess(t, drill)
	muster(t, 0, "license", "state", "1", "--to", "revoked", "--yes")
	for range 2 {
		for _, line := range []string{"status", "host list", "license show 1"} {
			wantWords(t, muster(t, 0, strings.Fields(line)...), advice)
		}
		for _, line := range []string{"test-messages", "host check host1"} {
			wantWords(t, muster(t, 1, strings.Fields(line)...), advice)
		}
		proof.Stays(t, "nobody is contacted", 2*time.Second, func() bool { return !revoked() && !told.Load() })
		p.kill(t)
		p = startProcess(t, drill)
	}

	muster(t, 0, "go-live", "--yes")
	proof.Until(t, "the host and the shop get the change", func() bool { return revoked() && told.Load() })
	if said := muster(t, 0, "status") + muster(t, 0, "messages"); strings.Contains(said, "copy") {
		t.Errorf("the real server still shows or sends: %s", said)
	}
}
