package sale

import (
	"encoding/json"
	"testing"
)

func TestLicenseWithoutServersShowsAnEmptyList(t *testing.T) {
	got, err := json.Marshal(new(Record).View("").Servers)
	if err != nil || string(got) != "[]" {
		t.Errorf("got %s, %v; want []", got, err)
	}
}
