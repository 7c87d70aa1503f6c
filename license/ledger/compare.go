package ledger

import (
	"fmt"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"muster/internal/calendar"
	"muster/internal/words"
)

// Finding is something about a statement that its reader should know.
type Finding struct {
	Kind string `json:"kind"` // a stable word for programs
	// Wrong says that the server's counts can't be relied on until somebody explains this.
	Wrong bool   `json:"wrong"`
	Text  string `json:"text"` // the finding in words
}

// Kinds of findings.
const (
	KindContinues   = "continues"    // the ledger goes on from that of the last statement
	KindOtherServer = "other-server" // it is a statement of another server
	KindOlder       = "older"        // it was made before the last one
	KindUnproven    = "unproven"     // too many statements were made since the last one
	KindRewound     = "rewound"      // the server no longer has minutes of the last statement
	KindForked      = "forked"       // the ledger is not the one of the last statement
	KindMissing     = "missing"      // minutes were left out of it
	KindLess        = "less"         // a count is lower than it was
	KindRestored    = "restored"     // a device knew more than the server, and the operator said why
	KindUnexplained = "unexplained"  // a device knew more than the server
	KindWithheld    = "withheld"     // devices have receipts for more than it has
	KindCopied      = "copied"       // two copies of the server's data served at the same time
	KindClockBack   = "clock-back"   // the operator accepted earlier clocks
	KindDisputed    = "disputed"     // counts above a ceiling [SCAN-3]
	KindWithdrawn   = "withdrawn"    // counts that the operator rejected after they were counted
	KindNotReported = "not-reported" // counts that devices took and did not report [SCAN-4]
	KindUnlimited   = "unlimited"    // applications that do not hold to the license's Credit
	KindAboveQuota  = "above-quota"  // more was used than is licensed
	KindNotKnown    = "not-known"    // the use of some days is not known
)

// Since holds a statement against the last one that the vendor has of the same server [LEDG-2].
func (s *Statement) Since(last *Statement) []Finding {
	f := s.continues(last)
	if f.Kind == KindOtherServer || f.Kind == KindOlder {
		return []Finding{f}
	}
	list := append([]Finding{f}, s.less(last)...)
	for i := range list {
		list[i].Wrong = list[i].Wrong && f.Kind != KindRestored // it follows from that
	}
	return list
}

func (s *Statement) continues(last *Statement) Finding {
	wrong := func(kind, format string, a ...any) Finding { return Finding{kind, true, fmt.Sprintf(format, a...)} }
	server, before := s.Server.UUID(), last.Server.UUID()
	at := slices.IndexFunc(s.Earlier, func(e Earlier) bool { return e.Made == last.Made && e.Minutes == last.Minutes })
	if at < 0 {
		at = slices.IndexFunc(s.Earlier, func(e Earlier) bool { return e.Made == last.Made })
	}
	same := s.Minutes == last.Minutes && s.Root == last.Root
	proven := same || at >= 0 && s.Earlier[at].Minutes == last.Minutes && tlog.CheckTree(s.Earlier[at].Proof, s.Minutes, s.Root, last.Minutes, last.Root) == nil
	switch {
	case proven && server != before:
		return Finding{KindContinues, false, fmt.Sprintf("The ledger goes on from that of the last statement, of %s. Server %s is another node of the same cluster.", date(last.Made), server)}
	case proven:
		return Finding{KindContinues, false, fmt.Sprintf("The ledger goes on from that of the last statement, of %s.", date(last.Made))}
	case server != before:
		return wrong(KindOtherServer, "This is a statement of server %s. The last one is of server %s.", server, before)
	case s.Made < last.Made:
		return wrong(KindOlder, "This statement was made at %s. You already have one of %s.", date(s.Made), date(last.Made))
	case at >= 0 && s.Earlier[at].Minutes < last.Minutes:
		return wrong(KindMissing, "The ledger lacks %s of use that the last statement covers.",
			words.Plural(last.Minutes-s.Earlier[at].Minutes, "minute", "minutes"))
	case at >= 0:
		return wrong(KindForked, "The ledger was replaced: it is not the one that the last statement, of %s, was taken from.", date(last.Made))
	case len(s.Earlier) == EarlierMax && s.Earlier[0].Made > last.Made:
		return wrong(KindUnproven, "The server has made more than %d statements since the last one that you have, of %s, so this one proves nothing about it. Ask for one of the statements in between.", EarlierMax, date(last.Made))
	}
	text := fmt.Sprintf("The server was put back to an older copy of its data: it does not know any more that it made the last statement, of %s.", date(last.Made))
	if reason := s.restored(last.Made); reason != "" {
		return Finding{KindRestored, false, text + " " + reason}
	}
	return wrong(KindRewound, "%s", text)
}

// restored says which backup the operator restored in the place of a time, and why; "" if none.
func (s *Statement) restored(lost int64) string {
	for _, r := range s.Restores {
		switch {
		case r.Backup-60 > lost || r.Time < lost: // a minute has the time of its last entry
		case r.Backup == 0:
			return fmt.Sprintf("The operator accepted at %s that all counts were lost.", date(r.Time))
		case r.Reason == "":
			return fmt.Sprintf("The operator put it back at %s, and gave no reason.", date(r.Time))
		default:
			return fmt.Sprintf("The operator put it back at %s, and gave this reason: %q.", date(r.Time), r.Reason)
		}
	}
	return ""
}

// EarlierMax is how many earlier statements a statement proves to go on from.
const EarlierMax = 100

// mayFall are the counts that go down when something is settled.
var mayFall = []string{"Disputed", "SetAside", "NotReported"}

