package hostedtest

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/admin"
	"muster/client"
	"muster/client/spool"
	"muster/internal/chain"
	"muster/internal/remote"
	"muster/internal/testing/proof"
	"muster/internal/testing/traces"
	"muster/protocol"
	"muster/server"
	"muster/storage"
)

func (b *bed) erase(e api.Entitlement) (v api.Erasure) {
	b.t.Helper()
	b.must(b.Call("POST", "customers/"+e.Organization+"/erasure", nil, &v))
	return v
}

func (b *bed) erasure(e api.Entitlement) (v api.Erasure) {
	b.t.Helper()
	b.must(b.Call("GET", "customers/"+e.Organization+"/erasure", nil, &v))
	return v
}

func (b *bed) awaitErasure(e api.Entitlement) {
	b.t.Helper()
	proof.Until(b.t, "the erasure is finished", func() bool { return b.erasure(e).Finished })
}

func (b *bed) download(from *remote.Client, path string) []byte {
	b.t.Helper()
	c := *from
	var err error
	proof.Eventually(b.t.Context(), func() bool { // a node that has just started may not know its leader yet
		err = c.Call(b.t.Context(), "GET", "/api/v1/"+path, nil, nil)
		return err == nil
	})
	b.must(err)
	return c.Raw
}

// backupHas demands which of the two buyers a new backup names, and an audit that verifies.
func (b *bed) backupHas(of *remote.Client, want ...string) {
	b.t.Helper()
	if got := traces.In(b.t, b.download(of, "backup"), "zenobia", "quentin"); !slices.Equal(got, want) {
		b.t.Errorf("the backup of %s has %q, want %q", of.Base, got, want)
	}
	_, err := chain.Verify(b.download(of, "audit/export"))
	b.must(err)
}

func (b *bed) lacksZenobia() {
	b.t.Helper()
	if found := traces.InDir(b.t, b.Dir, "zenobia"); found != nil {
		b.t.Errorf("the files have %q, want no trace", found)
	}
}

// twoBuyers returns Zenobia's license and running program. Quentin is the other buyer.
func (b *bed) twoBuyers() (api.Entitlement, *spool.Spool) {
	b.licensed(b.key(b.sold("perpetual", "quentin@example.org", "Quota", "1")), "Quentin's PC")
	e := b.sold("perpetual", "zenobia@example.org", "Quota", "3")
	return e, b.licensed(b.key(e), "Zenobia's PC")
}

func (b *bed) namedUser(key, name string) *spool.Spool {
	ring, err := spool.VendorKeys(b.VendorKey)
	b.must(err)
	s, err := spool.Open(spool.Options{
		Dir: b.t.TempDir(), LicenseKey: key, Vendor: ring, Use: client.Use{Product: Product}, User: name, Label: "pc",
	})
	b.must(err)
	b.t.Cleanup(func() { s.Close() })
	b.checkIn(s, protocol.OK)
	b.checkIn(s, protocol.OK)
	return s
}

// [SALE-7]
func TestErasure(t *testing.T) {
	b := newBed(t)
	host := b.Hosts[0]
	e, pc := b.twoBuyers()
	user := b.namedUser(b.key(b.sold("named-user", "zenobia@example.org", "Quota", "1")), "zenobia")
	b.must(host.Call("PUT", "devices/"+pc.UUID().String()+"/label", admin.DeviceLabel{Label: "Zenobia's desk"}, nil))
	b.must(host.Call("PATCH", "projects/"+b.entitlement(e.License).Hosting.Project,
		admin.ProjectChange{Name: new("Zenobia"), Allow: &[]string{"zenobia*"}}, nil))
	b.must(host.Stop()) // so that a checkpoint has the names too
	b.must(host.Start())
	b.backupHas(host.admin, "zenobia", "quentin")
	for dir, server := range map[string]*remote.Client{host.Config.Data: host.admin, b.Data(): b.staff} {
		b.must(os.WriteFile(filepath.Join(dir, "format-8.backup"), b.download(server, "backup"), 0o600))
	}

	b.erase(e)
	b.awaitErasure(e)
	for _, program := range []*spool.Spool{pc, pc, user, user} {
		b.checkIn(program, protocol.OK)
	}
	b.must(b.Call("POST", "entitlements/"+e.License+"/code", nil, &e))
	b.must(b.Arrived(e.License))
	b.licensed(b.key(e), "Zenobia's new PC")
	b.backupHas(host.admin, "quentin")
	b.backupHas(b.staff, "quentin")

	backup := b.download(host.admin, "backup")
	b.must(b.Close())
	b.lacksZenobia()
	b.restoreHost(backup)
	b.backupHas(host.admin, "quentin")
}

