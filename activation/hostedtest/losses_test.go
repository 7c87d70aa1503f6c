package hostedtest

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/activation/api"
	"muster/activation/outbox"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

func (b *bed) check(name string) (h api.Host) {
	b.t.Helper()
	b.must(b.Call("POST", "hosts/"+name+"/check", nil, &h))
	return h
}

// A host that is put back to an older state gets sales, refunds and new passwords again by itself. [HOST-3]
func TestRestoredHost(t *testing.T) {
	b := newBed(t)
	host, backup := b.Hosts[0], filepath.Join(t.TempDir(), "copy")
	refunded, leaked := b.sold("perpetual", "a@example.org", "Quota", "1"), b.sold("perpetual", "b@example.org", "Quota", "1")
	refundedKey, leakedKey := b.key(refunded), b.key(leaked)
	b.must(host.Stop())
	b.must(os.CopyFS(backup, os.DirFS(host.Config.Data)))
	b.must(host.Start())
	b.must(b.SetState(refunded.License, api.Revoked))
	var replaced api.ActivationCode
	b.must(b.Call("POST", "entitlements/"+leaked.License+"/code", nil, &replaced))
	b.must(b.Arrived(leaked.License))
	later := b.sold("perpetual", "c@example.org", "Quota", "1")

	b.must(host.Stop())
	host.Config.Data = backup
	b.must(host.Start())
	if h := b.check("host1"); !h.Up || h.Waiting != 0 || h.Licenses != 3 {
		t.Fatalf("the host is %+v", h)
	}
	b.checkIn(b.device(refundedKey, "", license.UUID{}), protocol.InvalidItem)
	b.checkIn(b.device(leakedKey, "", license.UUID{}), protocol.WrongPassword)
	leaked.Code = replaced.Code
	b.licensed(b.key(leaked), "")
	b.licensed(b.key(later), "")
}

func TestReplacedHost(t *testing.T) {
	b := newBed(t)
	e := b.sold("perpetual", "a@example.org", "Quota", "1")
	b.refused(b.Connect("again", b.Hosts[0], false), "conflict", "is host host1 already")
	b.must(b.Hosts[0].Stop())
	next, err := b.StartServer("next")
	b.must(err)
	b.Hosts = append(b.Hosts, next)
	b.refused(b.Connect("host1", next, false), "conflict", "all counts then start at 0")
	b.must(b.Connect("host1", next, true))
	b.must(b.Arrived(e.License))
	b.licensed(b.key(e), "")

	b.must(b.SetState(e.License, api.Revoked))
	b.must(b.Call("DELETE", "hosts/host1", nil, nil))
	b.must(b.Call("POST", "entitlements/"+e.License+"/state", api.NewState{State: api.Active}, nil))
	_, err = b.exchange(e.Code)
	b.refused(err, "not-ready", "still being set up")
	_, err = b.AddHost("third")
	b.must(err)
	b.must(b.Arrived(e.License))
	b.licensed(b.key(e), "")
}

// A backup has no token that can be read. After its restore, a confirmed change replaces what the host got meanwhile.
func TestRestoredActivationServer(t *testing.T) {
	b := newBed(t)
	token, err := b.Hosts[0].NewToken()
	b.must(err)
	b.must(b.Call("PUT", "hosts/host1", api.NewHost{URLs: []string{b.Hosts[0].URL()}, Token: token}, nil))
	e, backup := b.sold("perpetual", "a@example.org", "Quota", "1"), filepath.Join(t.TempDir(), "backup")
	b.must(store.Backup(t.Context(), b.Data(), backup))
	if data, err := os.ReadFile(backup); err != nil || bytes.Contains(data, []byte(token)) {
		t.Fatalf("the backup has the token: %v", err)
	}
	key := b.key(e)
	b.amend(e, api.Amendment{Terms: signer.Terms{"Quota": "5"}})
	forgotten := b.sold("perpetual", "b@example.org", "Quota", "1")

	b.must(b.StopPortal())
	b.must(os.RemoveAll(b.Data()))
	_, err = store.Restore(t.Context(), backup, b.Data(), store.Restoring{Check: api.CheckFiles, Change: api.Restored})
	b.must(err)
	_, err = store.GiveUpSecrets(t.Context(), b.Data())
	b.must(err)
	b.must(b.StartPortal())
	if h := b.check("host1"); h.Up || !strings.Contains(h.Error, "add the host again") {
		t.Fatalf("without its token, the host is %+v", h)
	}
	b.must(b.Connect("host1", b.Hosts[0], false))
	warnings := func() string { return strings.Join(b.check("host1").Warnings, "\n") }
	if said := warnings(); !strings.Contains(said, e.License) || !strings.Contains(said, forgotten.License) {
		t.Errorf("the staff are warned of %q, and not of both licenses", said)
	}
	if left := b.Hosts[0].left(b); left != 5+1 || b.key(e) != key {
		t.Errorf("the restore has changed the key, or the host's quotas of 5 and 1 to %d", left)
	}
	b.amend(e, api.Amendment{Terms: signer.Terms{"Quota": "7"}, OverwriteHost: true})
	customer := api.Customer{Organization: forgotten.Organization, Name: "B"}
	again := api.Order{License: forgotten.License, Customer: customer, Template: "perpetual", Terms: signer.Terms{"Quota": "2"}}
	b.must(b.Call("POST", "entitlements", again, nil))
	b.must(b.Arrived(forgotten.License))
	b.wantLeft("the host", b.Hosts[0], 7+2)
	if said := warnings(); strings.Contains(said, "restore") {
		t.Errorf("the warning stays: %s", said)
	}
}

