package engine

import (
	"crypto/ed25519"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/protocol"
)

const poolModules = 20

// fleet renews the grants of many devices in a scattered order, each grant once in a slot.
type fleet struct {
	*bed
	project uint32
	devices []protocol.Request
	asks    []*protocol.CheckIn // the modules, or one request without
	items   []uint32            // by which reports name them
	each    int                 // how many of them a device holds
	next    int
	batch   []Decision
	memory  Answers
	buffer  []byte
}

const fleetBatch = 1000

// newFleet has floating seats, or with each above zero so many modules of a pool for each device.
func newFleet(t testing.TB, devices, each int) *fleet {
	f := &fleet{bed: newBed(t), each: max(each, 1), batch: make([]Decision, fleetBatch), buffer: make([]byte, 0, 4<<20)}
	f.limit(Config{DevicesMax: uint32(2 * devices)})
	terms := []string{"ChargeWay", "concurrent-device", "OveruseBudget", "0"}
	f.asks = []*protocol.CheckIn{wantModules()}
	if each > 0 {
		var costs []string
		f.asks = nil
		for n := range poolModules {
			name := fmt.Sprintf("Module%02d", n)
			costs, f.asks = append(costs, name+"=5"), append(f.asks, wantModules(name))
		}
		terms = []string{"ChargeWay", "concurrent-instance", "Tokens", strings.Join(costs, ", ")}
	}
	p := f.imported("1", append(terms, "Quota", "1000000000"))
	f.project, f.items = p.Ordinal, make([]uint32, len(f.asks))
	for _, in := range f.asks {
		in.KnownCert = f.item(1).ProofFor(in.Terms).ID
	}
	for range devices {
		f.devices = append(f.devices, protocol.Request{UUID: f.device(p).uuid})
	}
	for range devices * f.each / fleetBatch {
		f.step(protocol.KindCheckIn)
	}
	return f
}

// step decides and signs one batch, and returns how long that took.
func (f *fleet) step(kind uint8) time.Duration {
	round := len(f.devices) * f.each
	device := func(i int) int { return (f.next + i) * 7919 % len(f.devices) } // a prime, so that none comes twice
	module := func(i int) int { return (device(i) + (f.next+i)%round/len(f.devices)) % len(f.asks) }
	for i := range f.batch {
		r := f.devices[device(i)]
		r.Kind, r.Tag, r.Seq = kind, rand.Uint32(), r.Seq+min(r.Stream, 1)
		if kind == protocol.KindCheckIn {
			r.CheckIn = f.asks[module(i)]
		} else {
			r.Item, r.Lines = f.items[module(i)], []protocol.Line{{Slot: f.slot(), Count: 1}}
		}
		f.batch[i] = Decision{Request: r, Project: f.project, Greeted: true, Memory: &f.memory}
		f.batch[i].Generation = f.core.Catalog().ProjectAt(f.project).Generation
	}
	f.memory.Reset()
	began := time.Now()
	f.core.Begin(f.now.UnixNano(), f.buffer)
	f.core.Decide(f.batch)
	f.core.Close()
	f.core.SignGrants(func(statement []byte) []byte { return ed25519.Sign(f.signing, statement) })
	f.core.Publish()
	took := time.Since(began)
	for i := range f.batch {
		f.take(device(i), module(i), f.batch[i].Answer())
	}
	if kind == protocol.KindCheckIn {
		f.now = f.now.Add(protocol.SlotSeconds * time.Second * fleetBatch / time.Duration(round))
	}
	f.next += fleetBatch
	return took
}

func (f *fleet) take(device, module int, a protocol.Answer) {
	r := &f.devices[device]
	switch a.Kind {
	case protocol.KindGranted:
		r.Stream, r.Token, r.Seq, f.items[module] = a.Stream, a.Token, a.Seq, a.Item
	case protocol.KindAccepted:
		r.Seq = a.Seq
	default:
		f.t.Fatalf("got an answer of type %d with the code %v", a.Kind, a.Code)
	}
}

// BenchmarkTokenPool compares a pool of 20 modules with floating seats, for 100,000 devices that hold 3 modules or all.
// Both take turns batch by batch, and the ratio is that of their medians.
func BenchmarkTokenPool(b *testing.B) {
	for _, each := range []int{3, poolModules} {
		b.Run(fmt.Sprint(each, "-modules"), func(b *testing.B) {
			floating, pool := newFleet(b, 100_000, 0), newFleet(b, 100_000, each)
			b.Run("check-in", func(b *testing.B) { compareFleets(b, floating, pool, protocol.KindCheckIn) })
			b.Run("report", func(b *testing.B) { compareFleets(b, floating, pool, protocol.KindReport) })
		})
	}
}

func compareFleets(b *testing.B, floating, pool *fleet, kind uint8) {
	var times [2][]time.Duration
	for b.Loop() {
		times[0], times[1] = append(times[0], floating.step(kind)), append(times[1], pool.step(kind))
	}
	var median [2]float64
	for i, list := range times {
		slices.Sort(list)
		median[i] = float64(list[len(list)/2]) / fleetBatch
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median[0], "ns/floating")
	b.ReportMetric(median[1], "ns/pool")
	b.ReportMetric(median[1]/median[0], "ratio")
}

func TestPoolAllocatesByTheBatch(t *testing.T) {
	f := newFleet(t, fleetBatch, 3)
	for range 6 {
		f.step(protocol.KindCheckIn)
	}
	if allocs := testing.AllocsPerRun(30, func() { f.step(protocol.KindCheckIn) }); allocs > 100 {
		t.Errorf("%v allocations in a batch of %d check-ins, want 100 at most", allocs, fleetBatch)
	}
	equal(t, "the tokens", f.held(1), fleetBatch*3*5)
}
