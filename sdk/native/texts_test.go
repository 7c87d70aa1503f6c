package native

import (
	"strings"
	"testing"

	"muster/client"
	"muster/client/spool"
	"muster/license"
)

// TestRemedyIsSaidOnce: errors of the Go SDK end with a remedy, and a fault has its own.
func TestRemedyIsSaidOnce(t *testing.T) {
	_, badKey := license.ParseLicenseKey("muster1abc")
	_, noKey := license.ParseLicenseKey("abc")
	for err, twice := range map[error]string{
		client.ErrNoGrant: "check in", client.ErrCredit: "connect", spool.ErrFull: "connect", spool.ErrTaken: "give",
		client.ErrServerBusy: "later", client.ErrCrowded: "later", client.ErrServerClock: "operator", badKey: "copy",
		noKey: "copy", spool.ErrHeld: "stopped",
	} {
		if text := Explain(err).Error(); strings.Count(text, twice) != 1 {
			t.Errorf("%q, want %q once", text, twice)
		}
	}
}
