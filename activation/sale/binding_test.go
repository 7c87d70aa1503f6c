package sale

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"muster/license"
)

type servers = []license.UUID

// activated is a license for up to two servers, with one move.
func activated(on ...license.UUID) *Record {
	return &Record{State: Active, ServersMax: 2, MovesMax: 1, Servers: on, Revision: uint32(min(len(on), 1))}
}

func TestOnlyLeavingAServerCostsAMove(t *testing.T) {
	hosted := activated()
	hosted.Hosting = &HostState{}
	for _, c := range []struct {
		name    string
		license *Record
		to      servers
		want    string
	}{
		{"the first activation", activated(), servers{serverA}, "activated: 0 moves, 1 left, revision 1"},
		{"the same server", activated(serverA), servers{serverA}, "unchanged: 0 moves, 1 left, revision 1"},
		{"one more server", activated(serverA), servers{serverB, serverA}, "added: 0 moves, 1 left, revision 2"},
		{"another server", activated(serverA), servers{serverB}, "moved: 1 moves, 0 left, revision 2"},
		{"one server less", activated(serverA, serverB), servers{serverB}, "moved: 1 moves, 0 left, revision 2"},
		{"away from the host", hosted, servers{serverA, serverB}, "moved: 1 moves, 0 left, revision 1"}, // [HOST-7]
	} {
		b, err := c.license.Bind(Servers(JoinServers(c.to)))
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		got := fmt.Sprintf("%s: %d moves, %d left, revision %d", b.Outcome, b.Moves, b.Left, b.Revision)
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
		if b.Last == nil || !slices.Equal(b.Last, c.license.Servers) {
			t.Errorf("%s: got the former servers %#v, want a list of %v", c.name, b.Last, c.license.Servers)
		}
	}
}

func TestRefusedActivations(t *testing.T) {
	for want, change := range map[string]func(*Record){
		"is not ready yet":                   func(e *Record) { e.State = Draft },
		"is suspended, so it can't be":       func(e *Record) { e.State = Suspended },
		"is for single devices":              func(e *Record) { e.Devices = true },
		"is for 1 server;":                   func(e *Record) { e.ServersMax = 1 },
		"needs 1 move, and 0 of 1 is left":   func(e *Record) { e.Moves = 1 },
		"is hosted by your vendor, and has ": func(e *Record) { e.Moves, e.Hosting = 1, &HostState{} },
	} {
		e := activated(serverA)
		change(e)
		_, err := e.Bind(Servers(JoinServers(servers{serverB, serverC})))
		wantRefusal(t, "a move to two servers", err, want)
	}
}

func TestNearlyKnownServerMayBeMistyped(t *testing.T) {
	mistyped := serverA
	mistyped[5]++
	for to, want := range map[license.UUID]int{mistyped: 1, serverA: 0, serverB: 0} {
		b, err := activated(serverA).Bind(Servers(to.String()))
		if err != nil {
			t.Fatal(err)
		}
		if len(b.Warnings) != want {
			t.Errorf("%s: got the warnings %q, want %d", to, b.Warnings, want)
		}
	}
}

func TestServersAreAListOrAText(t *testing.T) {
	for text, want := range map[string]Servers{`["a", "b"]`: "a\nb", `"a and b"`: "a and b"} {
		var got Servers
		if err := json.Unmarshal([]byte(text), &got); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", text, got, err, want)
		}
	}
}
