package ledger

import (
	"bytes"
	"slices"
	"testing"
)

// statementLines are all kinds of lines of a statement.
const statementLines = `UsageStatement: 1
Server: 1C12D97B-04FC-8A8D-7FE7-34E5AFC9ADC1
Identity: AQAAAA
Made: 2026-12-31T12:00:00Z
Position: 4711
Chain: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
Minutes: 3
Root: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
Proof: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
Clock: 2 86400
Rewind: 2026-12-31T12:00:00Z - 2026-12-30T12:00:00Z 0 7
Restore: 2026-12-31T11:00:00Z 2026-12-30T11:00:00Z
Reason: the disk broke
Earlier: 2026-11-30T12:00:00Z 2
Proof: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
Hidden: AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
Item: 2 scan 5000 100001/scans
Uses: 8
Disputed: 9
Use: 200001-1 uses 8 QR
Week: 2026-12-28 0 3 5 0 0 0 0
Item: 3 device-yearly 50 100001/seats
Use: - peak 7
Week: 2026-12-14 0 0 7 0 0 0 0
Week: 2026-12-28 0 6 5 0 0 0 0
`

// FuzzStatement: any text is refused, or read and written back unchanged.
func FuzzStatement(f *testing.F) {
	f.Add(statementLines)
	if _, err := readFields(split(statementLines)); err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = Parse([]byte(text))
		a, err := readFields(split(text))
		if err != nil {
			return
		}
		s := &a.Statement
		s.Server.SigningKey = make([]byte, 32)
		_ = s.check()
		_ = s.Notes()
		_ = s.Since(s)
		first, second := &writer{}, &writer{}
		s.writeBody(first)
		again, err := readFields(split(string(first.text)))
		if err != nil {
			t.Fatalf("%v in\n%s", err, first.text)
		}
		again.Statement.writeBody(second)
		if !bytes.Equal(first.text, second.text) {
			t.Fatalf("written as\n%s\nand then as\n%s", first.text, second.text)
		}
	})
}

// Weeks that follow each other share lines, and come back as they were.
func TestWeeksAreShort(t *testing.T) {
	for _, days := range [][]uint64{
		{0, 0, 1},
		{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23},
		append(make([]uint64, 30), 5, 5, 5, 5, 5, 5, 5, 5, 5),
		slices.Repeat([]uint64{18_000_000_000_000_000_000}, 30),
	} {
		u := Use{Project: "-", First: 20_000, Days: days}
		w := &writer{}
		u.weeks(w)
		got := Use{}
		for f := range split(string(w.text)) {
			l := &line{field: f}
			if len(f.name)+len(f.words) == 0 {
				continue
			}
			if f.name == "Week" {
				l.week(&got)
			} else {
				l.days(&got)
			}
			if l.fault != nil {
				t.Fatal(l.fault)
			}
		}
		for i, n := range days {
			if at := u.First + int64(i) - got.First; n != 0 && (at < 0 || at >= int64(len(got.Days)) || got.Days[at] != n) {
				t.Errorf("%d uses on day %d came back as %v from\n%s", n, i, got, w.text)
			}
		}
	}
}
