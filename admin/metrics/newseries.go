package metrics

import (
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// newSeries shows a new series of decisions as 0 once to each scraper, because increase() and rate() ignore the first
// value of a series [OBS-1]. Exporting all codes from the start would cost 30 series per project, and Prometheus
// ignores created timestamps by default.
//
// A scraper is identified by its connection, which Prometheus keeps. One that reconnects for each scrape gets 0 until
// the series is no longer new.
type newSeries struct {
	source prometheus.Gatherer

	mu      sync.Mutex              // held during a scrape, so that scrapes have an order
	latest  time.Time               // of any scrape; at first the start
	scraped map[string]time.Time    // the latest scrape of each recent connection
	absent  map[[2]string]time.Time // the last scrape without a series, by code and project
}

// newFor is how long a series counts as new. It exceeds the longest usual scrape interval, 2 minutes. An older series
// keeps its value, or a new Prometheus would take its whole count for an increase.
const newFor = 3 * time.Minute

// scraperHeader comes with each scrape of Prometheus and compatible agents. Other readers get the plain counts.
const scraperHeader = "X-Prometheus-Scrape-Timeout-Seconds"

func trackNewSeries(source prometheus.Gatherer) *newSeries {
	return &newSeries{
		source: source, latest: time.Now(), scraped: map[string]time.Time{}, absent: map[[2]string]time.Time{},
	}
}

// gathererFor returns the metrics that answer a request.
func (s *newSeries) gathererFor(r *http.Request) prometheus.Gatherer {
	if r.Header.Get(scraperHeader) == "" {
		return s.source
	}
	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) { return s.scrape(r.RemoteAddr) })
}

func (s *newSeries) scrape(connection string) ([]*dto.MetricFamily, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	families, err := s.source.Gather()
	now := time.Now()
	for _, f := range families {
		if f.GetName() == decisionsName {
			s.zeroUnseen(f.Metric, s.scraped[connection], now)
		}
	}
	s.latest, s.scraped[connection] = now, now
	maps.DeleteFunc(s.scraped, func(_ string, at time.Time) bool { return now.Sub(at) >= newFor })
	return families, err
}

// zeroUnseen sets the new series to 0 that a scraper's previous scrape did not have.
func (s *newSeries) zeroUnseen(series []*dto.Metric, previous, now time.Time) {
	for _, m := range series {
		key := [2]string{m.Label[0].GetValue(), m.Label[1].GetValue()}
		if s.absent[key].IsZero() {
			s.absent[key] = s.latest
		}
		if absent := s.absent[key]; now.Sub(absent) < newFor && !previous.After(absent) {
			m.Counter.Value = new(0.0)
		}
	}
}
