package remedies

import (
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/client"
	"muster/internal/testing/proof"
	"muster/protocol"
)

var table = slices.Concat(keyRows, termRows, projectRows, quotaRows, serverRows,
	freeingRows, limitRows, deviceLicenseRows, hostedRows)

// row is one trouble.
type row struct {
	name  string
	code  protocol.Code  // of a device's refusal
	cause protocol.Cause // which the SDK shows only by its words, see says

	hosted bool
	terms  string     // of the license, where they differ from usualTerms
	use    client.Use // of the application
	given  step
	try    step   // the attempt; by default the application's check-in
	says   string // a part of the refusal

	advice remedies // by words of the refusal
	manual remedies // by words of the code's line in "Error codes", or of a guide that this line names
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
				wantWords(t, manualOf(t, r.code), words)
				r.follow(t, "", remedy)
			})
		}
	}
}

func (r row) follow(t *testing.T, words string, remedy step) {
	t.Parallel()
	s := newScene(t, r)
	if r.try == nil {
		r.try = checkIn
	}
	if r.then == nil {
		r.then = all(r.try, works)
	}
	r.provoke(s)
	wantWords(t, s.refusal, words)
	s.take("the remedy", remedy)
	s.take("after the remedy", r.then)
}

func (r row) provoke(s *scene) {
	if r.given != nil {
		s.take("before the attempt", r.given)
	}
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

// manualOf is a code's line in the table "Error codes", with the guide that it names.
func manualOf(t *testing.T, code protocol.Code) string {
	name := fmt.Sprint(uint16(code))
	if code == protocol.OK {
		name = "busy"
	}
	line := regexp.MustCompile(`(?m)^\| [0-9, ]*` + name + `.*`).FindString(readPage(t, "OPERATING"))
	guide := regexp.MustCompile(`muster help ([a-z-]+)`).FindStringSubmatch(line)
	if guide == nil {
		return line
	}
	return line + readPage(t, "guides/"+guide[1])
}

func readPage(t *testing.T, name string) string {
	text, err := os.ReadFile("../../docs/" + name + ".md")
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
