package main

import (
	"regexp"
	"testing"

	"muster/internal/hashcost"
	"muster/internal/testing/proof"
)

func init() { hashcost.Lower() }

func TestHosted(t *testing.T) { // [HOST-3], [HOST-5]
	proof.Long(t)
	code, out, errs := call(t, "hosted", "--sales", "24", "--days", "50", "--pause", "4", "--starts", "1")
	if code != exitOK {
		t.Fatalf("code %d, %s%s", code, out, errs)
	}
	for _, event := range []string{"renewals", "refunds", "freed seats", "expiries", "reports", "refusals of a full license"} {
		if !regexp.MustCompile(`\n +[1-9]\d* ` + event + `\n`).MatchString(out) {
			t.Errorf("no %s in\n%s", event, out)
		}
	}
}
