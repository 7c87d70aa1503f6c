package ledger

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"muster/internal/calendar"
	"muster/license"
)

// A statement as text. A line is a name, a colon and words:
//
//	UsageStatement: 1                      version
//	Server: UUID
//	Identity: base64                       what the UUID stands for, in parts
//	Made: 2026-12-31T12:00:00Z
//	Made: TIME not-known FIRST LAST        the line is repeated for each [Gap]
//	Position: 4711                         journal entry
//	Chain: base64
//	Minutes: 1234                          head of the tree
//	Root: base64
//	Proof: base64                          one hash a line
//	Clock: 2 86400                         earlier clocks that were accepted, seconds in all
//	Rewind: FOUND FROM TO COMMON MINUTES   see [Rewind]; FROM may be "-"
//	Restore: TIME BACKUP                   BACKUP may be "-"
//	Reason: text                           of the restore, in parts
//	Copy: FOUND SERVED START               see [Copy]
//	Earlier: TIME MINUTES                  then its Proof lines
//	Item: 1 scan 5000 LICENSE/ITEM         number, charge way, quota, name
//	Hidden: base64                         in the place of an item of another vendor
//	Uses: 120                              totals of the item; those that are 0 are left out
//	Withdrawn: 9 2026-12-28 4 2026-12-30 5 this total and NotReported have days; for more days, the line is repeated
//	Every: month FROM TO USED              the present period, see [Item]; USED or both last words may be missing
//	Use: 100-1 uses 120 QR                 project, "uses" or "peak", total, module
//	Week: 2026-12-28 0 3 5 0 0 0 0         weeks from this Monday on; those without use are left out
//	Next: 7 0 4 2 0 0 0                    the weeks after that
//
// and then the signature between two lines of their own. No line that a server writes is longer
// than mail leaves alone. What is signed are the words, so blanks and blank lines don't matter.
//
// Released readers refuse a line that they don't know, but skip further words. So additions go to the end of a line.
const (
	version    = "1"
	beginLine  = "-----BEGIN STATEMENT SIGNATURE-----"
	endLine    = "-----END STATEMENT SIGNATURE-----"
	partLength = 60
	lineLength = 72 // of weeks
	signedTag  = "muster usage statement 1\x00"
)

// SizeMax bounds a statement, bytes.
const SizeMax = 16 << 20

// weekBytes is what a week of a use takes, with some ten thousand scans a day.
const weekBytes = 64

// DaysFor is how many days back a statement with so many uses goes: 400, or what fills half of
// its size. The other half is for totals and proofs.
func DaysFor(uses int) int64 {
	return max(7, min(DaysMax, SizeMax/2/weekBytes*7/int64(max(uses, 1))))
}

// Sign writes the statement as text, signed with the key of its server.
func (s *Statement) Sign(sign func(message []byte) []byte) []byte {
	w := &writer{}
	s.write(w)
	signature := sign(append([]byte(signedTag), w.text...))
	w.sealed(base64.StdEncoding.EncodeToString(signature))
	return w.text
}

// sealed ends a text with its signature.
func (w *writer) sealed(signature string) {
	w.text = append(w.text, beginLine+"\n"...)
	w.parts("Signature", signature)
	w.text = append(w.text, endLine+"\n"...)
}

type writer struct{ text []byte }

func (w *writer) line(name string, words ...any) {
	w.text = append(append(w.text, name...), ':')
	for _, word := range words {
		w.text = fmt.Append(append(w.text, ' '), word)
	}
	w.text = append(w.text, '\n')
}

// parts writes a long word in several lines.
func (w *writer) parts(name, word string) {
	for ; len(word) > partLength; word = word[partLength:] {
		w.line(name, word[:partLength])
	}
	w.line(name, word)
}

func (w *writer) hashes(name string, hashes []Hash) {
	for _, h := range hashes {
		w.line(name, h)
	}
}

func (s *Statement) write(w *writer) {
	w.line("UsageStatement", version)
	w.line("Server", s.Server.UUID())
	w.parts("Identity", base64.StdEncoding.EncodeToString(s.Server.AppendBinary(nil)))
	s.writeBody(w)
}

