package license

import (
	"maps"
	"testing"
)

// [VAL-1]
func TestValuesAsAMap(t *testing.T) {
	got := itemWith(t, "scan; Values: MaxCores=16, Region=EU").Values.Map()
	if want := map[string]string{"MaxCores": "16", "Region": "EU"}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := itemWith(t, "scan").Values.Map(); got != nil {
		t.Errorf("without values: got %v, want nil", got)
	}
}
