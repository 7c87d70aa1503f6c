package front

import "testing"

func TestWhichConnectionMakesRoom(t *testing.T) { // [FLEET-2]
	const now = 100
	type state struct {
		known, hello bool
		unanswered   int
		age          int64
	}
	idle, busy := state{known: true, age: 50}, state{known: true, unanswered: 1, age: 50}
	young, silent, greeting := state{}, state{age: firstRecordSeconds}, state{hello: true, age: 10}
	for name, row := range map[string]struct {
		open []state
		want int // -1: none
	}{
		"idle longest":                   {[]state{idle, idle}, 0},
		"not one that waits":             {[]state{busy, idle}, 1},
		"a silent one before a device":   {[]state{idle, idle, silent}, 2},
		"idle before one that just came": {[]state{young, idle, idle}, 1},
		"a flood pushes out itself":      {[]state{idle, young, young}, 1},
		"a new one if all others wait":   {[]state{busy, busy, young}, 2},
		"none if all wait":               {[]state{busy, greeting}, -1},
	} {
		var order closingOrder
		places := map[*conn]int{nil: -1}
		for i, s := range row.open {
			c := &conn{hello: s.hello, unanswered: s.unanswered, opened: now - s.age}
			places[c] = i
			order.add(c)
			if s.known {
				order.authenticate(c)
			}
		}
		arrived := &conn{opened: now}
		places[arrived] = len(row.open)
		order.add(arrived)
		if got := places[order.next(arrived, now)]; got != row.want {
			t.Errorf("%s: connection %d is closed, want %d", name, got, row.want)
		}
	}
}
