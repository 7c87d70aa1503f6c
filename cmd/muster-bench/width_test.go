package main

import (
	"regexp"
	"runtime"
	"testing"

	"muster/internal/testing/proof"
)

func TestWidth(t *testing.T) { // [SOLD-5]
	proof.Long(t)
	code, out, errs := call(t, "width", "--muster", muster(t), "--customers", "4", "--rounds", "1")
	if code != exitOK {
		t.Fatalf("code %d, %s%s", code, out, errs)
	}
	topics := []string{"report of a month", "alert check", "slowest page of the portal", "use by device, .*: slowest page"}
	if runtime.GOOS == "linux" {
		topics = append(topics, "memory", "longest step in the decider", "a batch, with all projects on one item")
	}
	for _, topic := range topics {
		if !regexp.MustCompile(`\n` + topic + ` +\d`).MatchString(out) {
			t.Errorf("no figure for %q in\n%s", topic, out)
		}
	}
}

func TestSizes(t *testing.T) {
	proof.Long(t)
	code, out, errs := call(t, "sizes", "--days", "1")
	if code != exitOK || !regexp.MustCompile(`a device with a seat\n +after +1 days: +\d{2,3} bytes`).MatchString(out) {
		t.Errorf("code %d, %s%s", code, out, errs)
	}
}
