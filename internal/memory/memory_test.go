package memory

import (
	"math"
	"testing"
)

func TestUse(t *testing.T) {
	const mb = 1_000_000
	for name, c := range map[string]struct {
		use       Use
		heapLimit int64
		near      bool
	}{
		"no limit":                 {Use{Tables: 9000 * mb, Heap: 500 * mb}, math.MaxInt64, false},
		"no tables":                {Use{Limit: 1000 * mb, Heap: 100 * mb}, 900 * mb, false},
		"tables take their share":  {Use{Limit: 1000 * mb, Tables: 699 * mb, Heap: 100 * mb}, 201 * mb, false},
		"80 % are needed":          {Use{Limit: 1000 * mb, Tables: 700 * mb, Heap: 100 * mb}, 200 * mb, true},
		"tables leave nearly none": {Use{Limit: 1000 * mb, Tables: 950 * mb, Heap: 40 * mb}, 44*mb + 16<<20, true},
	} {
		if limit, near := c.use.heapLimit(), c.use.NearLimit(); limit != c.heapLimit || near != c.near {
			t.Errorf("%s: heap limit %d and near %v, want %d and %v", name, limit, near, c.heapLimit, c.near)
		}
	}
}