// less finds counts that went down: the sums of all history never do.
func (s *Statement) less(last *Statement) (list []Finding) {
	items := map[uint32]*Item{}
	for i := range s.Own() {
		items[i.Item] = i
	}
	for before := range last.Own() {
		item := items[before.Item]
		if item == nil || item.Name != before.Name {
			list = append(list, Finding{KindLess, true, fmt.Sprintf("Item %s is in the last statement and not in this one.", before.Name)})
			continue
		}
		now, was := item.fields(), before.fields()
		for f := range now {
			if !slices.Contains(mayFall, now[f].name) && *now[f].at < *was[f].at {
				list = append(list, Finding{KindLess, true, fmt.Sprintf("%s of item %s are %d, and were %d in the last statement.", now[f].name, before.Name, *now[f].at, *was[f].at)})
			}
		}
	}
	return list
}

// Notes are what a statement says by itself, beside its counts: rewinds, earlier clocks, disputed
// counts and use above the quota.
func (s *Statement) Notes() (list []Finding) {
	for _, r := range s.Rewinds {
		list = append(list, s.Explain(&r))
	}
	for _, c := range s.Copies {
		list = append(list, Finding{KindCopied, true, c.Text() + " Each of them serves the whole quota: ask the operator."})
	}
	if s.Clock.Count > 0 {
		list = append(list, Finding{KindClockBack, false, fmt.Sprintf("The operator has accepted an earlier clock: "+
			"the server's time went back %s, by %.1f days in all. Licenses may have lasted that much longer.",
			words.Plural(s.Clock.Count, "time", "times"), float64(s.Clock.Seconds)/calendar.DaySeconds)})
	}
	for item := range s.Own() {
		if item.Disputed+item.Accepted+item.Rejected > 0 {
			list = append(list, Finding{KindDisputed, false, fmt.Sprintf("Item %s: devices reported more than one device can use. The operator accepted %d of it and rejected %d; %d are not decided.", item.Name, item.Accepted, item.Rejected, item.Disputed)})
		}
		if item.Withdrawn > 0 {
			list = append(list, Finding{KindWithdrawn, true, fmt.Sprintf("Item %s: the operator rejected %d after they were counted. They draw no quota: ask for the reason.", item.Name, item.Withdrawn)})
		}
		list = append(append(list, item.credits()...), item.aboveQuota(s.NotKnown)...)
	}
	return append(list, s.NotKnown.findings()...)
}

// Text says what a device has told.
func (c *Copy) Text() string {
	return fmt.Sprintf("Another copy of the server's data served devices at the same time, last at %s. A device told it so at %s.", date(c.Served), date(c.Found))
}

// credits say what became of uses that were set aside for devices.
func (i *Item) credits() (list []Finding) {
	if i.NotReported > 0 {
		list = append(list, Finding{KindNotReported, false, fmt.Sprintf("Item %s: %d were set aside for devices that did not report them before their grants ended. They count as used.", i.Name, i.NotReported)})
	}
	if i.Unlimited > 0 {
		list = append(list, Finding{KindUnlimited, false, fmt.Sprintf("Item %s: %s went to applications "+
			"that do not hold to the term Credit. They could use more than was set aside, and not report it. "+
			"Build them with a newer SDK.",
			i.Name, words.Plural(i.Unlimited, "grant", "grants"))})
	}
	return list
}

// restoresSince names the backups that were restored, whether or not a device bears witness:
// machines that got their grants in the time that is missing may still run. A backup that was
// restored more than once needs an explanation [LEDG-3].
func (s *Statement) restoresSince(unix int64) (list []Finding) {
	times := map[int64]int{}
	for _, r := range s.Restores {
		times[r.Backup]++
		if r.Time <= unix {
			continue
		}
		text := fmt.Sprintf("At %s the operator accepted that all counts were lost.", date(r.Time))
		if r.Backup != 0 {
			missing := time.Duration(r.Time-r.Backup) * time.Second
			text = fmt.Sprintf("At %s the operator put the server back to its state of %s: the use of %v in between is missing, unless devices reported it again.", date(r.Time), date(r.Backup), missing)
		}
		if r.Reason != "" {
			text += fmt.Sprintf(" The reason given: %q.", r.Reason)
		}
		again := r.Backup != 0 && times[r.Backup] > 1
		if again {
			text += fmt.Sprintf(" It was put back to this state %d times: ask the operator.", times[r.Backup])
		}
		list = append(list, Finding{KindRestored, again, text})
	}
	return list
}

// Explain says what a rewind is, with the operator's reason if one was given [LEDG-3].
func (s *Statement) Explain(r *Rewind) Finding {
	missing := "The use from " + date(r.From) + " to " + date(r.To)
	if r.From == 0 {
		missing = "All use until " + date(r.To)
	}
	text := fmt.Sprintf("%s is missing: the server was put back to an older copy of its data. A device told it so at %s.", missing, date(r.Found))
	if reason := s.restored(r.To); reason != "" {
		return Finding{KindRestored, false, text + " " + reason}
	}
	return Finding{KindUnexplained, true, text + " The server knows of no restored backup: ask the operator."}
}

// Used is what counts against the quota: scans and pages of the whole life, also those that were
// not reported, or the most seats in use at a time in the days that the statement has. Of a quota that
// starts again, it is the use of its present period.
func (i *Item) Used() (used uint64) {
	if i.Every != 0 {
		return i.presentPeriod().Uses
	}
	if i.ChargeWay.Metered() {
		return i.Totals.Use().Used()
	}
	for _, u := range i.Uses {
		if u.Peak {
			used = max(used, u.Total)
		}
	}
	return used
}
