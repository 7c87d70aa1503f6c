package proof

import (
	"slices"
	"testing"
)

func TestSweepsAreWholeWithoutBudget(t *testing.T) {
	t.Setenv(timeVariable, "")
	all := []int{0, 1, 2, 3, 4}
	if got := Sample(len(all), 2); !slices.Equal(got, all) {
		t.Errorf("Sample gives %v, want %v", got, all)
	}
	if got := Deal(all, 2); !slices.Equal(got[0], all) || !slices.Equal(got[1], all) {
		t.Errorf("Deal gives %v, want %v twice", got, all)
	}
}

func TestSamplesDiffer(t *testing.T) {
	t.Setenv(timeVariable, "1s")
	all, seen := []int{0, 1, 2, 3, 4}, map[int]bool{}
	for range 200 {
		got := Sample(len(all), 2)
		if len(got) != 2 || got[0] >= got[1] {
			t.Fatalf("Sample gives %v, want two rising numbers", got)
		}
		seen[got[0]], seen[got[1]] = true, true
		hands := Deal(all, 2)
		dealt := slices.Sorted(slices.Values(slices.Concat(hands...)))
		if len(hands[0]) != 3 || !slices.Equal(dealt, all) {
			t.Fatalf("Deal gives %v, want each of %v once, in even parts", hands, all)
		}
	}
	if len(seen) != len(all) {
		t.Errorf("200 samples have only %v, want all of %v", seen, all)
	}
}
