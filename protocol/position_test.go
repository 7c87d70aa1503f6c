package protocol

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A report may show the position of the server's ledger. One without it is as long as before.
func TestReportShowsPosition(t *testing.T) {
	r := exampleRequests()[2].message
	plain := AppendRequest(nil, &r)
	if n := len(values(t, plain)); n != 9 {
		t.Errorf("a report without a position has %d fields", n)
	}
	r.Position = bytes.Repeat([]byte{0xc3}, 44)
	if diff := cmp.Diff(r, decodeRequest(t, AppendRequest(nil, &r)), sameText); diff != "" {
		t.Errorf("(-sent +read):\n%s", diff)
	}
}
