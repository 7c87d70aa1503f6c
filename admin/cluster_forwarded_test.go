package admin

import (
	"net/http"
	"testing"
)

// behindNode makes all requests come from another node, which names this caller.
func (b *bed) behindNode(caller string) {
	leader := b.admin.Forwarded()
	b.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set(forwardedCaller, caller)
		r.Header.Set(forwardedFrom, r.RemoteAddr)
		leader.ServeHTTP(w, r)
	})
}

// An older node takes a new route for an open one, and a node that is behind may believe in a revoked token. The
// leader gives each caller the same as without that node. [HA-14]
func TestLeaderChecksRights(t *testing.T) {
	for name, named := range map[string]string{
		"anonymous": `{"Name": "anonymous"}`,
		"a token":   `{"Name": "local", "Scope": "write", "Token": 99}`,
	} {
		for _, caller := range accessCallers() {
			t.Run(caller.name+" named as "+name, func(t *testing.T) {
				b := newBed(t)
				b.behindNode(named)
				b.walk(&caller)
			})
		}
	}
}

// Only the other node knows the token of its own machine.
func TestLeaderBelievesLocalTokenOfNode(t *testing.T) {
	b := newBed(t)
	b.behindNode(`{"Name": "local", "Scope": "write"}`)
	b.call("the-other-machines-token", "GET", "/api/v1/tokens", body{}, http.StatusOK, nil)
}
