package outbound

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"
)

func TestHoldOpensNoConnection(t *testing.T) { // [OPS-8]
	var connections atomic.Int32
	other := httptest.NewUnstartedServer(http.NotFoundHandler())
	other.Config.ConnState = func(c net.Conn, _ http.ConnState) {
		connections.Add(1)
		c.Close() // a mail would wait for a greeting
	}
	other.Start()
	defer other.Close()
	held := errors.New("held")
	reach := Reach{Hold: func(context.Context) error { return held }}

	hook := Webhook{URL: other.URL}
	mail := Mail{
		Host: "127.0.0.1", Port: other.Listener.Addr().(*net.TCPAddr).Port, TLS: NoTLS,
		From: "a@example.org", To: "b@example.org",
	}
	withToken := mail
	withToken.OAuth = OAuth{TokenURL: other.URL, ClientID: "muster"}
	for name, err := range map[string]error{
		"webhook":    hook.Send(t.Context(), "1", "event", time.Now(), reach),
		"email":      mail.Send(t.Context(), &Letter{ID: "1"}, reach),
		"with OAuth": withToken.Send(t.Context(), &Letter{ID: "1"}, reach),
	} {
		if !errors.Is(err, held) || connections.Load() > 0 {
			t.Errorf("%s: %v, after %d connections", name, err, connections.Load())
		}
	}

	q := newThreeDue(func(context.Context, string) error { return nil })
	q.Hold = reach.Hold
	if err := q.Pass(t.Context(), "a"); err != nil || q.sent+q.noted > 0 {
		t.Errorf("the queue has sent %d and noted %d: %v", q.sent, q.noted, err)
	}
}
