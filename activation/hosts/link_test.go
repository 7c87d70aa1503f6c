package hosts

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"muster/internal/outbound"
	"muster/internal/web"
	"muster/license"
)

// linkTo is a link to a cluster with a node for each handler.
func linkTo(t *testing.T, nodes ...http.HandlerFunc) *Link {
	h := Host{Server: license.UUID{1}}
	for _, node := range nodes {
		server := httptest.NewServer(node)
		t.Cleanup(server.Close)
		h.URLs = append(h.URLs, server.URL)
	}
	l := NewLink(h, "a token", outbound.Reach{})
	t.Cleanup(l.Close)
	return l
}

func serving(w http.ResponseWriter, _ *http.Request) {
	fmt.Fprintf(w, `{"uuid": "%s", "limits": [{"name": "items"}], "licenseKey": "new"}`, license.UUID{1})
}

func wantKey(ctx context.Context, t *testing.T, l *Link, want string) {
	t.Helper()
	if key, err := l.LicenseKey(ctx, Project{}); key != want || err != nil {
		t.Errorf("got the key %q, %v; want %q", key, err, want)
	}
}

func TestNodeWithoutLeaderIsPassedOver(t *testing.T) {
	cutOff := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/server" {
			w.Header().Set(web.AsOfHeader, "2027-01-01T00:00:00Z")
		}
		fmt.Fprintf(w, `{"uuid": "%s", "stateText": "no leader", "licenseKey": "old"}`, license.UUID{1})
	}
	wantKey(t.Context(), t, linkTo(t, cutOff, serving), "new")
	if err := linkTo(t, cutOff, cutOff, serving).Check(t.Context()); err != nil {
		t.Errorf("one node serves, but the check says: %v", err)
	}
	if l := linkTo(t, cutOff, cutOff); l.Check(t.Context()) == nil || l.Up() {
		t.Error("no node serves, but the host is up")
	}
}

func TestLaggingFollowerIsNotBelieved(t *testing.T) {
	follower := func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(web.LeaderHeader) == "" {
			fmt.Fprint(w, `{"licenseKey": "old"}`)
			return
		}
		serving(w, r)
	}
	wantKey(t.Context(), t, linkTo(t, follower), "new")
}

func TestSilentNodeIsPassedOver(t *testing.T) {
	silent := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
	ctx, cancel := context.WithTimeout(t.Context(), requestTimeout-time.Second)
	defer cancel()
	wantKey(ctx, t, linkTo(t, silent, serving), "new")
}

func TestSlowNodeIsAwaited(t *testing.T) {
	probed := make(chan struct{}, 100)
	slow := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/healthz" {
			probed <- struct{}{}
			return
		}
		<-probed
		<-probed
		fmt.Fprint(w, `{"licenseKey": "slow"}`)
	}
	wantKey(t.Context(), t, linkTo(t, slow, serving), "slow")
}

func TestBusyHostIsAskedAgain(t *testing.T) {
	var requests atomic.Int32
	busyOnce := func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == 1 {
			web.Refuse(http.StatusServiceUnavailable, "busy", "the server is busy").Write(w)
			return
		}
		serving(w, r)
	}
	wantKey(t.Context(), t, linkTo(t, busyOnce), "new")
}
