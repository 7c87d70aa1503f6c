package admin

import (
	"net/http"

	"muster/admin/access"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// healthAPI is what watches the process.
type healthAPI struct{ *shared }

func (a *healthAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/healthz", Handler: rest.Plain(alive, plainText),
			Summary: "Say that the process lives"},
		{Method: "GET", Path: "/readyz", Handler: rest.Plain(a.ready, plainText), Query: []string{"follower"},
			Summary: "Say whether devices are served; 503 if not. With follower=ok a node of a cluster that " +
				"follows its leader is ready too"},
		{Method: "GET", Path: "/metrics", Needs: access.ScopeMetrics, Handler: rest.Plain(a.metrics(), plainText),
			Query: []string{"name[]"}, Summary: "Metrics for Prometheus"},
	}
}

func alive(w http.ResponseWriter, _ *http.Request) error {
	return web.WriteText(w, http.StatusOK, []byte("ok\n"))
}

func (a *healthAPI) ready(w http.ResponseWriter, r *http.Request) error {
	follows := r.URL.Query().Get("follower") == "ok" && a.Cluster.Follows()
	if !a.isReady() && !follows {
		return web.Refuse(http.StatusServiceUnavailable, "not-ready", "%s", a.Condition().Text)
	}
	return web.WriteText(w, http.StatusOK, []byte("ready\n"))
}

func (a *healthAPI) metrics() func(http.ResponseWriter, *http.Request) error {
	handler := a.Metrics.Handler(a.Log)
	return func(w http.ResponseWriter, r *http.Request) error {
		handler.ServeHTTP(w, r)
		return nil
	}
}
