package pages

import (
	"encoding/json"
	"testing"
)

func TestDiff(t *testing.T) {
	before, after := json.RawMessage(`{"name":"a","quota":1000,"items":["x"],"gone":true,"same":1,"port":2525,"expiry":"2026-11-24T00:00:00Z"}`),
		json.RawMessage(`{"name":"b","quota":12000,"items":["x","y"],"same":1,"port":24465,"read":true,"graceSeconds":5,"expiry":"2027-11-24T00:00:00Z","shares":[{"item":"x","reserve":2}]}`)
	want := []DiffLine{
		{"expiry", "24 Nov 2026, 00:00:00 UTC", "24 Nov 2027, 00:00:00 UTC"}, {"gone", "yes", ""}, {"items", "x", "x, y"}, {"name", "a", "b"}, {"port", "2525", "24465"},
		{"quota", "1,000", "12,000"}, {"grace seconds", "", "5"}, {"shares", "", "item x, reserve 2"},
	}
	got := DiffOf(before, after)
	if len(got) != len(want) {
		t.Fatalf("%+v", got)
	}
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("line %d: %+v, want %+v", i, got[i], want[i])
		}
	}
	if lines := DiffOf(nil, json.RawMessage(`"no object"`)); len(lines) > 0 {
		t.Errorf("%+v", lines)
	}
}
