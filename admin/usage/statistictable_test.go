package usage

import (
	"net/http/httptest"
	"strings"
	"testing"
)

// download returns the header with the file name of a statistic, and its content. Spreadsheets are in UTF-16, whose
// zero bytes are left out.
func (s *site) download(query string) (disposition, content string) {
	s.t.Helper()
	w := httptest.NewRecorder()
	s.must(s.statistics(query).Write(w, httptest.NewRequest("GET", "/?"+query, nil), s.Catalog()))
	return w.Header().Get("Content-Disposition"), strings.ReplaceAll(w.Body.String(), "\x00", "")
}

func TestStatisticAsATable(t *testing.T) { // [STAT-2]
	s := busySite(t)
	for query, want := range map[string]struct{ file, content string }{
		"format=csv":         {"muster-uses.csv", "time,OCR,QR,(none)\n2026-11-23T00:00:00Z,0,10,3\n"},
		"format=spreadsheet": {"muster-uses-2026-11-23-to-2026-11-24", "day\tOCR\tQR\tno module\r\n2026-11-23\t"},

		"format=spreadsheet&item=L/a&project=lab&measure=devices": {"muster-devices-Scanner-lab-2026", "day\tDevices"},
		"format=spreadsheet&measure=authorizations":               {"muster-authorizations", "day\tAuthorizations\r"},
	} {
		file, content := s.download("days=2&" + query)
		wantPart(t, query, file, want.file)
		wantPart(t, query, content, want.content)
	}
}

func TestLabelOfALine(t *testing.T) {
	s := busySite(t)
	for query, want := range map[string]string{
		"project=lab":                      "QR",
		"project=shop":                     "no module",
		"measure=authorizations":           "Check-ins",
		"measure=denials":                  "120 limit exceeded",
		"measure=new-devices&item=L/a":     "New devices",
		"measure=concurrency&project=shop": "M/a",
	} {
		answer := s.statistics(query)
		wantEqual(t, query, answer.Label(&answer.Series[0], DescriptionIn(s.Catalog())), want)
	}
}
