package ledger

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"muster/internal/calendar"
	"muster/license"
)

// ErrChanged means that a statement is not as its server signed it.
var ErrChanged = errors.New("the statement was changed after the server signed it; ask for the original, and have it sent as an attachment")

var statementText = license.SignedText{What: "usage statement", First: "UsageStatement", Begin: beginLine, End: endLine, SizeMax: SizeMax}

// Parse reads a statement and believes nothing of it: form, signature, the server's key, and
// that the totals are those of the tree. What mail and editors did to the text is undone first.
func Parse(data []byte) (*Statement, error) {
	s, err := parse(data)
	if err == nil || len(data) > joinedMax {
		return s, err
	}
	if whole, again := parse(lineBegins.ReplaceAll(data, []byte("\n$1$2\n$3"))); again == nil {
		return whole, nil
	}
	return nil, err
}

// joinedMax is the largest statement whose line ends are restored, bytes. Longer ones are sent as files.
const joinedMax = 1 << 20

// lineBegins finds names and signature marks, which begin a line. The signature covers words only, so added line ends do not
// matter.
var lineBegins = regexp.MustCompile(`\s*(-+(?:BEGIN|END) STATEMENT SIGNATURE-+)\s*|\s+((?:` + strings.Join(lineNames(), "|") + `):)(\s)`)

func lineNames() []string {
	names := []string{
		"UsageStatement", "Server", "Identity", "Made", "Position", "Chain", "Minutes", "Root", "Proof", "Clock", "Rewind", "Restore",
		"Reason", "Copy", "Earlier", "Item", "Hidden", "Every", "Use", "Week", "Next", "Signature",
	}
	for _, f := range new(Item).fields() {
		names = append(names, f.name)
	}
	return names
}

func parse(data []byte) (*Statement, error) {
	var first error
	for text, err := range statementText.Restorations(data) {
		var s *Statement
		if err == nil {
			s, err = read(text)
		}
		if err == nil {
			return s, nil
		}
		if first == nil || errors.Is(err, ErrChanged) {
			first = err
		}
	}
	return nil, first
}

// read reads a restored text.
func read(text string) (*Statement, error) {
	above, below, _ := strings.Cut(text, beginLine+"\n")
	fields := split(above)
	s, err := assemble(fields)
	if err != nil {
		return nil, err
	}
	signed := append(make([]byte, 0, len(signedTag)+len(text)), signedTag...)
	for f := range fields {
		signed = append(append(signed, f.name...), ':')
		for _, word := range f.words {
			signed = append(append(signed, ' '), word...)
		}
		signed = append(signed, '\n')
	}
	block, _, _ := strings.Cut(below, endLine)
	var parts strings.Builder
	for f := range split(block) {
		parts.WriteString(strings.Join(f.words, ""))
	}
	signature := parts.String()
	raw, err := base64.StdEncoding.Strict().DecodeString(signature)
	if err != nil || !ed25519.Verify(s.Server.SigningKey, signed, raw) {
		return nil, ErrChanged
	}
	w := &writer{text: signed[len(signedTag):]}
	w.sealed(signature)
	s.Text = w.text
	return s, s.check()
}

// check holds what a statement says against its tree and itself.
func (s *Statement) check() error {
	leaf, _ := s.last().Hash(nil)
	if s.Minutes < 1 || tlog.CheckRecord(s.Proof, s.Minutes, s.Root, s.Minutes-1, leaf) != nil {
		return errors.New("the totals are not those of the server's ledger: the server runs a changed program, or its data is damaged")
	}
	for i := range s.Own() {
		sum := uint64(0)
		for _, u := range i.Uses {
			if !u.Peak {
				sum += u.Total
			}
		}
		if sum != i.Totals.Uses {
			return fmt.Errorf("item %s: its projects used %d in all, and the item %d: the server runs a changed program, or its data is damaged", i.Name, sum, i.Totals.Uses)
		}
	}
	return nil
}

// field is a line of a statement.
type field struct {
	name  string
	words []string
}

var named = regexp.MustCompile(`^[A-Z][A-Za-z]*:`)

// A statement's values take far more memory than its text. A server's statement of [SizeMax] bytes stays within these.
const (
	wordsMax   = 10_000  // of a line; further ones are left out, so the signature is wrong
	itemsMax   = 1 << 16 // as on a server
	entriesMax = 400_000 // of all lists
	allDaysMax = 4 << 20 // of all uses
)

// split takes a text apart. A line without a name goes on with the one before: mail broke it. The words of a field are
// valid until the next one.
func split(text string) iter.Seq[field] {
	return func(yield func(field) bool) {
		var f field
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			if named.MatchString(line) {
				if f.name != "" && !yield(f) {
					return
				}
				f.name, line, _ = strings.Cut(line, ":")
				f.words = f.words[:0]
			}
			for word := range strings.FieldsSeq(line) {
				if len(f.words) < wordsMax {
					f.words = append(f.words, word)
				}
			}
		}
		if f.name != "" {
			yield(f)
		}
	}
}

