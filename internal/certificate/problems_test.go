package certificate

import (
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"muster/internal/notices"
	"muster/internal/problems"
	"muster/internal/testing/proof"
)

// No client connects in this test: an idle port has to warn too.
func TestProblemsOfGivenCertificate(t *testing.T) { // [ACT-3]
	t.Chdir(t.TempDir())
	now, log := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC), slog.New(slog.DiscardHandler)
	put := func(cert, key *authority) {
		err := errors.Join(os.WriteFile("c.pem", []byte(cert.pem()), 0o600), os.WriteFile("k.pem", []byte(key.keyPEM(t)), 0o600))
		if err := errors.Join(err, os.Chtimes("c.pem", now, now)); err != nil {
			t.Fatal(err)
		}
	}
	c := Config{Cert: "c.pem", Key: "k.pem", Log: log, Notices: notices.New(log), Problems: &problems.Board{}}
	c.Now = func() int64 { return now.UnixNano() }
	after := func(days int, words string, urgent bool) {
		t.Helper()
		now = now.AddDate(0, 0, days)
		proof.Until(t, "the problem is: "+words, func() bool {
			list := c.Problems.List()
			if words == "none" {
				return len(list) == 0
			}
			return len(list) == 1 && strings.Contains(list[0].String(), words) && list[0].Urgent == urgent
		})
	}
	first := (*authority)(nil).issue(t, "first", now)
	put(first, first)
	if _, _, err := c.TLS(); err != nil {
		t.Fatal(err)
	}
	after(65, "none", false)
	after(10, "ends on 2027-03-01: put a renewed one into c.pem", false)
	second := (*authority)(nil).issue(t, "second", now)
	put(second, first)
	after(0, "was changed, and can't be read", false)
	after(20, "has ended", true)
	put(second, second)
	after(0, "none", false)
}
