package outbound

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

const hookSecret = "a secret of the operator"

// verify is what docs/operate/alerts.md tells receivers to do.
func verify(secret string, r *http.Request, body []byte) error {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(r.Header.Get("Muster-Timestamp") + "."))
	mac.Write(body)
	if !hmac.Equal([]byte(r.Header.Get("Muster-Signature")), []byte("v1="+hex.EncodeToString(mac.Sum(nil)))) {
		return errors.New("the signature is wrong")
	}
	return nil
}

// event is what the webhooks of these tests tell.
type event struct {
	Text string `json:"text"`
}

func TestWebhook(t *testing.T) { // [ALRT-6]
	now := time.Unix(1_795_000_000, 0)
	var got event
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if err := verify(hookSecret, r, body); err != nil {
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		if verify("another", r, body) == nil || verify(hookSecret, r, append(body, ' ')) == nil {
			t.Error("a wrong secret or another body verifies")
		}
		if r.Header.Get(HeaderTimestamp) != "1795000000" || r.Header.Get(HeaderID) != "7@muster" || r.Header.Get("Content-Type") != "application/json" {
			t.Errorf("headers %v", r.Header)
		}
		if err := json.Unmarshal(body, &got); err != nil {
			t.Error(err)
		}
	}))
	defer server.Close()
	hook := Webhook{URL: server.URL + "/muster", Secret: hookSecret, Trust: Trust{Mode: TrustCA, CA: caOf(server.TLS.Certificates[0])}}
	if err := hook.Check(); err != nil {
		t.Fatal(err)
	}
	if err := hook.Send(t.Context(), "7@muster", event{"22 of 25"}, now, Reach{}); err != nil {
		t.Fatal(err)
	}
	if got.Text != "22 of 25" {
		t.Errorf("event %+v", got)
	}
	hook.Trust = Trust{Mode: TrustSystem}
	unknown := (*tls.CertificateVerificationError)(nil)
	if err := hook.Send(t.Context(), "7@muster", event{"22 of 25"}, now, Reach{}); !errors.As(err, &unknown) {
		t.Errorf("an unknown certificate: %v", err)
	}
}

// A redirect or any other answer is no success, and leads nowhere else. What was
// answered is not told.
func TestWebhookAnswers(t *testing.T) {
	asked := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if asked++; r.URL.Path == "/moved" {
			http.Redirect(w, r, "/", http.StatusTemporaryRedirect)
			return
		}
		http.Error(w, "no such hook", http.StatusNotFound)
	}))
	defer server.Close()
	for path, want := range map[string]string{"/moved": "307", "/": "404 Not Found"} {
		hook := Webhook{URL: server.URL + path, Secret: hookSecret}
		if err := hook.Send(t.Context(), "7@muster", event{"22 of 25"}, time.Unix(1, 0), Reach{}); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "no such") {
			t.Errorf("%s: %q", path, err)
		}
	}
	if asked != 2 {
		t.Errorf("the server was asked %d times", asked)
	}
}

// A receiver says when it wants the next try, or that it wants none.
func TestWebhookRetryAfter(t *testing.T) {
	now := time.Date(2026, 12, 22, 10, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		status int
		after  string
		next   time.Duration // 0: given up
	}{
		{503, "", time.Minute}, {503, "5", time.Minute}, {503, "7200", 2 * time.Hour}, {429, "Tue, 22 Dec 2026 10:30:00 GMT", 30 * time.Minute},
		{429, "Tue, 22 Dec 2026 09:00:00 GMT", time.Minute}, {503, "soon", time.Minute}, {503, "4000000000", 24 * time.Hour}, {503, "-1", time.Minute}, {404, "", time.Minute}, {410, "", 0},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", c.after)
			w.WriteHeader(c.status)
		}))
		hook, d := Webhook{URL: server.URL, Secret: hookSecret}, Delivery{State: Pending}
		d.Note(hook.Send(t.Context(), "7@muster", event{"22 of 25"}, now, Reach{}), now.Unix())
		server.Close()
		if (d.State == Failed) != (c.next == 0) || c.next > 0 && d.Next != now.Add(c.next).Unix() {
			t.Errorf("%d, Retry-After %q: %+v", c.status, c.after, d)
		}
	}
}

func TestWebhookFaults(t *testing.T) {
	for field, hook := range map[string]Webhook{
		"url":        {URL: "ftp://example.com", Secret: hookSecret},
		"secret":     {URL: "https://example.com", Secret: "short"},
		"trust.mode": {URL: "https://example.com", Secret: hookSecret, Trust: Trust{Mode: "x"}},
	} {
		var f *Fault
		if err := hook.Check(); !errors.As(err, &f) || f.Field != field {
			t.Errorf("%s: %v", field, err)
		}
	}
	if err := (&Webhook{URL: "https://user:word@example.com", Secret: hookSecret}).Check(); err == nil {
		t.Error("a password in the address is taken")
	}
}
