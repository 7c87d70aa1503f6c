package engine

import (
	"slices"
	"strconv"
	"testing"

	"muster/engine/catalog"
	"muster/protocol"
)

func (d *unit) view() *DeviceView {
	d.b.t.Helper()
	v, err := d.b.core.Device(d.uuid)
	if err != nil {
		d.b.t.Fatal(err)
	}
	return v
}

// crowd checks many new devices in with one batch, and returns the requests.
func (b *bed) crowd(p *catalog.Project, n int, in func(i int) *protocol.CheckIn) []Decision {
	requests := make([]Decision, n)
	for i := range requests {
		r := protocol.Request{Kind: protocol.KindCheckIn, UUID: b.device(p).uuid, Tag: uint32(i), CheckIn: in(i)}
		requests[i] = Decision{Request: r, Project: p.Ordinal, Generation: p.Generation, Greeted: true}
	}
	b.batch(func() { b.core.Decide(requests) })
	return requests
}

func anyDevice(int) *protocol.CheckIn { return want("DBR") }

// Devices wait while the operator's question is answered, so a long table is read in steps.
func TestTablesOfDevicesAreReadInSteps(t *testing.T) {
	b := newBed(t)
	b.limit(Config{DevicesMax: 2 * deviceScanRows})
	p := b.imported("1", slices.Concat(nodeLocked, []string{"Quota", strconv.Itoa(deviceScanRows + 1)}))
	b.crowd(p, deviceScanRows+1, anyDevice)
	c, all := b.core, &DeviceFilter{}
	for name, step := range map[string]func(from uint32) uint32{
		"FindDevices": func(from uint32) uint32 {
			_, next := c.FindDevices(&DeviceFilter{Blocked: true}, from, 10)
			return next
		},
		"CountDevices":  func(from uint32) uint32 { return c.CountDevices(all, from, &DeviceCounts{}) },
		"SortDevices":   func(from uint32) uint32 { return c.SortDevices(all, from, &FirstDevices{Limit: 10}) },
		"CountContacts": func(from uint32) uint32 { return c.CountContacts(0, from, map[uint32]uint64{}) },
	} {
		equal(t, name+": the row after the first step", step(0), deviceScanRows)
		equal(t, name+": the row after the second step", step(deviceScanRows), 0)
	}

	found, next := c.FindDevices(all, 0, 10)
	equal(t, "the devices within a limit of 10", len(found), 10)
	equal(t, "the row after them", next, 10)

	const refused = 600
	b.crowd(p, refused, anyDevice)
	first, next := c.Refusals(0, 0)
	rest, _ := c.Refusals(0, next)
	if next == 0 || len(first)+len(rest) != refused {
		t.Errorf("got %d and %d refusals, want %d in two steps", len(first), len(rest), refused)
	}
}

func TestDevicesAreSortedByName(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", nil)
	b.wantLabels(p, true)
	for _, label := range []string{"", "desk", "Bench", "atrium"} {
		d := b.device(p)
		d.name(label)
		d.in(p).name(label) // a second application is no second device
		if label == "atrium" {
			b.block(d)
		}
	}
	for _, row := range []struct {
		filter DeviceFilter
		want   []string
	}{{DeviceFilter{}, []string{"atrium", "Bench", "desk", ""}}, {DeviceFilter{Blocked: true}, []string{"atrium"}}} {
		first := FirstDevices{Order: ByName, Limit: 10}
		b.core.SortDevices(&row.filter, 0, &first)
		var got []string
		for _, v := range b.core.DevicesSorted(&first) {
			got = append(got, v.Name())
		}
		if !slices.Equal(got, row.want) {
			t.Errorf("%+v: got %q, want %q", row.filter, got, row.want)
		}
	}
}

func TestHolderIsListedOnceWithItsFirstDay(t *testing.T) {
	b := newBed(t)
	p, d := b.fullItem(nodeLocked, 1)
	b.tick(3 * aDay)
	d[0].in(p).mustCheckIn()
	var got []Holder
	b.core.Holders(1, 0, func(h *Holder) { got = append(got, *h) })
	if len(got) != 1 || got[0].FirstSeen != start.Truncate(aDay).Unix() || got[0].LastSeen != b.now.Unix() {
		t.Errorf("got %+v, want one holder, seen first on %v and last on %v", got, start, b.now)
	}
}

func TestFirstApplicationIsFoundAfterARestart(t *testing.T) { // [CLI-9]
	b := newBed(t)
	p, d := b.fullItem(nodeLocked, 1)
	d[0].in(p).mustCheckIn()
	b.recover()
	equal(t, "the streams", len(d[0].view().Streams), 2)
	var counts DeviceCounts
	b.core.CountDevices(&DeviceFilter{}, 0, &counts)
	equal(t, "the devices", counts, DeviceCounts{All: 1, Held: 1})
}
