package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/internal/testing/proof"
	"muster/license"
)

// Over kill -9 a message of alerts is neither forgotten nor repeated: one that was
// under way goes out again under its own id, one that was delivered does not, and
// a threshold that is met afterwards leads to one message. [ALRT-6]
func TestAlertsOverKillNine(t *testing.T) {
	proof.Long(t)
	h := newHook(t)
	h.hold(true)
	o := bench.ServerOptions{
		Binary: built(t), Dir: t.TempDir(), CPU: -1, Stderr: os.Stderr, Args: []string{"--alert-interval", "1s"},
		Items: [][]license.Field{terms("soon", "DBR", "scan", "100", 20)},
	}
	server, err := bench.StartServer(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { server.Kill() }()
	ask := func(method, path string, in, out any) {
		t.Helper()
		token, err := readSecret(filepath.Join(server.DataDir(), admin.TokenFile))
		if err != nil {
			t.Fatal(err)
		}
		if err := (api{server.URL, token}).call(t.Context(), method, path, in, out); err != nil {
			t.Fatal(err)
		}
	}
	killed := func() {
		t.Helper()
		server.Kill()
		if err := server.Restart(o); err != nil {
			t.Fatal(err)
		}
	}
	// told waits until the messages are delivered, and alerts were evaluated since.
	told := func(messages int) {
		t.Helper()
		began := time.Now()
		var list admin.AlertMessageList
		delivered := proof.Eventually(t.Context(), func() bool {
			var state admin.Alerts
			list = admin.AlertMessageList{}
			ask(http.MethodGet, "alerts", nil, &state)
			ask(http.MethodGet, "alerts/messages", nil, &list)
			open := slices.ContainsFunc(list.Messages, func(m admin.AlertMessage) bool { return m.Deliveries[0].State != "delivered" })
			return !open && len(list.Messages) >= messages && state.Evaluated.After(began.Add(2*time.Second))
		})
		if !delivered || len(list.Messages) != messages {
			t.Fatalf("want %d delivered messages: %+v", messages, list)
		}
	}
	secret := hookSecret
	ask(http.MethodPut, "alerts/webhook", admin.NewAlertWebhook{URL: h.URL, Secret: &secret}, nil)
	first := <-h.arrived // and it is not known to the server whether it did
	h.hold(false)
	killed()
	told(1)
	if got := h.got(); !slices.Equal(got, []string{first}) {
		t.Fatalf("after a kill on the way %q came, want %q", got, first)
	}
	killed()
	told(1)
	if got := h.got(); len(got) != 1 {
		t.Fatalf("after a kill behind the delivery %q came", got)
	}
	var state admin.Alerts
	ask(http.MethodGet, "alerts", nil, &state)
	state.Thresholds.ExpiryDays = append(state.Thresholds.ExpiryDays, 25)
	ask(http.MethodPut, "alerts/thresholds", state.Thresholds, nil)
	killed()
	told(2)
	if got := slices.Compact(h.got()); len(got) != 2 || got[1] == first { // it may come twice, as the first did
		t.Errorf("with another threshold met: %q", got)
	}
}
