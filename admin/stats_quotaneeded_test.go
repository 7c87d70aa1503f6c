package admin

import (
	"math/rand/v2"
	"testing"
	"time"

	"muster/license"
	"muster/protocol"
)

// visit is the time in which a server is needed, in slots.
type visit struct{ from, to int }

// replay has servers come and go as they are needed. Who is refused tries again in each slot.
// It returns the hours in which somebody was refused.
func replay(t *testing.T, quota uint64, visits []visit, slots int) (b *bed, refused map[int]bool) {
	t.Helper()
	b, refused = newBed(t), map[int]bool{}
	var imported ImportResult
	b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText("1001", "2001", func(f *license.File) {
		item := &f.Items[1]
		item.ChargeWay, item.Quota, item.Tolerance, item.ActiveTime, item.OfflineFor = license.Server, quota, 0, 900, 0
	})), created, &imported)
	places, tag := map[int]protocol.Answer{}, uint32(0)
	send := func(who int, kind uint8) protocol.Answer {
		t.Helper()
		tag++
		at := places[who]
		r := protocol.Request{Kind: kind, ID: 1, UUID: [16]byte{1, byte(who >> 8), byte(who)}, Stream: at.Stream, Token: at.Token, Seq: at.Seq + 1, Tag: tag, Item: at.Item}
		if at.Stream == 0 {
			r.Seq = 0
		}
		if kind == protocol.KindCheckIn {
			r.CheckIn = &protocol.CheckIn{Product: []byte("DBR"), Version: 11, ChargeWay: uint8(license.Server)}
		}
		return b.device(imported.Project, r)
	}
	for slot := range slots {
		for who, v := range visits {
			if v.to == slot && places[who].Item != 0 {
				if a := send(who, protocol.KindRelease); a.Kind != protocol.KindAccepted {
					t.Fatalf("release answered %d %v", a.Kind, a.Code)
				}
			}
		}
		for who, v := range visits {
			if v.from > slot || v.to <= slot {
				continue
			}
			a := send(who, protocol.KindCheckIn)
			if a.Kind == protocol.KindRefused && a.Code == protocol.LimitExceeded {
				refused[int(b.Time.Unix()/3600)] = true
				a.Item = 0
			} else if a.Kind != protocol.KindGranted {
				t.Fatalf("check-in answered %d %v", a.Kind, a.Code)
			}
			places[who] = a
		}
		b.Time = b.Time.Add(protocol.SlotSeconds * time.Second)
	}
	return b, refused
}

// TestQuotaNeeded compares what is said of smaller quotas with what happens under them.
func TestQuotaNeeded(t *testing.T) { // [PLAN-2]
	const slots = 6 * 480 // of six days
	random := rand.New(rand.NewPCG(1, 2))
	var visits []visit
	for range 90 {
		from := random.IntN(slots)
		visits = append(visits, visit{from, min(slots-1, from+10+random.IntN(500))})
	}
	b, refused := replay(t, 100, visits, slots)
	var item Item
	b.call(localToken, "GET", "/api/v1/items/1001/device-yearly", noBody, ok, &item)
	if item.QuotaNeeded == nil || len(item.QuotaNeeded.Steps) < 3 || len(refused) > 0 {
		t.Fatalf("enough: %+v, %d refused", item.QuotaNeeded, len(refused))
	}
	t.Log(item.QuotaNeeded.Text)
	for _, s := range item.QuotaNeeded.Steps {
		_, refused := replay(t, s.Quota, visits, slots)
		if got := len(refused) * 60; got != s.Minutes {
			t.Errorf("quota %d: refused in hours of %d minutes, expected %d", s.Quota, got, s.Minutes)
		}
	}
	// Under a quota that is too small, the refusals show what would have been enough.
	most := item.QuotaNeeded.Steps[0].Quota
	b, _ = replay(t, most-3, visits, slots)
	b.call(localToken, "GET", "/api/v1/items/1001/device-yearly", noBody, ok, &item)
	if got := item.QuotaNeeded.Steps[0].Quota; got < most || got > most+3 {
		t.Errorf("with %d seats, %d would have been enough; it is %d", most-3, got, most)
	}
}

// Devices that are refused at different hours need a seat each, until they have one. [PLAN-2]
func TestQuotaNeededForAllThatWait(t *testing.T) {
	b := newBed(t)
	seats := func(revision uint32, quota uint64, status int) string {
		t.Helper()
		var imported ImportResult
		b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText("1001", "2001", func(f *license.File) {
			f.Revision, f.Items[1].Quota, f.Items[1].Tolerance = revision, quota, 0
		})), status, &imported)
		return imported.Project
	}
	enough := func(when string) {
		t.Helper()
		var item Item
		b.call(localToken, "GET", "/api/v1/items/1001/device-yearly", noBody, ok, &item)
		if got := item.QuotaNeeded.Steps[0].Quota; got != 32 {
			t.Errorf("%s: %d would have been enough, want 32: %s", when, got, item.QuotaNeeded.Text)
		}
	}
	project := seats(1, 28, created)
	for n := range byte(28) {
		b.seated(project, n)
	}
	for n := range byte(4) {
		b.Time = b.Time.Add(time.Hour)
		if a := b.device(project, yearly(100+n)); a.Code != protocol.LimitExceeded {
			t.Fatalf("device %d: %d %v", n, a.Kind, a.Code)
		}
	}
	enough("while four wait")
	seats(2, 40, ok)
	for n := range byte(4) {
		b.seated(project, 100+n)
	}
	enough("after they were served")
}
