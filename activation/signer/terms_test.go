package signer

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestTermsInJSON(t *testing.T) {
	for object, want := range map[string]string{
		`{"Values": {"Region": "EU", "MaxCores": 16}}`:     "map[Values:Region=EU, MaxCores=16]",
		`{"Values": [{"A": true}, "B=2"]}`:                 "map[Values:A=true, B=2]",
		`{"Values": {"V": 1.10, "Id": 12345678901234567}}`: "map[Values:V=1.10, Id=12345678901234567]",
		`{"Values": "A=1", "Values": "B=2"}`:               "map[Values:A=1, B=2]",
		`{"Values": "A=1\nB=2"}`:                           "map[Values:A=1, B=2]",
		`{"Modules": "1D;QR\u200b"}`:                       "map[Modules:1D, QR]",
		`{"Quota": 5.0, "Versions": [10, 11]}`:             "map[Quota:5 Versions:10, 11]",
		`null`:                                             "map[]",
		`{"Quota": 5, "Quota": 50}`:                        "Quota is given twice",
		`{"Values": {"A": "1, B=2"}}`:                      "several values",
		`{"Values": {"A": null}}`:                          "A needs one text",
		`{"Values": {"A": [1]}}`:                           "A needs one text",
		`{"Modules": {"QR": true}}`:                        "Modules: expected a text",
		`{"Quota": null}`:                                  "Quota: expected a text",
		`[]`:                                               "cannot unmarshal array",
	} {
		var terms Terms
		err := json.Unmarshal([]byte(object), &terms)
		got := fmt.Sprint(terms.Spelled())
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", object, got, want)
		}
	}
}
