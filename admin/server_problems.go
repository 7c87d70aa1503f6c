package admin

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"muster/admin/alerts"
	"muster/admin/usage"
	"muster/internal/outbound"
	"muster/internal/problems"
)

// SubjectMoved is the subject of the problem that licenses are suspended because the machine has changed [SRV-2].
const SubjectMoved = "moved"

// problemList collects the lasting problems of the server for status, Home, alerts and metrics [ACT-3].
type problemList struct {
	*alerting
	backups *backupAPI
	presets *presets

	stored  atomic.Pointer[[]problems.Lasting] // those that only the decider knows, as of the last refresh
	cluster atomic.Pointer[[]problems.Lasting] // as of the last two looks at the other nodes; nil before
}

// problemsPoll is how often the decider and the other nodes are asked.
const problemsPoll = 15 * time.Second

// list waits neither for the decider nor for other nodes: they may be the problem.
func (l *problemList) list() []problems.Lasting {
	lists := [][]problems.Lasting{
		l.Problems.List(), l.ofMachine(), l.ofPresets(), l.backups.keeper.Failures(), l.ofProjects(),
	}
	for _, known := range []*[]problems.Lasting{l.stored.Load(), l.cluster.Load()} {
		if known != nil {
			lists = append(lists, *known)
		}
	}
	return problems.Merge(lists...)
}

// current is list with the decider's present state, if that answers.
func (l *problemList) current(ctx context.Context) []problems.Lasting {
	l.refresh(ctx)
	return l.list()
}

// run keeps the list up to date, until ctx ends.
func (l *problemList) run(ctx context.Context) {
	var before *[]problems.Lasting
	l.poll(ctx, problemsPoll, func(ctx context.Context) {
		l.refresh(ctx)
		if l.Leader() != nil { // that node makes the backups now
			l.Problems.Remove(l.backups.keeper.PruningFails())
		}
		if !l.Clustered || l.Catalog() == nil {
			return
		}
		now := l.ofCluster(ctx)
		if before != nil { // an election or the restart of a node is no lasting problem
			l.cluster.Store(new(inBoth(*before, now)))
		}
		before = &now
	})
}

func inBoth(before, now []problems.Lasting) (list []problems.Lasting) {
	for _, p := range now {
		if slices.ContainsFunc(before, func(q problems.Lasting) bool { return p.ID() == q.ID() }) {
			list = append(list, p)
		}
	}
	return list
}

func (l *problemList) refresh(ctx context.Context) {
	if state := l.Condition().State; state != StateServing && state != StateFollowing {
		return
	}
	l.backups.keeper.Status(ctx) // another node may have changed it
	undelivered, deliveriesErr := l.ofDeliveries(ctx)
	copies, copiesErr := l.ofCopies(ctx)
	silent, vendorsErr := l.ofVendors(ctx)
	if errors.Join(deliveriesErr, copiesErr, vendorsErr) == nil { // else the server stops, or the caller has left
		l.stored.Store(new(slices.Concat(undelivered, copies, silent)))
	}
}

// measures has the problems for alerts. Backups and copies have rules of their own, and an alert about
// undelivered alerts would wait behind them. One about a restored copy would arrive when it is no longer true.
func (l *problemList) measures(ctx context.Context) (list []alerts.Measure, err error) {
	if l.Clustered && l.cluster.Load() == nil {
		list, err = l.formerOfCluster(ctx)
	}
	for _, p := range l.current(ctx) {
		if !slices.Contains([]problems.Kind{problems.Backup, problems.Copy, problems.Alerts, problems.Restored}, p.Kind) {
			list = append(list, alerts.MeasureOf(p))
		}
	}
	return list, err
}

// formerOfCluster keeps the alerts about the cluster while it is not known yet. Else each start would send them again.
func (l *problemList) formerOfCluster(ctx context.Context) (list []alerts.Measure, err error) {
	_, state, err := l.alertState(ctx)
	for _, m := range state.List() {
		if m.Rule == alerts.Problem && strings.HasPrefix(m.Subject, string(problems.Cluster)) {
			list = append(list, alerts.Measure{Rule: m.Rule, Subject: m.Subject, Title: clusterText, Paused: true})
		}
	}
	return list, err
}

func (l *problemList) ofMachine() (list []problems.Lasting) {
	if l.DiskLow() {
		list = append(list, diskLow(l.Condition()))
	}
	if l.CheckpointFails() {
		list = append(list, checkpointFails)
	}
	return append(list, l.clock().Problems()...)
}

func diskLow(c Condition) problems.Lasting {
	p := problems.Lasting{
		Kind: problems.DiskLow, Text: "the disk is nearly full", Page: "help/operate/troubleshooting#when-the-disk-is-nearly-full",
		Urgent: c.State != StateFollowing,
		Advice: "this server serves no devices until more than disk-floor (1 GiB, or an eighth of a small disk, " +
			"unless set) is free on the disk of the data directory",
	}
	if !p.Urgent {
		p.Advice = c.Text
	}
	return p
}