func (b *bed) restoreHost(backup []byte) {
	b.t.Helper()
	host := b.Hosts[0]
	b.must(host.Stop())
	host.Config.Data = filepath.Join(b.t.TempDir(), "restored")
	options := storage.Options{Log: b.Log, Now: b.Now()}
	_, err := storage.Restore(bytes.NewReader(backup), host.Config.Data, false, options, storage.MarkReal)
	b.must(err)
	b.must(host.Start())
}

func TestErasureOutlastsOutageAndRestore(t *testing.T) {
	b := newBed(t)
	host := b.Hosts[0]
	e, _ := b.twoBuyers()
	older := b.download(host.admin, "backup")
	b.must(host.Stop())
	if v := b.erase(e); v.Finished {
		t.Errorf("got %+v, want it to wait for the host", v)
	}
	b.backupHas(b.staff, "quentin")
	b.must(b.StopPortal())
	b.ahead.Add(int64(2 * time.Minute))
	b.must(b.StartPortal())
	if summary := b.download(b.staff, "summary"); !bytes.Contains(summary, []byte("host1 has not finished erasing")) {
		t.Errorf("the summary lacks the erasure: %s", summary)
	}
	b.must(host.Start())
	b.awaitErasure(e)
	b.backupHas(host.admin, "quentin")

	b.restoreHost(older)
	b.check("host1")
	b.awaitErasure(e)
	b.backupHas(host.admin, "quentin")
}

// The host's newest deletion is never the purged one. [OPS-10]
func TestErasureEndsWhileTheHostDeletes(t *testing.T) {
	b := newBed(t)
	e, _ := b.twoBuyers()
	b.erase(e)
	secrets := 0
	proof.Until(t, "the erasure is finished", func() bool {
		secrets++
		webhook := map[string]string{"url": "http://127.0.0.1:1/", "secret": fmt.Sprint("a long secret, number ", secrets)}
		b.must(b.Hosts[0].Call("PUT", "alerts/webhook", webhook, nil))
		return b.erasure(e).Finished
	})
}

func TestErasureReachesEveryNode(t *testing.T) {
	b := newBed(t)
	b.must(b.Call("DELETE", "hosts/host1", nil, nil))
	c, err := b.AddCluster("cluster", 3, func(*server.Config) {})
	t.Cleanup(func() { b.must(c.Close()) })
	b.must(err)
	e, _ := b.twoBuyers()
	b.must(c.nodes[2].end(nil))
	b.erase(e)
	proof.Until(t, "the erasure names the missing node", func() bool {
		return strings.Contains(fmt.Sprint(b.erasure(e).Waiting), c.nodes[2].config.Admin+" can't be asked")
	})
	b.must(c.Mend())
	b.awaitErasure(e)
	b.must(errors.Join(b.Close(), c.Close()))
	b.lacksZenobia()
	b.must(c.Mend())
	b.backupHas(c.nodes[2].admin, "quentin")
}

// A sale that a restore has lost comes back under an interim id, and with another customer number than on its host.
func TestErasureOfAResentSale(t *testing.T) {
	b := newBed(t)
	host, restore := b.Hosts[0], b.backup()
	var e api.Entitlement
	order := api.Order{
		Order: "1001", Template: "perpetual", Terms: signer.Terms{"Quota": "1"},
		Customer: api.Customer{Contacts: []string{"zenobia@example.org"}},
	}
	b.must(b.Call("POST", "entitlements", order, &e))
	id := e.License
	b.must(b.Arrived(id))
	b.licensed(b.key(e), "Zenobia's PC")
	b.must(host.Stop())
	restore()
	b.must(b.Call("POST", "entitlements", order, &e))
	b.must(host.Start())
	b.check("host1")
	b.must(b.Arrived(id))
	b.amend(b.entitlement(id), api.Amendment{Contacts: &[]string{"zenobia@work.example"}})

	b.erase(e)
	b.awaitErasure(e)
	b.backupHas(b.staff)
	b.backupHas(host.admin)
}
