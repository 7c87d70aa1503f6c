package e2e

import (
	"testing"

	"muster/client"
	"muster/license"
	"muster/protocol"
)

// A device that was never here is granted its first check-in on the connection of its own
// handshake, as clients written after the first PROTOCOL.md expect. Through the same ticket
// on another connection it has to show the word that it is answered. [CLI-1]
func TestFirstContactInOneMessage(t *testing.T) {
	w := newWorld(t)
	key, err := license.ParseLicenseKey(w.importItems(item("scans", "scan", "1000")))
	if err != nil {
		t.Fatal(err)
	}
	ask := func(conn *client.Conn, device byte) (got protocol.Answer) {
		t.Helper()
		r := &protocol.Request{Kind: protocol.KindCheckIn, ID: 1, Tag: 3, UUID: protocol.UUID{device}, CheckIn: &protocol.CheckIn{Product: []byte("DBR")}}
		if err := conn.Write(r); err != nil {
			t.Fatal(err)
		}
		if err := conn.Read(func(a *protocol.Answer) { got = *a }); err != nil {
			t.Fatal(err)
		}
		return got
	}
	own, err := client.Dial(t.Context(), key, protocol.UUID{1}, client.Ticket{})
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	for device := byte(1); device < 4; device++ { // a gateway's
		if a := ask(own, device); a.Kind != protocol.KindGranted {
			t.Errorf("device %d: type %d, want a grant", device, a.Kind)
		}
	}
	another, err := client.Dial(t.Context(), key, protocol.UUID{9}, own.Ticket())
	if err != nil {
		t.Fatal(err)
	}
	defer another.Close()
	if a := ask(another, 9); a.Kind != protocol.KindNoStream || a.Challenge == 0 {
		t.Errorf("on another connection: type %d, want a challenge", a.Kind)
	}
}
