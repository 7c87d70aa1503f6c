package forecast

import (
	"fmt"
	"testing"
)

func TestUncut(t *testing.T) { // [STAT-7]
	for name, c := range map[string]struct {
		daily  []uint64
		ranOut []int
		want   string
	}{
		"enough quota":          {[]uint64{5, 0, 9}, nil, "[5 0 9] true"},
		"until the use resumes": {[]uint64{9, 9, 4, 0, 0, 2, 3}, []int{2}, "[9 9 9 9 9 9 3] true"},
		"weekends stay quiet":   {[]uint64{4, 9, 0, 0, 9, 9, 9, 9, 1, 0, 0, 0}, []int{8}, "[4 9 0 0 9 9 9 9 9 0 0 9] true"},
		"no whole day":          {[]uint64{7, 0, 0, 0}, []int{0, 1, 3}, "[7 7 0 7] false"},
	} {
		ranOut := make([]bool, len(c.daily))
		for _, day := range c.ranOut {
			ranOut[day] = true
		}
		if got := fmt.Sprint(Uncut(c.daily, ranOut)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestUsualMonthHasAllItsWorkingDays(t *testing.T) {
	daily := []uint64{9, 9, 9, 9, 9, 0, 0, 9, 9, 900, 9, 9, 0, 0, 9, 9, 9, 9, 9, 0, 0}
	if got := Usual(daily, 31); got != 23*9 {
		t.Errorf("got %d, want %d", got, 23*9)
	}
}
