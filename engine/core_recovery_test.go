package engine

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/engine/table"
	"muster/internal/testing/proof"
	"muster/protocol"
)

// objectData is the catalog as it is stored.
func (b *bed) objectData() map[catalog.ObjectKey]string {
	data := map[catalog.ObjectKey]string{}
	for kind := range 256 {
		for _, id := range b.core.ObjectIDs(catalog.ObjectKind(kind)) {
			key := catalog.ObjectKey{Kind: catalog.ObjectKind(kind), ID: id}
			data[key] = string(b.core.Object(key))
		}
	}
	return data
}

// state is everything else that a restart must bring back.
func (b *bed) state() (pages [Tables][]table.Page, held []uint64) {
	for id := range uint8(Tables) {
		t := b.core.Tables().Table(id)
		for n := range t.Pages() {
			p := *t.Page(uint32(n))
			p.Seal()
			pages[id] = append(pages[id], p)
		}
	}
	for _, st := range b.core.shares.items {
		if st != nil {
			held = append(held, st.held)
		}
	}
	return pages, held
}

func (b *bed) mustEqual(pages [Tables][]table.Page, held []uint64) {
	b.t.Helper()
	gotPages, gotHeld := b.state()
	for id := range pages {
		if len(gotPages[id]) != len(pages[id]) {
			b.t.Fatalf("table %d has %d pages, want %d", id, len(gotPages[id]), len(pages[id]))
		}
		for n := range pages[id] {
			if gotPages[id][n] != pages[id][n] {
				b.t.Fatalf("table %d page %d differs after recovery", id, n)
			}
		}
	}
	if len(held) != len(gotHeld) {
		b.t.Fatalf("%d items, want %d", len(gotHeld), len(held))
	}
	for i := range held {
		if held[i] != gotHeld[i] {
			b.t.Errorf("item %d holds %d seats, want %d", i, gotHeld[i], held[i])
		}
	}
}

// A start reads ahead what reports will change: it has to know how long they are.
func TestReadsAheadOfReports(t *testing.T) {
	var body []byte
	for lines := range 4 {
		e := reportEffect{lines: make([]protocol.Line, lines)}
		body = e.append(body)
	}
	reports := len(body)
	body = (&linkEffect{}).append(body)
	if n := New(Config{}).prefetchReports(body); n != reports {
		t.Errorf("%d bytes are taken for reports, there are %d", n, reports)
	}
}

// TestRecoverAtAnyMoment drives random traffic with fuzzy checkpoints, stops at
// random moments, in the middle of a pass too, and wants the very same pages.
func TestRecoverAtAnyMoment(t *testing.T) {
	proof.Slow(t)
	for seed := range uint64(20) {
		b := newBed(t)
		b.limit(limitsOf(seed))
		r := rand.New(rand.NewPCG(seed, 1))
		p := b.imported("1", []string{"ChargeWay", "device-daily", "Quota", "150"}, []string{"Product", "DLS", "Quota", "5000"}, []string{"Product", "DCV", "ChargeWay", "concurrent-device", "Quota", "2"})
		var devices []*unit
		passing, done := false, CheckpointStart{}
		for step := range 1500 {
			b.now = b.now.Add(time.Duration(r.IntN(120)) * time.Second)
			if seed%2 == 1 && r.IntN(100) == 0 { // rows become old enough to be reused
				b.now = b.now.Add(time.Duration(r.IntN(40*24)) * time.Hour)
			}
			b.randomStep(r, p, &devices)
			if r.IntN(60) == 0 {
				b.wantLabels(p, r.IntN(4) != 0)
			}
			if r.IntN(300) == 0 {
				b.now = b.now.Add(-time.Duration(r.IntN(60*24)) * time.Hour)
				b.edit(func(c *Core) error { return c.SetBack(b.now.UnixNano()) })
			}
			if r.IntN(60) == 0 {
				name := fmt.Sprint("renamed at step ", step)
				b.edit(func(c *Core) error { _, err := c.EditProject(p.ID, catalog.ProjectEdit{Name: &name}); return err })
			}
			switch {
			case !passing && r.IntN(40) == 0:
				done, passing = b.beginCheckpoint(), true
			case passing && b.checkpointStep(1+r.IntN(2)):
				b.from, b.rows, passing = done.Index, done.Rows, false
			}
			if r.IntN(150) == 0 || step == 1499 {
				pages, held := b.state()
				objects := b.objectData()
				b.recover()
				b.core.passTo(b.now)
				b.mustEqual(pages, held)
				if !maps.Equal(objects, b.objectData()) {
					t.Fatal("the catalog differs after recovery")
				}
				passing = false
			}
		}
	}
}

// passTo ends the seats that a batch without effects has ended on the leader.
func (c *Core) passTo(now time.Time) {
	c.Look(now.UnixNano())
	c.shares.pass()
}

// limitsOf are tiny in most seeds. [SOLD-5]
func limitsOf(seed uint64) Config {
	n := uint32(seed % 4)
	return Config{DevicesMax: 20 * n, CountersMax: 100 * n, RecordsMax: 3 * n, UseRowsMax: 25 * n, RefusedMax: 4 * n}
}

func (b *bed) randomStep(r *rand.Rand, p *catalog.Project, devices *[]*unit) {
	if r.IntN(100) == 0 {
		b.edit(func(c *Core) error { return c.CountUseByDevice(r.IntN(5) != 0) })
	}
	if len(*devices) == 0 || r.IntN(5) == 0 {
		d := b.device(p)
		if len(*devices) > 0 && r.IntN(4) == 0 { // another application on the same machine
			d.uuid = (*devices)[r.IntN(len(*devices))].uuid
		}
		*devices = append(*devices, d)
	}
	d := (*devices)[r.IntN(len(*devices))]
	switch n := r.IntN(10); {
	case d.item == 0 || n < 3:
		in := want([]string{"DBR", "DLS", "DCV", "unknown"}[r.IntN(4)])
		if r.IntN(2) == 0 {
			in.Label = []byte([]string{"", "gate-3", strings.Repeat("x", protocol.LabelMax)}[r.IntN(3)])
		}
		d.checkIn(in)
	case n == 3:
		d.release()
	default:
		request := d.reportRequest(uint32(r.IntN(9)))
		request.Lines[0].Slot -= r.Uint32N(20_000) // late, at times too late
		switch a := d.send(request); a.Kind {
		case protocol.KindAccepted:
			d.seq = a.Seq
		case protocol.KindNoStream: // as after labels were allowed: the device asks for its place
			ask := d.change(protocol.KindCheckIn)
			ask.Seq, ask.CheckIn = 0, d.asked
			d.take(d.send(ask))
		}
	}
}

func TestUnknownEffectIsRefused(t *testing.T) {
	b := newBed(t)
	c := New(b.config())
	if err := c.Replay(1, 0, []byte{99}); err == nil {
		t.Error("an unknown effect was replayed")
	}
	for n := range 30 {
		if err := New(b.config()).Replay(1, 0, append([]byte{effReport}, make([]byte, n)...)); n < 30 && err == nil {
			t.Errorf("a report effect of %d bytes was replayed", n)
		}
	}
}
