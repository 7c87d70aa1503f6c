package e2e

import (
	"sync/atomic"
	"testing"
	"time"

	"muster/admin"
	"muster/client"
	"muster/engine"
	"muster/license"
	"muster/protocol"
)

func TestCorrectedClockHurtsNobody(t *testing.T) { // [SEAT-7]
	for _, step := range []time.Duration{-40 * time.Minute, 10 * time.Minute} {
		w := newWorld(t)
		key := w.importItems(item("seat", "concurrent-device", "1", license.Field{Name: "OveruseBudget", Value: "0"}))
		w.stop()
		var passed, stepped atomic.Int64
		began := time.Now().UnixNano()
		w.config.Now = func() int64 { return began + passed.Load() + stepped.Load() }
		w.config.Boot = func() time.Duration { return time.Hour + time.Duration(passed.Load()) }
		w.start()
		newDeviceGets := func(when string, want protocol.Code) {
			t.Helper()
			_, err := w.client(key, client.State{}).CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11})
			if client.CodeOf(err) != want || want == protocol.OK && err != nil {
				t.Errorf("step of %v, %s: a new device gets %v, want %v", step, when, err, want)
			}
		}
		newDeviceGets("before it", protocol.OK)
		stepped.Store(int64(step))
		newDeviceGets("after it", protocol.LimitExceeded)
		w.stop()
		w.start()
		newDeviceGets("after a restart", protocol.LimitExceeded)
		passed.Store(int64(400 * time.Second))
		newDeviceGets("after the first grant's end", protocol.OK)

		var status admin.Server
		w.call("GET", "server", nil, &status)
		if rest := time.Duration(status.Clock.CorrectionSeconds) * time.Second; (step - rest).Abs() != 4*time.Second {
			t.Errorf("%v remain of a step of %v, want 4 s less", rest, step)
		}
		var accepted admin.Clock
		w.call("POST", "server/clock", nil, &accepted)
		w.do(func(c *engine.Core) error {
			if steps := c.ClockSteps().Count; accepted.CorrectionSeconds != 0 || (steps == 1) != (step < 0) {
				t.Errorf("an accepted step of %v leaves %+v, and counts as %d steps back", step, accepted, steps)
			}
			return nil
		})
	}
}