// A sale needs no signature at once. [HOST-3]
func TestLockedSigner(t *testing.T) {
	b := newBed(t)
	passphrase := string(b.activation.Passphrase)
	b.must(b.StopPortal())
	b.activation.Passphrase = nil
	b.must(b.StartPortal())
	e, err := b.Sell("trial", "a@example.org", nil)
	b.must(err)
	proof.Until(t, "the sale has a host", func() bool { return b.entitlement(e.License).Hosting.Host != "" })
	if h := b.check("host1"); h.Waiting != 1 {
		t.Errorf("the host is %+v, and should lack the sale", h)
	}
	b.must(b.Call("POST", "signer/unlock", api.Passphrase{Passphrase: passphrase}, nil))
	b.must(b.Arrived(e.License))
	b.licensed(b.key(e), "")
}

// A signer that has stopped holds up sales, but neither refunds nor the licenses of a replaced host.
func TestStoppedSigner(t *testing.T) {
	b := newBed(t)
	kept, refunded := b.sold("trial", "a@example.org"), b.sold("trial", "b@example.org")
	b.must(b.Call("PUT", "signer/limit", api.SignerLimit{Hourly: 1}, nil))
	b.sold("trial", "c@example.org")
	b.must(b.SetState(refunded.License, api.Revoked))
	next, err := b.StartServer("next")
	b.must(err)
	b.Hosts = append(b.Hosts, next)
	b.must(b.Connect("host1", next, true))
	b.must(b.Arrived(kept.License))

	late, err := b.Sell("trial", "d@example.org", nil)
	b.must(err)
	if err := b.Arrived(late.License); err == nil || !strings.Contains(err.Error(), "the signer has stopped") {
		t.Fatalf("a further sale: %v", err)
	}
	b.must(b.Call("PUT", "signer/limit", api.SignerLimit{Hourly: 10}, nil))
	if h := b.check("host1"); h.Waiting != 0 {
		t.Errorf("after the signer was resumed, the host is %+v", h)
	}
}

func TestQuotaEvents(t *testing.T) {
	b := newBed(t)
	e := b.sold("pay-per-use", "a@example.org", "Quota", "100")
	b.licensed(b.key(b.sold("perpetual", "b@example.org", "Quota", "1")), "") // a full seat is no news
	s := b.licensed(b.key(e), "")
	for _, step := range []struct {
		scans     uint32
		low, gone int
	}{{79, 0, 0}, {1, 1, 0}, {5, 1, 0}, {15, 1, 1}, {1, 1, 1}} {
		b.scan(s, step.scans)
		b.check("host1")
		var list api.MessageList
		b.must(b.Call("GET", "messages", nil, &list))
		told := map[outbox.Type]int{}
		for _, m := range list.Messages {
			told[m.Type]++
		}
		if told[outbox.QuotaLow] != step.low || told[outbox.QuotaUsedUp] != step.gone {
			t.Fatalf("after %+v, the events are %v", step, told)
		}
	}
}

func TestHardwareBoundHost(t *testing.T) {
	b := newBed(t)
	s := &Server{Config: b.Hosts[0].Config}
	b.must(b.Hosts[0].Stop())
	s.Config.Data, s.Config.Binding = t.TempDir(), license.BindHardware
	for i := range s.Config.Facts {
		s.Config.Facts.Set(i, "an invented machine's fact")
	}
	b.must(s.Start())
	defer s.Stop()
	b.refused(b.Connect("other", s, false), "conflict", "--binding key")
}
