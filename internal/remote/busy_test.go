package remote

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"muster/internal/web"
)

// "muster import" skips its question if the preview is refused, so a busy server must end the command.
func TestBusyIsNoRefusalOfTheContent(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		web.RefuseFor(3600, http.StatusServiceUnavailable, web.KindBusy, "the server is busy").Write(w)
	}))
	defer s.Close()
	c := Client{Base: s.URL, http: s.Client()}
	err := c.Call(t.Context(), http.MethodPost, Path("license-file-preview"), nil, nil)
	if err == nil || err.Error() != "the server is busy" || errors.As(err, new(*web.Problem)) {
		t.Errorf("got %#v, want the server's sentence as a plain error", err)
	}
}
