package admin

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"time"

	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/web"
)

// In a cluster every node answers questions, and the one that leads makes the changes.
// A node that does not lead finds out who asks, and passes the request on over its line
// to the leader, which believes it. [HA-7]

// Headers of a request that another node passes on.
const (
	forwardedCaller = "Muster-Caller" // [accounts.Caller], JSON
	forwardedFrom   = "Muster-From"   // host:port of who asked
)

// leaderFor is how a request to a route reaches the node that leads, nil if it is answered
// here. Routes of write scope leave a mark in the audit, whatever their method.
func (a *Admin) leaderFor(rt *route) http.RoundTripper {
	reads := rt.Method == http.MethodGet || rt.Method == "" || rt.ReadOnly
	if rt.Local || reads && !rt.OnLeader && rt.Needs != access.ScopeWrite {
		return nil
	}
	if rt.Leaderless && a.leaderless() {
		return nil
	}
	return a.Leader()
}

// leaderless says that this node of a cluster sees no leader.
func (a *shared) leaderless() bool {
	return a.Leader() != nil && !a.Cluster.Follows()
}

// tellAge says how old an answer may be that this node gives without a leader.
func (a *Admin) tellAge(w http.ResponseWriter, rt *route) {
	if rt.Local {
		return
	}
	if at := a.Cluster.AsOf(); !at.IsZero() {
		w.Header().Set(web.AsOfHeader, at.UTC().Format(time.RFC3339))
	}
}

// forward passes a request on to the node that leads.
func (a *Admin) forward(w http.ResponseWriter, r *http.Request, who accounts.Caller, leader http.RoundTripper) {
	caller, err := json.Marshal(who)
	if err != nil {
		panic("admin: a caller does not marshal: " + err.Error())
	}
	proxy := &httputil.ReverseProxy{
		Transport: leader, FlushInterval: -1,
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme, p.Out.URL.Host, p.Out.Host = "http", "leader", p.In.Host
			p.Out.Header.Set(forwardedCaller, string(caller))
			p.Out.Header.Set(forwardedFrom, p.In.RemoteAddr)
			if web.IsSecure(p.In) { // cookies of this request are for TLS alone
				p.Out.Header.Set("X-Forwarded-Proto", "https")
			}
		},
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			a.notices.Tell(slog.LevelWarn, "forward", 1, "a change could not be passed on to the node that leads the cluster", "error", err)
			noLeader().Write(w)
		},
	}
	proxy.ServeHTTP(web.Patient(w), r)
}

// noLeader refuses what a node that leads has to do.
func noLeader() *web.Problem {
	return web.RefuseFor(1, http.StatusServiceUnavailable, "no-leader", "no node of the cluster leads at the moment, or it can't be reached from here; try again in a few seconds")
}

// Forwarded serves what other nodes pass on. Only they may reach it.
func (a *Admin) Forwarded() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var who accounts.Caller
		if err := json.Unmarshal([]byte(r.Header.Get(forwardedCaller)), &who); err != nil {
			web.Refuse(http.StatusBadRequest, "invalid", "a request of another node says not who asks").Write(w)
			return
		}
		r.RemoteAddr = r.Header.Get(forwardedFrom)
		a.api().ServeHTTP(w, r.WithContext(access.Vouch(web.ShareCookies(r.Context()), who)))
	})
}
