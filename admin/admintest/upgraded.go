package admintest

import (
	"compress/gzip"
	"crypto/ed25519"
	"embed"
	"encoding/json"
	"testing"
	"time"

	"muster/engine"
	"muster/license"
)

// recordings are journals from before demand, refusals and use by device were counted. The engine of 1.3 wrote them
// as it did beside a node of 1.1. Today's engine can't write them again.
//
//go:embed testdata/*.json.gz
var recordings embed.FS

type recording struct {
	VendorKey  string
	SigningKey ed25519.PublicKey
	End        time.Time
	Entries    []struct {
		Time int64
		Body []byte
	}
}

// Upgraded makes a server with the state of a recording, one day after its end. It has no private keys.
func Upgraded(t testing.TB, name string) *Server {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("recording %s: %v", name, err)
		}
	}
	file, err := recordings.Open("testdata/" + name + ".json.gz")
	check(err)
	text, err := gzip.NewReader(file)
	check(err)
	var r recording
	check(json.NewDecoder(text).Decode(&r))
	vendor, err := license.ParsePublicKey([]byte(r.VendorKey))
	check(err)
	ring := &license.KeyRing{}
	check(ring.Add(vendor))

	s := newServer(r.SigningKey, ring)
	for i, e := range r.Entries {
		check(s.Core.Replay(uint64(i+1), e.Time, e.Body))
	}
	check(s.Core.Start(uint64(len(r.Entries))))
	s.Time = r.End.AddDate(0, 0, 1)
	check(s.Do(t.Context(), func(*engine.Core) error { return nil }))
	return s
}