var checkpointFails = problems.Lasting{
	Kind: problems.Checkpoint, Urgent: true, Page: "help/reference/prometheus-alerts#mustercheckpointfails",
	Text: "the last checkpoint could not be written",
	Advice: "nothing is lost, the journal keeps everything and grows; " +
		"check that the disk of the data directory has room, and read the server's log",
}

// Problems says that the machine's clock is not followed, if that is so.
func (c Clock) Problems() []problems.Lasting {
	if c.OffsetSeconds == 0 {
		return nil
	}
	wall := c.Time.Add(time.Duration(c.OffsetSeconds) * time.Second)
	return []problems.Lasting{{
		Kind: problems.Clock, Urgent: true, Page: "help/operate/troubleshooting#jumps-of-more-than-an-hour",
		Text:   "the machine's clock jumped to " + wall.Format(time.DateTime) + " and is not followed",
		Advice: `set it right, or, if it is right now, run "muster clock accept"`,
	}}
}

func (l *problemList) ofPresets() []problems.Lasting { return presetProblems(l.presets.list()) }

func presetProblems(presets []PresetProblem) (list []problems.Lasting) {
	for _, preset := range presets {
		p := problems.NotInForce(preset.Source, preset.Text)
		p.Urgent, p.Page = true, "help/operate/settings#licenses-from-the-settings"
		list = append(list, p)
	}
	return list
}

// ofDeliveries names the channels on which the last try failed. It leaves out the receiver's answer, which only
// callers with write scope may see.
func (l *problemList) ofDeliveries(ctx context.Context) (list []problems.Lasting, err error) {
	settings, err := l.alertSettings(ctx)
	if err != nil {
		return nil, err
	}
	messages, err := l.messages.All(ctx)
	last := map[string]outbound.Delivery{}
	for _, m := range messages {
		for _, d := range m.V.Deliveries {
			if d.Attempts > 0 && d.Last >= last[d.Channel].Last {
				last[d.Channel] = d.Delivery
			}
		}
	}
	for _, channel := range settings.channels() {
		if last[channel].Error != "" {
			list = append(list, undelivered(channel))
		}
	}
	return list, err
}

func undelivered(channel string) problems.Lasting {
	return problems.Lasting{
		Kind: problems.Alerts, Subject: channel, Page: "alerts",
		Text:   "the last alert by " + channel + " did not reach every recipient",
		Advice: `"muster alerts log" has the reason; correct that, and run "muster alerts test"`,
	}
}

func (l *problemList) ofCopies(ctx context.Context) ([]problems.Lasting, error) {
	cat, err := l.catalog()
	if err != nil {
		return nil, err
	}
	var copies alerts.Measure
	if err := l.read(ctx, cat, func(r *usage.Reader) { copies = r.Copies() }); err != nil || copies.Value == 0 {
		return nil, err
	}
	return []problems.Lasting{{
		Kind: problems.Copy, Urgent: true, Page: "statements",
		Text:   "another copy of this server's data has served devices in the last 24 hours",
		Advice: "stop one of them; to have two servers, make them a cluster",
	}}, nil
}

// vendorSilence is how long the contacts with a vendor may fail before that is a problem.
const vendorSilence = 3 * 24 * time.Hour

func (l *problemList) ofVendors(ctx context.Context) (list []problems.Lasting, err error) {
	activated, err := l.presets.activations.list(ctx)
	for _, v := range activated {
		if v.Error != "" && !v.Next.IsZero() && time.Unix(l.now(), 0).Sub(v.Answered) > vendorSilence {
			list = append(list, problems.Lasting{
				Kind: problems.Vendor, Subject: v.License, Page: "items/vendors",
				Text: "the vendor of license " + v.License + " can't be asked for new revisions",
				Advice: fmt.Sprintf(`%s. Then run "muster activation check %s", or end the contact with `+
					`"muster activation stop %[2]s"`, v.Error, v.License),
			})
		}
	}
	return list, err
}

const clusterText = "the cluster needs attention"

// measured finds the numbers in a sentence, which change while its problem lasts.
var measured = regexp.MustCompile(` [-+]?[0-9][0-9.,:]*`)

func (l *problemList) ofCluster(ctx context.Context) (list []problems.Lasting) {
	for _, text := range l.Cluster.Status(ctx).Problems {
		subject := fmt.Sprintf("%08x", crc32.ChecksumIEEE(measured.ReplaceAll([]byte(text), nil)))
		list = append(list, problems.Lasting{
			Kind: problems.Cluster, Subject: subject, Page: "cluster", Text: clusterText, Advice: text,
		})
	}
	return list
}
