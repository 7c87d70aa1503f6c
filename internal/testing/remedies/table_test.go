package remedies

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/client"
	"muster/internal/problems"
	"muster/internal/testing/proof"
	"muster/protocol"
)

var table = slices.Concat(keyRows, termRows, projectRows, quotaRows, serverRows,
	freeingRows, limitRows, deviceLicenseRows, hostedRows, saleRows, importRows, erasureRows, linkRows,
	startRows, problemRows, alarmRows, clusterAlarmRows)

// row is one trouble.
type row struct {
	name    string
	code    protocol.Code  // of a device's refusal
	cause   protocol.Cause // which the SDK shows only by its words, see says
	start   string         // words of a refusal to start, from its line in "The server does not start"
	alarm   string         // in deploy/prometheus/rules.yml
	problem problems.Kind

	hosted    bool
	installed bool       // the server is a service, see inUse
	terms     string     // of the license, where they differ from usualTerms
	use       client.Use // of the application
	given     step
	try       step   // the attempt; by default the application's check-in
	says      string // a part of the refusal

	advice remedies // by words of the refusal
	manual remedies // by words of the trouble's line in the manual, or of a guide that this line names
	then   step     // shows that the trouble is over; by default the attempt, and then the application works
}

type remedies map[string]step

func TestRemedies(t *testing.T) { // [ACT-2]
	proof.Long(t)
	for _, name := range []string{"MUSTER_URL", "MUSTER_TOKEN", "MUSTER_VENDOR_URL", "MUSTER_VENDOR_TOKEN"} {
		t.Setenv(name, "")
	}
	for _, r := range table {
		for words, remedy := range r.advice {
			t.Run(r.name+"/"+words, func(t *testing.T) { r.follow(t, words, remedy) })
		}
		for words, remedy := range r.manual {
			t.Run(r.name+"/manual: "+words, func(t *testing.T) {
				wantWords(t, r.manualLine(t), words)
				r.follow(t, "", remedy)
			})
		}
	}
}

func (r row) follow(t *testing.T, words string, remedy step) {
	t.Parallel()
	r.complete()
	s := newScene(t, r)
	r.provoke(s)
	wantWords(t, s.refusal, words)
	s.take("the remedy", remedy)
	s.take("after the remedy", r.then)
}

// complete fills in the usual steps of the row's kind of trouble.
func (r *row) complete() {
	if r.given == nil {
		r.given = all()
	}
	switch {
	case r.start != "":
		r.installed, r.says, r.given, r.try = true, r.start, all(stopService, r.given), startService
	case r.problem != "":
		r.try = shownEverywhere(r.problem)
	case r.try == nil && r.alarm != "":
		r.try = func(*scene) error { return errors.New(r.alarm) } // see below: a second look could meet an election
	case r.try == nil:
		r.try = checkIn
	}
	over, usable := r.try, step(works)
	if r.alarm != "" { // it comes and goes by itself, a moment later
		r.given = all(r.given, eventually(refused(alarm(r.alarm))))
		over = eventually(alarm(r.alarm))
	}
	if r.problem != "" {
		over = all(over, r.try)
	}
	if r.installed {
		usable = countsOn(1)
	}
	if r.then == nil {
		r.then = all(over, usable)
	}
}

func (r row) provoke(s *scene) {
	s.take("before the attempt", r.given)
	err := r.try(s)
	if err == nil || client.CodeOf(err) != r.code {
		s.t.Fatalf("got %v; want a refusal with code %d", err, r.code)
	}
	s.refusal = err.Error()
	s.t.Log(s.refusal)
	wantWords(s.t, s.refusal, r.says)
}

func wantWords(t *testing.T, text, words string) {
	t.Helper()
	if !strings.Contains(text, words) {
		t.Errorf("no %q in: %s", words, text)
	}
}

// manualLine is the trouble's line in the tables of errors and alarms, with the guide that it names.
func (r row) manualLine(t *testing.T) string {
	name := fmt.Sprint("[0-9, ]*", uint16(r.code))
	if words := cmp.Or(r.start, r.alarm); words != "" {
		name = "[^|]*`" + regexp.QuoteMeta(words) + "`"
	} else if r.code == protocol.OK {
		name = "busy"
	}
	tables := readPage(t, "reference/errors") + readPage(t, "reference/prometheus-alerts")
	line := regexp.MustCompile(`(?m)^\| ` + name + `.*`).FindString(tables)
	guide := regexp.MustCompile(`\]\(\.\./(operate/[a-z-]+)`).FindStringSubmatch(line)
	if guide == nil {
		return line
	}
	return line + readPage(t, guide[1])
}

func readPage(t *testing.T, name string) string {
	text, err := os.ReadFile("../../../docs/" + name + ".md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEveryCodeAndCauseHasARow(t *testing.T) {
	codes, causes := map[protocol.Code]bool{}, map[protocol.Cause]bool{}
	for _, r := range table {
		codes[r.code], causes[r.cause] = true, true
		if len(r.advice)+len(r.manual) == 0 || r.cause != 0 && r.says == "" {
			t.Errorf("the row %q needs a remedy, and with a cause also what the refusal says", r.name)
		}
	}
	for code := range protocol.Code(math.MaxUint16) {
		if !codes[code] && !strings.HasSuffix(code.String(), "unknown code") {
			t.Errorf("code %v has no row", code)
		}
	}
	for cause := range protocol.Cause(math.MaxUint8) {
		if !causes[cause] && cause.String() != "" {
			t.Errorf("the cause %q has no row", cause)
		}
	}
}

func TestEveryRefusalToStartHasARow(t *testing.T) {
	known := slices.Collect(maps.Keys(startsElsewhere))
	for _, r := range table {
		known = append(known, r.start)
	}
	_, section, _ := strings.Cut(readPage(t, "reference/errors"), "## The server does not start")
	for _, line := range regexp.MustCompile("(?m)^\\| `[^|]*").FindAllString(section, -1) {
		if !slices.ContainsFunc(known, func(words string) bool { return strings.Contains(line, "`"+words+"`") }) {
			t.Errorf("no row for: %s", line)
		}
	}
}

func TestEveryAlarmHasARow(t *testing.T) {
	for name := range alarmRules(t) {
		if slices.ContainsFunc(table, func(r row) bool { return r.alarm == name }) == (alarmsWithoutRow[name] != "") {
			t.Errorf("%s needs either a row, or a reason in alarmsWithoutRow", name)
		}
	}
}
