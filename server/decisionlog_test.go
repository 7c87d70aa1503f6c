package server

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

// longestRefusal has the longest ids and texts that a line can have, except the value that was asked for.
func longestRefusal(device int) engine.Traced {
	id := strings.Repeat("x", 64)
	item := &catalog.Item{Terms: &catalog.Terms{}, License: &catalog.License{File: &license.File{LicenseID: id}}}
	item.ID = id
	return engine.Traced{
		Client: [16]byte{1, byte(device), byte(device >> 8), byte(device >> 16)}, Item: item,
		Address: netip.MustParseAddr("2001:1db8:1111:2222:3333:4444:5555:6666"), Project: &catalog.Project{ID: id[:32] + "-" + id},
		Code: protocol.ValidationMismatch, Cause: protocol.CauseSetAside,
	}
}

// countLines returns the number of refusals in a JSON log, and how many it says are left out.
func countLines(t *testing.T, log *bytes.Buffer) (logged, leftOut int) {
	for text := range strings.Lines(log.String()) {
		var line struct {
			Code    int `json:"code"`
			LeftOut int `json:"left_out"`
		}
		if err := json.Unmarshal([]byte(text), &line); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		logged, leftOut = logged+min(line.Code, 1), leftOut+line.LeftOut
	}
	return logged, leftOut
}

func TestFloodOfRefusals(t *testing.T) { // [OBS-2]
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		l := newDecisionLog(slog.New(slog.NewJSONHandler(&log, nil)))
		const seconds, perSecond, uncounted = 60, 1000, 7
		l.start(func() uint64 { return uncounted })
		time.Sleep(logWindow/2 + time.Millisecond) // the minute touches one window more
		for second := range seconds {
			for i := range perSecond {
				l.refusal(longestRefusal(second*perSecond + i))
			}
			time.Sleep(time.Second)
		}
		l.stop()
		logged, leftOut := countLines(t, &log)
		const askedMax = len(`,"asked":""`) + 2*63 // each byte may need an escape
		if size := log.Len() + logged*askedMax; size > 1_000_000 || logged < 1000 {
			t.Errorf("a minute has %d lines in %d bytes, want at least 1,000 lines in at most 1 MB", logged, size)
		}
		if want := seconds*perSecond + uncounted; logged+leftOut != want {
			t.Errorf("%d refusals are logged and %d left out, want %d together", logged, leftOut, want)
		}
	})
}

func TestRetriesLeaveRoomForOtherDevices(t *testing.T) {
	var log bytes.Buffer
	l := newDecisionLog(slog.New(slog.NewJSONHandler(&log, nil)))
	for range 2 * refusalLines {
		l.refusal(longestRefusal(1))
	}
	l.refusal(longestRefusal(2))
	l.start(func() uint64 { return 0 })
	l.stop()
	other := license.UUID(longestRefusal(2).Client).String()
	if logged, _ := countLines(t, &log); logged != deviceLines+1 || !strings.Contains(log.String(), other) {
		t.Errorf("%d lines, want %d with one for %s", logged, deviceLines+1, other)
	}
}