// line takes the words of a field one by one; the first that is missing or wrong is its fault.
type line struct {
	field
	fault error
}

func (l *line) word(what string) string {
	if len(l.words) == 0 {
		l.fail(what, "is missing")
		return ""
	}
	word := l.words[0]
	l.words = l.words[1:]
	return word
}

// kept is a word for the statement. It is a copy, since a part of the text would keep all of it in memory.
func (l *line) kept(what string) string { return strings.Clone(l.word(what)) }

func (l *line) fail(what, why string) {
	if l.fault == nil {
		l.fault = fmt.Errorf("%s: the %s %s; the statement is damaged, or a newer muster made it", l.name, what, why)
	}
}

func (l *line) count(what string) uint64 {
	word := l.word(what)
	n, err := strconv.ParseUint(word, 10, 64)
	if err != nil {
		l.fail(what, fmt.Sprintf("%q is no number", word))
	}
	return n
}

// size is a count of minutes.
func (l *line) size(what string) int64 {
	n := l.count(what)
	if n > 1<<40 {
		l.fail(what, "is too large")
		return 0
	}
	return int64(n)
}

func (l *line) time(what string) int64 {
	word := l.word(what)
	t, err := license.ParseTime(word, false)
	if err != nil || t < 0 {
		l.fail(what, fmt.Sprintf("%q is no time", word))
		return 0
	}
	return t
}

// timeOrNone reads what orNone writes.
func (l *line) timeOrNone(what string) int64 {
	if len(l.words) > 0 && l.words[0] == "-" {
		l.words = l.words[1:]
		return 0
	}
	return l.time(what)
}

func (l *line) hash() Hash {
	h, err := tlog.ParseHash(l.word("hash"))
	if err != nil {
		l.fail("hash", "is not 32 bytes in base64")
	}
	return h
}

// assembly is a statement of which some lines are read.
type assembly struct {
	Statement
	uuid          string
	identity      strings.Builder
	reason        strings.Builder // of the last restore
	proof         *[]Hash         // that the lines of one go on with
	entries, days int             // so far
}

// readFields reads all lines, and believes none.
func readFields(fields iter.Seq[field]) (*assembly, error) {
	a := &assembly{}
	a.proof = &a.Proof
	var l line
	for f := range fields {
		l = line{field: f}
		a.take(&l)
		if l.fault != nil {
			return nil, l.fault
		}
		if len(a.Items) > itemsMax || a.entries > entriesMax || a.days > allDaysMax {
			return nil, errors.New("the statement has more items, uses or days than a server writes; send a new one")
		}
	}
	return a, nil
}

func hasVersion(fields iter.Seq[field]) bool {
	for first := range fields {
		return first.name == "UsageStatement" && strings.Join(first.words, " ") == version
	}
	return false
}

func assemble(fields iter.Seq[field]) (*Statement, error) {
	if !hasVersion(fields) {
		return nil, fmt.Errorf("this program reads statements of version %s; update it", version)
	}
	a, err := readFields(fields)
	if err != nil {
		return nil, err
	}
	raw, err := base64.StdEncoding.Strict().DecodeString(a.identity.String())
	if err == nil {
		var rest []byte
		if a.Server, rest, err = license.ParseServerIdentity(raw); err == nil && len(rest) > 0 {
			err = errors.New("bytes are left over")
		}
	}
	if err != nil {
		return nil, fmt.Errorf("the identity of the server: %w; the statement is damaged", err)
	}
	if uuid := a.Server.UUID().String(); uuid != a.uuid {
		return nil, fmt.Errorf("the statement is signed with the key of server %s, and says that it is of server %s", uuid, a.uuid)
	}
	return &a.Statement, nil
}

// take reads a line.
func (a *assembly) take(l *line) {
	switch l.name {
	case "Proof", "Rewind", "Restore", "Copy", "Earlier", "Use":
		a.entries++
	}
	switch l.name {
	case "UsageStatement": // see assemble
	case "Server":
		a.uuid = l.kept("UUID")
	case "Identity":
		a.identity.WriteString(l.word("identity"))
	case "Made":
		a.Made = l.time("time")
		l.gap(&a.NotKnown)
	case "Position":
		a.Position = l.count("position")
	case "Chain":
		a.Chain = l.hash()
	case "Minutes":
		a.Minutes = l.size("number")
	case "Root":
		a.Root = l.hash()
	case "Proof":
		*a.proof = append(*a.proof, l.hash())
	case "Clock":
		a.Clock = ClockSteps{l.count("number"), l.count("seconds")}
	case "Rewind":
		a.Rewinds = append(a.Rewinds, l.rewind())
	case "Restore":
		a.Restores = append(a.Restores, Restore{Time: l.time("time"), Backup: l.timeOrNone("time of the backup")})
		a.reason.Reset()
	case "Copy":
		a.Copies = append(a.Copies, Copy{Found: l.time("time"), Served: l.time("time"), Start: uint32(l.count("start"))})
	case "Earlier":
		a.Earlier = append(a.Earlier, Earlier{Made: l.time("time"), Minutes: l.size("number")})
		a.proof = &a.Earlier[len(a.Earlier)-1].Proof
	case "Item":
		a.Items = append(a.Items, l.item())
	case "Hidden":
		hidden := l.hash()
		if hidden == (Hash{}) {
			l.fail("hash", "is zero")
		}
		a.Items = append(a.Items, Item{Hidden: hidden})
	default:
		a.takeMore(l)
	}
}

