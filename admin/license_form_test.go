package admin

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/iotest"

	"muster/internal/web"
)

func TestFormKeepsRefusalAsBusy(t *testing.T) { // [OPS-6]
	busy := web.Refuse(http.StatusServiceUnavailable, "busy", "the server is busy")
	r := httptest.NewRequest("POST", "/", iotest.ErrReader(busy))
	r.Header.Set("Content-Type", "multipart/form-data; boundary=x")
	if _, err := licenseText(r); !errors.Is(err, busy) {
		t.Errorf("got %v, want %v", err, busy)
	}
}
