package metrics

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"muster/protocol"
)

// refusingServer serves the metrics of a project that has refused some devices with code 106.
type refusingServer struct {
	t       *testing.T
	handler http.Handler
	refused uint64
}

func newRefusingServer(t *testing.T) *refusingServer {
	s, ledger, registry := &refusingServer{t: t}, source(), Empty()
	ledger.Tallies = func(visit func(uint32, protocol.Code, uint64)) {
		if s.refused > 0 {
			visit(1, protocol.ProductMismatch, s.refused)
		}
	}
	registry.MustRegister(NewLedgerCollector(ledger))
	s.handler = registry.Handler(slog.Default())
	return s
}

var refusedSample = regexp.MustCompile(`muster_decisions_total\{code="106".*\} (\d+)|$`)

// shows checks the value that a scraper gets some seconds later. "" stands for no series.
func (s *refusingServer) shows(connection, want string) {
	s.t.Helper()
	time.Sleep(5 * time.Second)
	r, w := httptest.NewRequest("GET", "/metrics", nil), httptest.NewRecorder()
	if connection != "curl" {
		r.RemoteAddr = connection
		r.Header.Set(scraperHeader, "10")
	}
	s.handler.ServeHTTP(w, r)
	if got := refusedSample.FindStringSubmatch(w.Body.String())[1]; got != want {
		s.t.Errorf("%s got %q, want %q", connection, got, want)
	}
}

func TestNewSeriesBeginAtZero(t *testing.T) { // [OBS-1]
	for name, story := range map[string]func(*refusingServer){
		"each of two scrapers gets one 0": func(s *refusingServer) {
			s.shows("a", "")
			s.shows("b", "")
			s.refused = 3
			s.shows("a", "0")
			s.shows("a", "3")
			s.shows("b", "0")
			s.shows("b", "3")
		},
		"refusals before the first scrape after a start": func(s *refusingServer) {
			s.refused = 3
			s.shows("a", "0")
			s.shows("a", "3")
		},
		"other readers get the count, and take no 0 away": func(s *refusingServer) {
			s.refused = 3
			s.shows("curl", "3")
			s.shows("a", "0")
		},
		"a scraper that always reconnects gets the count later": func(s *refusingServer) {
			s.refused = 3
			s.shows("a1", "0")
			s.shows("a2", "0")
			time.Sleep(newFor)
			s.shows("a3", "3")
		},
		"old refusals are no increase for a new Prometheus": func(s *refusingServer) {
			s.refused = 3
			time.Sleep(newFor)
			s.shows("a", "3")
		},
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { story(newRefusingServer(t)) }) })
	}
}