// takeMore reads a line that goes on with a restore or an item.
func (a *assembly) takeMore(l *line) {
	if n := len(a.Restores); l.name == "Reason" && n > 0 {
		a.reason.WriteString(" " + strings.Join(l.words, " "))
		a.Restores[n-1].Reason = strings.TrimLeft(a.reason.String(), " ")
		return
	}
	if len(a.Items) == 0 {
		l.fail("field", "is not known")
		return
	}
	item := &a.Items[len(a.Items)-1]
	if item.Hidden != (Hash{}) {
		l.fail("field", "belongs to no item")
		return
	}
	switch {
	case l.name == "Every":
		l.period(item)
	case l.name == "Use":
		item.Uses = append(item.Uses, l.use())
	case (l.name == "Week" || l.name == "Next") && len(item.Uses) > 0:
		a.takeDays(l, &item.Uses[len(item.Uses)-1])
	default:
		l.total(item)
	}
}

func (a *assembly) takeDays(l *line, u *Use) {
	before := len(u.Days)
	switch {
	case l.name == "Week":
		l.week(u)
	case before > 0:
		l.days(u)
	default:
		l.fail("field", "is not known")
	}
	a.days += len(u.Days) - before
}

// total reads one of an item's totals, with its days.
func (l *line) total(item *Item) {
	for _, f := range item.fields() {
		if f.name == l.name {
			*f.at = l.count("number")
			l.dayCounts(item.daysOf(f.name))
			return
		}
	}
	l.fail("field", "is not known")
}

// gap reads the days that are not known, if the rest of the line names some.
func (l *line) gap(gaps *Gaps) {
	if len(l.words) == 0 || l.word("remark") != KindNotKnown {
		return
	}
	*gaps = append(*gaps, Gap{l.time("day") / calendar.DaySeconds, l.time("day") / calendar.DaySeconds})
	if len(*gaps) > DaysMax {
		l.fail("day", "is one too many")
	}
}

func (l *line) period(item *Item) {
	var err error
	if item.Every, err = license.ParseEvery(l.word("period")); err != nil {
		l.fail("period", "is not known")
	}
	item.Period = l.time("time")
	if len(l.words) > 0 {
		item.PeriodEnd = l.time("time")
	}
	if len(l.words) > 0 {
		item.PeriodUsed = l.count("number")
	}
}

// dayCounts adds the rest of the line to the days of a total, unless they are nil.
func (l *line) dayCounts(days *[]DayCount) {
	for days != nil && len(l.words) > 0 && l.fault == nil {
		*days = append(*days, DayCount{l.time("day") / calendar.DaySeconds, l.count("number")})
		if len(*days) > DaysMax {
			l.fail("day", "is one too many")
		}
	}
}

func (l *line) rewind() (r Rewind) {
	r.Found, r.From = l.time("time"), l.timeOrNone("time")
	r.To, r.Common, r.Minutes = l.time("time"), l.size("number"), l.size("number")
	return r
}

func (l *line) item() (i Item) {
	number := l.count("number")
	way := l.word("charge way")
	var err error
	if i.ChargeWay, err = license.ParseChargeWay(way); err != nil || number > 1<<32-1 {
		l.fail("charge way", fmt.Sprintf("%q is not known", way))
	}
	i.Item, i.Quota, i.Name = uint32(number), l.count("quota"), l.kept("name")
	return i
}

func (l *line) use() (u Use) {
	u.Project = l.kept("project")
	switch measure := l.word("measure"); measure {
	case "uses":
	case "peak":
		u.Peak = true
	default:
		l.fail("measure", fmt.Sprintf("%q is not known", measure))
	}
	u.Total = l.count("total")
	if len(l.words) > 0 {
		u.Module = l.kept("module")
	}
	return u
}

// week adds weeks to a use.
func (l *line) week(u *Use) {
	monday, err := time.Parse(time.DateOnly, l.word("day"))
	day := monday.Unix() / calendar.DaySeconds
	if len(u.Days) == 0 {
		u.First = day
	}
	gap := day - u.First - int64(len(u.Days))
	if err != nil || day < 0 || (day+3)%7 != 0 || gap < 0 || day-u.First > DaysMax+7 {
		l.fail("day", "is no Monday behind the one before")
		return
	}
	u.Days = append(u.Days, make([]uint64, gap)...)
	l.days(u)
}

// days adds the days of one or several weeks.
func (l *line) days(u *Use) {
	for more := true; more; more = len(l.words) > 0 && l.fault == nil {
		if len(u.Days) > DaysMax+7 {
			l.fail("week", "is one too many")
			return
		}
		for range 7 {
			u.Days = append(u.Days, l.count("number"))
		}
	}
}
