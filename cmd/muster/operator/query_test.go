package operator

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// Days and UUIDs go to the API in its own form, however they were typed, and a file for a
// spreadsheet is printed as it comes.
func TestQueries(t *testing.T) {
	var asked []string
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.URL.String())
		if strings.Contains(r.URL.RawQuery, "format=spreadsheet") {
			_, _ = w.Write([]byte("\xff\xfea\x00"))
			return
		}
		_, _ = w.Write([]byte("{}"))
	}))
	defer s.Close()
	const uuid = "0F0E0D0C-0B0A-0908-0706-050403020100"
	for _, row := range []struct{ line, want, out string }{
		{"statistics --from 25.12.2026 --to 2026-12-31 --zone UTC", "from=2026-12-25&to=2026-12-31", ""},
		{"records p reports --day 12/25/2026", "day=2026-12-25", ""},
		{"device find --search {" + strings.ToLower(uuid) + "}", "search=" + uuid, ""},
		{"device find --search gate", "search=gate", ""},
		{"statistics --zone UTC --format spreadsheet", "format=spreadsheet", "\xff\xfea\x00"},
		{"records p reports --format spreadsheet", "format=spreadsheet", "\xff\xfea\x00"},
	} {
		out, err := run(t, append(strings.Fields(row.line), "--url", s.URL, "--token", "testdata/token")...)
		if last := asked[len(asked)-1]; err != nil || !strings.Contains(last, row.want) || !strings.HasPrefix(out, row.out) {
			t.Errorf("%s: it asks %s and prints %q, %v", row.line, last, out, err)
		}
	}
	fails(t, true, "--from: \"tomorrow\" is not a day", "statistics", "--from", "tomorrow", "--url", s.URL, "--token", "testdata/token")
}
