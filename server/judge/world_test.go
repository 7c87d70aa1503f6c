package judge

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"muster/admin"
	"muster/license"
)

var beginning = time.Date(2027, 3, 20, 12, 0, 0, 0, time.UTC)

// world is one run of a scenario.
type world struct {
	*server
	book        sync.Mutex // held by a program that talks to the server; events run between such talks
	revision    uint32
	items       []*item
	devices     []*device
	forbidden   map[string]bool     // projects without borrowing
	allowed     map[string][]string // allow lists, by project
	listed      map[string]int64    // when a project last got an allow list
	idle        map[string]time.Duration
	serial      uint32    // of the last device license
	edited      time.Time // a share or a term; a waiter learns of that with its next request
	wrongClocks int
	outcome
}

// outcome is what a run has shown.
type outcome struct {
	broken map[string]string // the first breach of each rule
	terms  map[string]bool   // of items that served or refused a device
	events map[string]bool   // that took effect afterwards
}

// play runs a scenario.
func play(t *testing.T, lines []string) outcome { return playAndLook(t, lines, func(*world) {}) }

// playAndLook also shows the world at the end, unless the scenario's license is not valid.
func playAndLook(t *testing.T, lines []string, look func(*world)) (o outcome) {
	synctest.Test(t, func(t *testing.T) {
		cryptotest.SetGlobalRandom(t, 1)
		time.Sleep(time.Until(beginning))
		o = outcome{map[string]string{}, map[string]bool{}, map[string]bool{}}
		w := &world{server: newServer(t), forbidden: map[string]bool{}, outcome: o}
		w.listed = map[string]int64{}
		w.allowed, w.idle = map[string][]string{}, map[string]time.Duration{}
		for ; len(lines) > 0 && strings.HasPrefix(lines[0], "item "); lines = lines[1:] {
			w.addItem(strings.Fields(lines[0])[1:])
		}
		if !w.setUp() {
			o.broken["the scenario's license is valid"] = "it is not"
			return
		}
		defer w.stopAll()
		for _, line := range append(slices.Clip(lines), "roll-call", "audit") {
			w.step(strings.Fields(line))
		}
		look(w)
	})
	return o
}

func (w *world) step(words []string) {
	i := slices.IndexFunc(events, func(e event) bool { return e.name == words[0] })
	if events[i].run(w, append(words[1:], "")) && len(w.terms) > 0 {
		w.events[words[0]] = true
	}
	w.letWaitersRun(1001 * time.Microsecond) // so no two ask at the same moment, in an order that no seed decides
	w.tick()
	w.askPrograms()
	w.judgeUse()
	w.judgeStoredModules()
}

// letWaitersRun lets time pass, and returns when all waiting programs are idle.
func (w *world) letWaitersRun(d time.Duration) {
	w.book.Lock() // orders the events so far before the waiters' next requests
	over := time.After(d)
	w.book.Unlock()
	<-over
	synctest.Wait()
}

// breach notes that a rule is broken.
func (w *world) breach(rule, format string, args ...any) {
	if w.broken[rule] == "" {
		w.broken[rule] = time.Now().UTC().Format(time.DateTime) + ": " + fmt.Sprintf(format, args...)
	}
}

func (w *world) addItem(words []string) {
	usual := terms{"ItemId": words[0], "Product": "CAD", "Start": "2027-01-01", "Expiry": "2028-03-09"}
	it := &item{
		id: words[0], terms: usual.set(words[1:]), caps: use{}, reserve: use{},
		seats: map[*device]*seat{}, freed: map[*device]int64{}, credits: map[stream]credit{},
	}
	it.noteTerms()
	w.items = append(w.items, it)
}

func (it *item) noteTerms() {
	it.mostSeats = max(it.mostSeats, it.seatLimit())
	it.vague = it.vague || it.terms["SlotCeiling"] != ""
}

// item is nil if the license has no such item.
func (w *world) item(id string) *item {
	for _, it := range w.items {
		if it.id == id {
			return it
		}
	}
	return nil
}

func (w *world) device(name string) *device {
	for _, d := range w.devices {
		if d.name == name {
			return d
		}
	}
	d := &device{name: name, project: "P", disk: newDisk(), address: netip.MustParseAddr("10.0.0." + name[1:])}
	d.disks, d.borrowers = map[string]*disk{}, map[string]bool{}
	if name[1] > '3' {
		d.project = "Q"
	}
	w.devices = append(w.devices, d)
	return d
}

func projectID(name string) string { return "2001-" + name }

func (w *world) setUp() bool {
	text, err := w.nextRevision()
	if err != nil {
		return false
	}
	w.mustCall("POST", "/api/v1/license-files", text, nil)
	w.revision++
	var names []string
	for _, it := range w.items {
		names = append(names, it.name())
	}
	for _, name := range []string{"P", "Q"} {
		w.mustCall("POST", "/api/v1/projects", admin.NewProject{Name: name, Suffix: name}, nil)
		w.mustCall("PATCH", "/api/v1/projects/"+projectID(name), admin.ProjectChange{Items: &names}, nil)
	}
	return true
}

// nextRevision signs the present terms.
func (w *world) nextRevision() ([]byte, error) {
	var items [][]license.Field
	for _, it := range w.items {
		items = append(items, it.fields())
	}
	header := terms{"LicenseId": "1001", "OrganizationID": "2001", "Bindings": "key"}
	file, err := license.Draft(header.fields(), items, time.Now().Unix())
	if err != nil {
		return nil, err
	}
	file = must(license.Activate(file, []license.UUID{w.Identity.UUID()}, beginning.Unix()))
	file.Revision = w.revision + 1
	return file.Sign(w.Vendor)
}

func (t terms) fields() (list []license.Field) {
	for _, name := range slices.Sorted(maps.Keys(t)) {
		list = append(list, license.Field{Name: name, Value: t[name]})
	}
	return list
}