// writeBody writes the lines after those that name the server.
func (s *Statement) writeBody(w *writer) {
	w.line("Made", license.FormatTime(s.Made))
	for _, g := range s.NotKnown.views() {
		w.line("Made", license.FormatTime(s.Made), KindNotKnown, g.First, g.Last)
	}
	w.line("Position", s.Position)
	w.line("Chain", s.Chain)
	w.line("Minutes", s.Minutes)
	w.line("Root", s.Root)
	w.hashes("Proof", s.Proof)
	if s.Clock != (ClockSteps{}) {
		w.line("Clock", s.Clock.Count, s.Clock.Seconds)
	}
	for _, r := range s.Rewinds {
		w.line("Rewind", license.FormatTime(r.Found), orNone(r.From), license.FormatTime(r.To), r.Common, r.Minutes)
	}
	for _, r := range s.Restores {
		w.line("Restore", license.FormatTime(r.Time), orNone(r.Backup))
		w.sentence("Reason", r.Reason)
	}
	for _, c := range s.Copies {
		w.line("Copy", license.FormatTime(c.Found), license.FormatTime(c.Served), c.Start)
	}
	for _, e := range s.Earlier {
		w.line("Earlier", license.FormatTime(e.Made), e.Minutes)
		w.hashes("Proof", e.Proof)
	}
	for i := range s.Items {
		s.Items[i].write(w)
	}
}

// orNone is a time, or "-" for 0.
func orNone(unix int64) string {
	if unix == 0 {
		return "-"
	}
	return license.FormatTime(unix)
}

// sentence writes words in several lines, without invisible characters: package license removes these when it reads a text, and
// the signature would no longer match.
func (w *writer) sentence(name, text string) {
	line := ""
	for _, word := range strings.Fields(strings.Map(visible, strings.ToValidUTF8(text, ""))) {
		if line != "" && len(line)+1+len(word) > partLength {
			w.line(name, line)
			line = ""
		}
		line = strings.TrimLeft(line+" "+word, " ")
	}
	if line != "" {
		w.line(name, line)
	}
}

func visible(r rune) rune {
	if unicode.Is(unicode.Cf, r) || unicode.IsControl(r) && !unicode.IsSpace(r) {
		return -1
	}
	return r
}

func (i *Item) write(w *writer) {
	if i.Hidden != (Hash{}) {
		w.line("Hidden", i.Hidden)
		return
	}
	w.line("Item", i.Item, i.ChargeWay, i.Quota, i.Name)
	if i.Every != 0 {
		i.writePeriod(w)
	}
	for _, f := range i.fields() {
		if days := i.daysOf(f.name); days != nil && len(*days) > 0 {
			w.total(f.name, *f.at, *days)
		} else if *f.at != 0 {
			w.line(f.name, *f.at)
		}
	}
	for _, u := range i.Uses {
		measure := "uses"
		if u.Peak {
			measure = "peak"
		}
		if u.Module == "" {
			w.line("Use", u.Project, measure, u.Total)
		} else {
			w.line("Use", u.Project, measure, u.Total, u.Module)
		}
		u.weeks(w)
	}
}

func (i *Item) writePeriod(w *writer) {
	words := []any{i.Every, license.FormatTime(i.Period)}
	if i.PeriodEnd != 0 || i.PeriodUsed != 0 {
		words = append(words, license.FormatTime(i.PeriodEnd))
	}
	if i.PeriodUsed != 0 {
		words = append(words, i.PeriodUsed)
	}
	w.line("Every", words...)
}

// total writes a total with its days.
func (w *writer) total(name string, total uint64, days []DayCount) {
	for some := range slices.Chunk(days, 2) {
		words := []any{total}
		for _, d := range some {
			words = append(words, dateOf(d.Day), d.Count)
		}
		w.line(name, words...)
	}
}

// weeks writes the weeks in which there was use.
func (u *Use) weeks(w *writer) {
	line := 0 // where that of the week before begins; 0: it was left out
	var buffer []byte
	for monday := u.First - (u.First+3)%7; monday < u.First+int64(len(u.Days)); monday += 7 {
		week, used := buffer[:0], false
		for day := monday; day < monday+7; day++ {
			n := uint64(0)
			if i := day - u.First; i >= 0 && i < int64(len(u.Days)) {
				n = u.Days[i]
			}
			week, used = strconv.AppendUint(append(week, ' '), n, 10), used || n != 0
		}
		buffer = week
		switch {
		case !used:
			line = 0
			continue
		case line > 0 && len(w.text)-line+len(week) <= lineLength:
			w.text = w.text[:len(w.text)-1] // it goes on
		case line > 0:
			line = len(w.text)
			w.text = append(w.text, "Next:"...)
		default:
			line = len(w.text)
			start := time.Unix(monday*calendar.DaySeconds, 0).UTC()
			w.text = start.AppendFormat(append(w.text, "Week: "...), time.DateOnly)
		}
		w.text = append(append(w.text, week...), '\n')
	}
}
