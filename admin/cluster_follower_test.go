package admin

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"muster/internal/web"
)

// follower is a node whose leader answers every request with the status 418.
type follower struct{ *bed }

func (f follower) Leader() http.RoundTripper { return f }

func (follower) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusTeapot, Header: http.Header{}, Body: http.NoBody}, nil
}

func TestReadThatAsksForTheLeader(t *testing.T) {
	b := newBed(t)
	config := b.config()
	config.LicenseServer = follower{b}
	handler := New(config).Handler()
	for header, want := range map[string]int{"": http.StatusOK, "true": http.StatusTeapot} {
		r, w := httptest.NewRequest(http.MethodGet, "http://localhost/api/v1/license-files", nil), httptest.NewRecorder()
		r.RemoteAddr = "127.0.0.1:4711"
		r.Header.Set("Authorization", "Bearer "+localToken)
		r.Header.Set(web.LeaderHeader, header)
		handler.ServeHTTP(w, r)
		if w.Code != want {
			t.Errorf("with the header %q, the status is %d, want %d: %s", header, w.Code, want, w.Body)
		}
	}
}
