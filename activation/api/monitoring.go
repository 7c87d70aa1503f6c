package api

import (
	"context"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"muster/activation/access"
	"muster/activation/store"
	"muster/internal/monitoring"
	"muster/internal/problems"
	"muster/internal/web"
	"muster/internal/web/rest"
)

func aliveRoute() route {
	return route{Method: "GET", Path: "/healthz", Handler: rest.Plain(monitoring.Alive, plainText),
		Summary: "Check that the process is running"}
}

func monitoringRoutes() []route {
	return []route{
		aliveRoute(),
		{Method: "GET", Path: "/readyz", Handler: plain(sayReady, plainText),
			Summary: "Check whether licenses can be signed; if not, the status is 503"},
		{Method: "GET", Path: "/metrics", Needs: access.Auditor, Handler: plain(sendMetrics, plainText),
			Summary: "Show the metrics for Prometheus"},
	}
}

func sayReady(x *apiRequest) error {
	var state SignerState
	err := x.Store.Read(x.r.Context(), func(tx *store.Tx) (err error) {
		state, err = x.signerState(tx)
		return err
	})
	switch {
	case err != nil:
		return err
	case state.Locked:
		return cannotSign(`the signing key is locked; run "muster-vendor signer unlock"`)
	case state.Stopped:
		return cannotSign("the signer has stopped after an unusual number of signatures; resume it on the page Signing key")
	}
	return web.WriteText(x.w, http.StatusOK, []byte("ready\n"))
}

func cannotSign(why string) error {
	return web.Refuse(http.StatusServiceUnavailable, "not-ready", "%s", why)
}

func sendMetrics(x *apiRequest) error {
	x.metrics.ServeHTTP(x.w, x.r)
	return nil
}

func (s *Server) metricsHandler() http.Handler {
	r := monitoring.NewRegistry(s.Version)
	r.MustRegister(monitoring.Upkeep{Backups: s.backups.Health, Problems: s.problemsForMetrics}, summaryCollector{s})
	return monitoring.Handler(r, s.Log)
}

// problemsForMetrics leaves an error of the store to the [summaryCollector].
func (s *Server) problemsForMetrics() []problems.Lasting {
	list := s.Problems.List()
	_ = s.Store.Read(context.Background(), func(tx *store.Tx) (err error) {
		list, err = s.allProblems(tx)
		return err
	})
	return list
}

var (
	descEntitlements = prometheus.NewDesc("muster_vendor_entitlements",
		"Licenses that were sold, by state.", []string{"state"}, nil)
	descSigner = prometheus.NewDesc("muster_vendor_signer_ready",
		"1 while licenses can be signed; 0: the key is locked, or the signer has stopped.", nil, nil)
	descHostsAway = prometheus.NewDesc("muster_vendor_hosts_away", "Hosts that did not answer the last request.", nil, nil)
	descHostsFull = prometheus.NewDesc("muster_vendor_hosts_nearly_full", "Hosts that are 80 % full.", nil, nil)
	descLate      = prometheus.NewDesc("muster_vendor_changes_late",
		"Licenses with a sale or change that has waited for its host for more than 10 seconds.", nil, nil)
	descUndelivered = prometheus.NewDesc("muster_vendor_messages_undelivered",
		"Emails and webhooks that finally failed in the last 7 days.", nil, nil)
	descMailRefused = prometheus.NewDesc("muster_vendor_mail_refused",
		"1 while all emails wait because the mail server has refused the login, else 0.", nil, nil)
)

// summaryCollector shows the [Summary] to Prometheus.
type summaryCollector struct{ server *Server }

func (s *Summary) gauges() map[*prometheus.Desc]float64 {
	return map[*prometheus.Desc]float64{
		descSigner: monitoring.OneIf(s.Signer.Ready), descMailRefused: monitoring.OneIf(s.MailRefused),
		descHostsAway: float64(len(s.Hosts.Away)), descHostsFull: float64(len(s.Hosts.NearlyFull)),
		descLate: float64(s.Hosts.Late), descUndelivered: float64(s.Undelivered),
	}
}

// Describe tells all that Collect may send.
func (summaryCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- descEntitlements
	for desc := range new(Summary).gauges() {
		ch <- desc
	}
}

// Collect reads one state of the store.
func (c summaryCollector) Collect(ch chan<- prometheus.Metric) {
	var s Summary
	err := c.server.Store.Read(context.Background(), func(tx *store.Tx) (err error) {
		s, err = showSummary(&apiRequest{Server: c.server}, tx)
		return err
	})
	if err != nil {
		ch <- prometheus.NewInvalidMetric(descEntitlements, err)
		return
	}
	for desc, value := range s.gauges() {
		ch <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value)
	}
	counts := map[State]int{Draft: 0, Active: 0, Suspended: 0, Revoked: 0, Ended: 0}
	for _, c := range s.States {
		counts[c.State] = c.Count
	}
	for state, n := range counts {
		ch <- prometheus.MustNewConstMetric(descEntitlements, prometheus.GaugeValue, float64(n), string(state))
	}
}
