package sdk_test

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// PEP 425 wants the parts of a compressed tag sorted, and PyPI plans to refuse other wheels.
func TestWheelTagsAreSorted(t *testing.T) {
	table, err := os.ReadFile("../cmd/libmuster/platforms.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(table)) {
		if row := strings.Fields(line); row[0] != "#" && !slices.IsSorted(strings.Split(row[2], ".")) {
			t.Errorf("the parts of the tag %s are not sorted", row[2])
		}
	}
}
