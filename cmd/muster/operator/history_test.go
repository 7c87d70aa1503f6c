package operator

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestCommandsShowLostHistory(t *testing.T) { // [SOLD-5]
	const lost = `{"knownFrom": "2026-11-24"}`
	for _, c := range []struct{ command, answer, want string }{
		{"report", `{"items": [{"notKnown": ["used"]}]}`, "not known"},
		{"statistics", `{"times": [0], "series": [{"values": [0]}], "notKnown": [{}]}`, "not known"},
		{"records p denials", lost, "23 Nov 2026 and earlier"},
		{"device refused", lost, "23 Nov 2026 and earlier"},
		{"status", `{"ready": true, "limits": [{"warning": "Raise it."}]}`, "Raise it."},
		{"alerts show", `{"met": [{"advice": "Raise it."}]}`, "Raise it."},
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, c.answer)
		}))
		out, beside, err := runBoth(t, append(strings.Fields(c.command), "--url", s.URL, "--token", "testdata/token")...)
		if err != nil || !strings.Contains(out+beside, c.want) {
			t.Errorf("%s: got %q, %v; want %q", c.command, out+beside, err, c.want)
		}
		s.Close()
	}
}
