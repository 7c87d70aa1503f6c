// Package problems describes the lasting problems of a server [ACT-3]. Its status, home page, alerts and metrics all
// show one list of them, so each problem is put into words once.
//
// A problem is derived from the server's present state, and never stored. So a restart does not hide it, and it ends
// with its cause.
package problems

import (
	"cmp"
	"maps"
	"slices"
	"sync"
)

// Kind is the sort of a problem. The names are in metrics and webhooks: they are frozen.
type Kind string

// The kinds.
const (
	ItemsSuspended  Kind = "items-suspended"
	HardwareChanged Kind = "hardware-changed"
	DiskLow         Kind = "disk-low"
	Checkpoint      Kind = "checkpoint"
	DataDirectory   Kind = "data-directory" // its files can't be read or written, or a restore has discarded it
	Backup          Kind = "backup"
	Clock           Kind = "clock"
	Certificate     Kind = "certificate"
	Setting         Kind = "setting" // one that is not in force
	Alerts          Kind = "alerts"  // they don't arrive
	Vendor          Kind = "vendor"  // the contact for new revisions fails
	Copy            Kind = "copy"    // another copy of the data serves devices
	Cluster         Kind = "cluster"
	Memory          Kind = "memory"       // the limit of a container or service is near
	Orders          Kind = "orders"       // of an activation server: paid ones are not delivered
	Restored        Kind = "restored"     // the data is a restored copy, which contacts nobody
	OpenProject     Kind = "open-project" // the license keys of other projects open a project
)

// Kinds lists all kinds.
var Kinds = []Kind{
	ItemsSuspended, HardwareChanged, DiskLow, Checkpoint, DataDirectory, Backup, Clock, Certificate, Setting, Alerts,
	Vendor, Copy, Cluster, Memory, Orders, Restored, OpenProject,
}

// Lasting is one problem. Text and Advice are written like errors: in lower case, without a full stop.
type Lasting struct {
	Kind    Kind   `json:"kind"`              // the sort of problem
	Subject string `json:"subject,omitempty"` // distinguishes the problems of one kind
	Urgent  bool   `json:"urgent"`            // it does harm already; else there is still time
	Text    string `json:"text"`              // what is wrong
	Advice  string `json:"advice"`            // what to do about it
	Page    string `json:"page,omitempty"`    // the path of the portal's page that mends or explains it
}

func (p Lasting) String() string { return p.Text + ": " + p.Advice }

// ID is the same for as long as the problem lasts.
func (p Lasting) ID() string {
	if p.Subject == "" {
		return string(p.Kind)
	}
	return string(p.Kind) + "/" + p.Subject
}

// Link is the portal's page for the problem.
func (p Lasting) Link() string { return cmp.Or(p.Page, "help/operate/monitoring#health-problems") }

// Merge joins lists. Urgent problems come first, and each stands once.
func Merge(lists ...[]Lasting) []Lasting {
	var urgent, others []Lasting
	seen := map[string]bool{}
	for _, p := range slices.Concat(lists...) {
		switch {
		case seen[p.ID()]:
		case p.Urgent:
			urgent = append(urgent, p)
		default:
			others = append(others, p)
		}
		seen[p.ID()] = true
	}
	return append(urgent, others...)
}

// Board collects the problems of a server's parts. The zero value is ready, and any goroutine may use it.
type Board struct {
	mu      sync.Mutex
	noted   map[string]Lasting
	sources []func() []Lasting
}

// Add records a problem, until [Board.Remove].
func (b *Board) Add(p Lasting) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.noted == nil {
		b.noted = map[string]Lasting{}
	}
	b.noted[p.ID()] = p
}

// Remove ends a problem, if there is one.
func (b *Board) Remove(p Lasting) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.noted, p.ID())
}

// Note records the result of repeated work: after an error, the problem lasts until the work succeeds.
// The error is put before the problem's advice.
func (b *Board) Note(p Lasting, err error) {
	if err == nil {
		b.Remove(p)
		return
	}
	p.Advice = err.Error() + "; " + p.Advice
	b.Add(p)
}

// Watch adds a source that [Board.List] asks each time.
func (b *Board) Watch(source func() []Lasting) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sources = append(b.sources, source)
}

// List returns the present problems.
func (b *Board) List() []Lasting {
	b.mu.Lock()
	list, sources := slices.Collect(maps.Values(b.noted)), b.sources
	b.mu.Unlock()
	slices.SortFunc(list, func(p, q Lasting) int { return cmp.Compare(p.ID(), q.ID()) })
	for _, source := range sources {
		list = append(list, source()...)
	}
	return Merge(list)
}

// NotInForce is the problem of a setting that the server runs without.
func NotInForce(setting, advice string) Lasting {
	return Lasting{Kind: Setting, Subject: setting, Text: "a setting is not in force: " + setting, Advice: advice}
}
