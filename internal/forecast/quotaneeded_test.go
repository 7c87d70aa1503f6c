package forecast

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestQuotaNeeded(t *testing.T) {
	for _, c := range []struct {
		needed []uint64
		want   []Step
	}{
		{nil, nil},
		{[]uint64{0, 0}, nil},
		{[]uint64{3, 3, 3}, []Step{{3, 0}}},
		{[]uint64{1, 9, 5, 5, 2, 1, 1, 1}, []Step{{9, 0}, {5, 1}, {1, 4}}},
		{[]uint64{0, 0, 7}, []Step{{7, 0}}},
	} {
		if diff := cmp.Diff(c.want, QuotaNeeded(c.needed, 1, 2, 5)); diff != "" {
			t.Errorf("%v: %s", c.needed, diff)
		}
	}
}
