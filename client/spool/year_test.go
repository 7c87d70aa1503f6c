package spool_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/machine"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/sdk/testserver"
)

// honest is a machine with two applications: one takes a seat, one scans.
type honest struct {
	facts machine.Facts
	uuid  license.UUID // hard-bound: it comes back after a new installation of the application [CLI-4]
	dir   string
	part  bool // it has a new one that no server knows of: another one would make another machine
}

// [SCAN-4] [CLI-13] [DEV-6] In a year, a fleet sleeps, travels, gets new network cards and disks, and its
// applications are installed again. With all terms that stop copies, and as many seats as machines, no machine is refused.
func TestHonestYear(t *testing.T) {
	proof.Long(t)
	s := must(testserver.Start())
	defer s.Close()
	const machines = 6
	bound := license.Field{Name: "Machine", Value: "bound"}
	key := s.Key()
	key.ProjectID = must(s.Import("1002",
		testserver.Item("seat", "Desk", "device-yearly", fmt.Sprint(machines), bound, license.Field{Name: "FreeCap", Value: "1"}, license.Field{Name: "Tolerance", Value: "0"}),
		testserver.Item("scan", "Reader", "scan", "100000", bound, license.Field{Name: "Credit", Value: "100"}, license.Field{Name: "OfflineFor", Value: "30d"})))
	ring := &license.KeyRing{}
	check(ring.Add(must(license.ParsePublicKey([]byte(s.VendorKey)))))

	r := rand.New(rand.NewPCG(1, 2))
	fleet := make([]*honest, machines)
	for i := range fleet {
		fleet[i] = &honest{facts: machine.Facts{{1, byte(i)}, {2}, {3, byte(i)}, {4, byte(i)}}, uuid: license.UUID{15: byte(i + 1)}, dir: t.TempDir()}
	}
	used := uint64(0)
	for week := range 52 {
		for i, m := range fleet {
			switch n := r.IntN(12); {
			case n == 0:
				check(os.RemoveAll(m.dir))
			case n < 3 && !m.part:
				m.facts[[]int{machine.MAC, machine.BoardSerial}[n-1]] = machine.Fact{5, byte(i), byte(week)}
				m.part = true
			}
			away := week > 0 && r.IntN(4) == 0
			m.part = m.part && away
			for product, count := range map[string]uint32{"Desk": 0, "Reader": 1 + r.Uint32N(20)} {
				spool.SetMachine(t, m.facts)
				sp := must(spool.Open(spool.Options{Dir: filepath.Join(m.dir, product), LicenseKey: key.String(), Vendor: ring, UUID: m.uuid, Use: client.Use{Product: product, Version: 3}}))
				if !away && !sp.Now().Before(sp.RenewAt()) || !sp.Valid() { // a new installation needs the server once
					if _, err := sp.CheckIn(context.Background()); err != nil {
						t.Fatalf("week %d, machine %d, %s: %v", week, i, product, err)
					}
				}
				if err := sp.Add("", count); err != nil || !sp.Valid() {
					t.Fatalf("week %d, machine %d, %s: valid %v, %v", week, i, product, sp.Valid(), err)
				}
				if used += uint64(count); !away {
					mustSend(t, sp)
				}
				check(sp.Close())
			}
		}
		const step = 7 * 24 * time.Hour
		check(s.Step(step))
		for _, m := range fleet {
			for _, product := range []string{"Desk", "Reader"} { // the time passes for them too, also without the server
				spool.EditState(t, filepath.Join(m.dir, product), func(state *client.State) { state.Clock += uint64(step.Milliseconds()) })
			}
		}
	}
	if counted := must(s.Uses("scan")); counted == 0 || counted > used {
		t.Errorf("%d scans are counted, %d were done", counted, used)
	}
}
