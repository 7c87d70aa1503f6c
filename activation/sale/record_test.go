package sale

import (
	"encoding/json"
	"testing"
)

func TestOnlyALicenseForOwnServersSaysWhichReleaseItNeeds(t *testing.T) {
	s := newShop(t)
	for delivery, want := range map[string]bool{
		`"hosted": false`: true, `"hosted": true`: false, `"devices": true`: false,
	} {
		s.want(delivery, s.sell(`"template": "forever", `+delivery).Needs != nil, want)
	}
}

func TestLicenseWithoutServersShowsAnEmptyList(t *testing.T) {
	got, err := json.Marshal(new(Record).View("").Servers)
	if err != nil || string(got) != "[]" {
		t.Errorf("got %s, %v; want []", got, err)
	}
}
