package usage

import (
	"slices"
	"testing"
)

func TestWaits(t *testing.T) {
	for _, c := range []struct {
		name string
		all  []attempt
		want []wait
	}{
		{"served at once", []attempt{{5, true}}, nil},
		{"asks three times", []attempt{{5, false}, {12, false}, {20, false}}, []wait{{5, 30, false}}},
		{"served in the end", []attempt{{5, false}, {12, false}, {20, true}, {25, true}}, []wait{{5, 20, true}}},
		{"gives up and comes back", []attempt{{5, false}, {40, false}}, []wait{{5, 15, false}, {40, 50, false}}},
		{"gives up and is served later", []attempt{{5, false}, {40, true}}, []wait{{5, 15, false}}},
	} {
		if got := waitsOf(c.all, 10); !slices.Equal(got, c.want) {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}
