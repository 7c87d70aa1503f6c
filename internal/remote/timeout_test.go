package remote

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
)

func TestTimeoutSaysWhetherServerWasReached(t *testing.T) {
	for want, reached := range map[string]bool{"was reached": true, "check the address": false} {
		synctest.Test(t, func(t *testing.T) {
			dial := func(context.Context, string, string) (net.Conn, error) {
				if !reached {
					<-t.Context().Done()
					return nil, t.Context().Err()
				}
				client, server := net.Pipe()
				go func() { _, _ = io.Copy(io.Discard, server) }()
				return client, nil
			}
			by := &http.Client{Timeout: timeout, Transport: &http.Transport{DialContext: dial}}
			c := Client{Base: "http://localhost", http: by}
			err := c.Call(t.Context(), http.MethodGet, Path("report"), nil, nil)
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}
