package hostedtest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/activation/api"
	"muster/activation/outbox"
	"muster/client/spool"
	"muster/internal/testing/proof"
)

// proxyTo starts a proxy that answers 500 to the requests that fail selects, and returns its address.
func (b *bed) proxyTo(address string, fail func(*http.Request) bool) string {
	target, err := url.Parse(address)
	b.must(err)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fail(r) {
			http.Error(w, "a fault", http.StatusInternalServerError)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	b.t.Cleanup(proxy.Close)
	return proxy.URL
}

// failOnHost makes some requests to the first host fail.
func (b *bed) failOnHost(fail func(*http.Request) bool) {
	token, err := b.Hosts[0].NewToken()
	b.must(err)
	proxy := b.proxyTo(b.Hosts[0].URL(), fail)
	b.must(b.Call("PUT", "hosts/host1", api.NewHost{URLs: []string{proxy}, Token: token}, nil))
}

// awaitWarning moves the clock until the staff get a warning with some words.
func (b *bed) awaitWarning(words string) {
	b.t.Helper()
	proof.Until(b.t, "a warning with the words "+words, func() bool {
		b.ahead.Add(int64(time.Minute))
		b.check("host1")
		return b.hasMessage(outbox.HostWarning, words)
	})
}

func (b *bed) hasMessage(kind outbox.Type, words string) bool {
	var list api.MessageList
	b.must(b.Call("GET", "messages", nil, &list))
	return slices.ContainsFunc(list.Messages, func(m outbox.Message) bool {
		return m.Type == kind && strings.Contains(m.Text, words)
	})
}

func (b *bed) lockSigner() (unlock func()) {
	passphrase := api.Passphrase{Passphrase: string(b.activation.Passphrase)}
	b.must(b.StopPortal())
	b.activation.Passphrase = nil
	b.must(b.StartPortal())
	return func() { b.must(b.Call("POST", "signer/unlock", passphrase, nil)) }
}

func TestFailingLicenseHoldsUpNoOther(t *testing.T) {
	b := newBed(t)
	broken, refunded := b.sold("trial", "a@example.org"), b.sold("trial", "b@example.org")
	b.failOnHost(func(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, broken.License) })
	b.must(b.Call("PATCH", "entitlements/"+broken.License, api.Amendment{ExtendTrial: true}, nil))
	if h := b.check("host1"); !h.Up {
		t.Fatalf("one license fails, and the host counts as away: %s", h.Error)
	}
	b.must(b.SetState(refunded.License, api.Revoked))
	b.awaitWarning(broken.License)
}

func TestFailingComparisonHoldsUpNoRefund(t *testing.T) {
	b := newBed(t)
	e := b.sold("trial", "a@example.org")
	b.failOnHost(func(r *http.Request) bool { return r.Method == "GET" && r.URL.Path == "/api/v1/license-files" })
	if h := b.check("host1"); !h.Up {
		t.Fatalf("the host counts as away: %s", h.Error)
	}
	b.must(b.SetState(e.License, api.Revoked))
	b.awaitWarning("can't be compared")
}

func TestRefundThatWaitsForTheSignerIsReported(t *testing.T) {
	b := newBed(t)
	e := b.sold("trial", "a@example.org")
	b.lockSigner()
	b.must(b.Call("POST", "entitlements/"+e.License+"/state", api.NewState{State: api.Revoked}, nil))
	b.awaitWarning("signing key is locked")
}

func TestSaleWithoutAHostIsReported(t *testing.T) {
	b := newBed(t)
	b.must(b.Call("PATCH", "hosts/host1", api.HostChange{Closed: new(true)}, nil))
	_, err := b.Sell("trial", "a@example.org", nil)
	b.must(err)
	b.awaitWarning("no host")
}

// The sales came at a usual rate. That they are signed all at once is nothing unusual.
func TestBacklogDoesNotStopTheSigner(t *testing.T) {
	b := newBed(t)
	b.must(b.Call("PUT", "signer/limit", api.SignerLimit{Hourly: 3}, nil))
	unlock := b.lockSigner()
	var sales []api.Entitlement
	for i := range 5 {
		e, err := b.Sell("trial", fmt.Sprint(i, "@example.org"), nil)
		b.must(err)
		sales = append(sales, e)
		b.ahead.Add(int64(time.Hour))
	}
	unlock()
	for _, e := range sales {
		b.must(b.Arrived(e.License))
	}
}

func TestStoppedSignerHoldsUpNoNewCode(t *testing.T) {
	b := newBed(t)
	b.must(b.Call("PUT", "signer/limit", api.SignerLimit{Hourly: 1}, nil))
	e := b.sold("trial", "a@example.org")
	b.must(b.Call("POST", "entitlements/"+e.License+"/code", nil, nil))
	b.must(b.Arrived(e.License))
}

func TestRenewalsDoNotStopTheSigner(t *testing.T) {
	b := newBed(t)
	for i := range 20 {
		_, err := b.Sell("subscription", fmt.Sprint(i, "@example.org"), map[string]string{"Quota": "1"})
		b.must(err)
	}
	b.must(b.Call("PUT", "signer/limit", api.SignerLimit{Hourly: 1}, nil))
	until := time.Now().AddDate(2, 0, 0).Format(time.DateOnly)
	b.refused(b.Call("POST", "renewals", api.Renewal{Until: until, Months: 12}, nil), "conflict", "20 signatures")
}

func TestArchivedLicenseIsNotLost(t *testing.T) {
	b := newBed(t)
	e := b.sold("trial", "a@example.org")
	b.must(b.SetState(e.License, api.Revoked))
	var file struct{ Archived bool }
	b.must(b.Hosts[0].Call("PATCH", "license-files/"+e.License, map[string]bool{"archived": true}, nil))
	b.check("host1")
	b.must(b.Hosts[0].Call("GET", "license-files/"+e.License, nil, &file))
	if !file.Archived {
		t.Error("the archived license was delivered again")
	}
}

// The SDKs ask again after 250 ms, for as long as their start may take.
func TestProgramsAskSlowlyWhileTheHostIsAway(t *testing.T) {
	b := newBed(t)
	e := b.sold("trial", "a@example.org")
	b.must(b.Hosts[0].Stop())
	b.check("host1")
	var requests atomic.Int32
	portal := b.proxyTo(b.Portal, func(*http.Request) bool {
		requests.Add(1)
		return false
	})
	_, err := spool.Start(e.Code, b.VendorKey, Product, spool.WithPortal(portal), func(o *spool.StartOptions) {
		o.Dir, o.Manual, o.Problem, o.Timeout = t.TempDir(), true, nil, 2*time.Second
	})
	if !strings.Contains(fmt.Sprint(err), "does not answer at the moment") || requests.Load() > 5 {
		t.Errorf("the start ends with %v after %d requests; want at most 5", err, requests.Load())
	}
}
