package engine

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/license"
)

// sites makes projects on the first item, each with a device that has a grant.
func (b *bed) sites(n int) (devices []*unit) {
	for range n {
		var p *catalog.Project
		b.edit(func(c *Core) (err error) {
			if p, err = c.Edit.CreateProject("2001", "", fmt.Sprint("Site ", len(c.Edit.Current().Projects))); err == nil {
				p, err = c.EditProject(p.ID, catalog.ProjectEdit{Items: []uint32{1}})
			}
			return err
		})
		devices = append(devices, b.worker(p))
	}
	return devices
}

// An hour's peak has the seats that were held when it began, also of a share whose turn comes later. [STAT-1]
func TestPeaksOpenInSeveralBatches(t *testing.T) {
	b := newBed(t)
	b.imported("1", []string{"ChargeWay", "device-yearly", "Quota", "1000"})
	devices := b.sites(2*choresPerBatch + 1)
	for _, interrupt := range []func(){
		b.recover,
		func() { b.tick(time.Hour) },
		func() { devices[len(devices)-1].release() },
	} {
		b.tick(time.Hour)
		hour := Hour.At(b.now.Unix())
		if !b.core.HasChores() {
			t.Fatal("one batch has opened all peaks")
		}
		interrupt()
		for b.tick(0); b.core.HasChores(); {
			b.tick(0)
		}
		for _, d := range devices {
			if peak := b.core.Series(Scope{d.p.Ordinal, 1}, Concurrency, Hour, hour, hour)[0].Values[0]; peak != 1 {
				t.Fatalf("project %s has a peak of %d, want 1", d.p.ID, peak)
			}
		}
	}
}

func TestOneProjectCostsNoMoreAmongMany(t *testing.T) {
	b := newBed(t)
	b.imported("1", endless)
	d := b.sites(seriesStep)[7]
	b.batch(func() {
		b.core.Decide([]Decision{{Request: d.reportRequest(3), Project: d.p.Ordinal, Generation: d.p.Generation}})
		if n := len(b.core.shares.touchedShares); n != 1 {
			t.Errorf("a report publishes %d shares", n)
		}
	})
	q := NewSeriesQuery(Scope{Project: d.p.Ordinal}, Uses, Day, b.core.day(), b.core.day())
	if !q.Step(b.core) || q.Lines[0].Values[0] != 3 {
		t.Errorf("one step has read %v, want all 3 uses", q.Lines)
	}
}

// A wide sum goes through the rows of its time, and a narrow one looks them up. [STAT-6]
func TestSumsByItem(t *testing.T) {
	for _, projects := range []int{3, seriesStep + 1} {
		b := newBed(t)
		b.imported("1", endless)
		b.worker(b.imported("2", endless)).report(7)
		devices := b.sites(projects)
		devices[0].report(100)
		b.tick(24 * time.Hour)
		devices[0].report(2)
		devices[1].report(3)
		for days, want := range [][]uint64{{0, 5, 0}, {0, 105, 7}} {
			q := NewSeriesQuery(Scope{}, Uses, Day, b.core.day()-uint32(days), b.core.day())
			q.ByItem = make([]uint64, len(want))
			for !q.Step(b.core) {
			}
			if !slices.Equal(q.ByItem, want) || (q.scan != nil) != (projects > seriesStep) {
				t.Errorf("%d projects: got %v, by a scan: %v; want %v", projects, q.ByItem, q.scan != nil, want)
			}
		}
	}
}

// A new period begins without a sum only if nothing was dated ahead, also before a restart. [PER-1]
func TestNewPeriodHasUsesDatedAhead(t *testing.T) {
	for _, restart := range []bool{false, true} {
		b := newBed(t)
		next := time.Unix(license.EveryMonth.PeriodAt(0, b.now.Unix()).To, 0)
		b.tick(next.Sub(b.now) - time.Minute)
		d := b.worker(b.imported("1", []string{"Every", "month"}))
		d.useAt(b.now, b.now, next)
		if restart {
			b.recover()
		}
		b.tick(2 * time.Minute)
		d.useAt(b.now)
		if got := b.item(1).Usage.Uses.Load(); got != 2 {
			t.Errorf("restart %v: the new month has %d uses, want 2", restart, got)
		}
	}
}
