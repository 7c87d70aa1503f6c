package released

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// call is a question to the admin API, or a command line, with what it gave.
type call struct {
	Path   string          `json:"path,omitempty"`
	Args   []string        `json:"args,omitempty"` // of muster; PROJECT is the project's id
	Status int             `json:"status"`         // of HTTP, or the exit code
	Answer json.RawMessage `json:"answer,omitempty"`
	Exact  bool            `json:"exact,omitempty"` // all values of the answer have to stay
}

// streams are paths whose answers have no end, are no JSON, or differ after a restore.
var streams = []string{"/api/v1/entitlements/{license}/code", "/api/v1/events", "/api/v1/backup", "/api/v1/audit/export", "/api/v1/openapi.json", "/metrics", "/api/v1/license-files/{licenseId}/text"}

// calls asks everything that the API lists and that needs no more than names which are there.
func (p port) calls(t *testing.T) (list []call) {
	t.Helper()
	_, text := p.get(t, "/api/v1/openapi.json")
	var api struct{ Paths map[string]map[string]any }
	if err := json.Unmarshal(text, &api); err != nil {
		t.Fatal(err)
	}
	for path, methods := range api.Paths {
		if methods["get"] == nil || slices.Contains(streams, path) {
			continue
		}
		path = strings.NewReplacer("{licenseId}", "100001", "{itemId}", "scan", "{id}", firstProject, "{license}", "100001", "{kind}", "reports").Replace(path)
		if !strings.Contains(path, "{") {
			list = append(list, call{Path: path})
		}
	}
	slices.SortFunc(list, func(a, b call) int { return strings.Compare(a.Path, b.Path) })
	return list
}

// volatile are answers that show the running process, the program's own texts, or what grows with time.
var volatile = []string{
	"/api/v1/server", "/api/v1/server/portal", "/api/v1/cluster", "/api/v1/audit", "/api/v1/backups", "/api/v1/setup",
	"/api/v1/statements", "/api/v1/device-use", "/api/v1/mail-texts",
}

// numbers asks for all that a server has stored, and for the further paths. It returns the successful calls.
func (p port) numbers(t *testing.T, further ...string) []call {
	t.Helper()
	list := slices.DeleteFunc(p.calls(t), func(c call) bool { return slices.Contains(volatile, c.Path) })
	for _, path := range further {
		list = append(list, call{Path: path})
	}
	for i := range list {
		list[i].Exact = true
	}
	return slices.DeleteFunc(p.ask(t, list), func(c call) bool { return c.Status != http.StatusOK })
}

// ask makes the API calls and fills in what they give.
func (p port) ask(t *testing.T, list []call) []call {
	t.Helper()
	for i := range list {
		var answer []byte
		list[i].Status, answer = p.get(t, list[i].Path)
		list[i].keep(answer)
	}
	return list
}

func (c *call) keep(answer []byte) {
	if c.Answer = nil; json.Valid(answer) {
		c.Answer = answer
	}
}

// runs runs the command lines and fills in what they give.
func (s *server) runs(t *testing.T, list []call) []call {
	t.Helper()
	for i := range list {
		args := slices.Clone(list[i].Args)
		for j := range args {
			args[j] = strings.ReplaceAll(args[j], "PROJECT", firstProject)
		}
		var answer []byte
		answer, list[i].Status = s.run(t, s.Dir, "muster", append(args, "--data", s.DataDir())...)
		list[i].keep(answer)
	}
	return list
}

// steady are the answers whose values depend neither on the time nor on the machine.
var steady = []string{"/api/v1/items", "/api/v1/projects", "/api/v1/license-files", "/api/v1/vendor-keys", "/api/v1/accounts", "/api/v1/entitlements", "/api/v1/customers", "/api/v1/products"}

// moving are values in them that do.
var moving = []string{"held", "licenseKey", "addresses", "warnings", "time", "created", "state"}

// notStored are the values that may differ in an exact answer.
var notStored = []string{
	"licenseKey", "addresses", "customerUrl", "portal", "version", // they show the running program
	"warnings", "method", "advice", // sentences
	"made", "left", "purged", // they change with time
}

func (c *call) steady() bool {
	return slices.ContainsFunc(steady, func(path string) bool { return strings.HasPrefix(c.Path, path) }) && !strings.Contains(c.Path, "records")
}

// free have content of any form: what changed, as the audit has it.
var free = []string{"before", "after"}

// late are missing in the first seconds after a start. TestSurface checks that they are still offered.
var late = []string{"evaluated"}

// misses lists what an old answer has and a new one has not. With values, it also compares all values
// but those of the ignored fields.
func misses(was, is any, at string, values bool, ignored []string) (list []string) {
	switch was := was.(type) {
	case nil:
		return nil
	case map[string]any:
		is, ok := is.(map[string]any)
		if !ok {
			return []string{at + " is no object any more"}
		}
		for name, value := range was {
			_, there := is[name]
			if !there && slices.Contains(late, name) {
				continue
			}
			if !there {
				list = append(list, at+"."+name+" is gone")
				continue
			}
			if slices.Contains(free, name) {
				continue
			}
			list = append(list, misses(value, is[name], at+"."+name, values && !slices.Contains(ignored, name), ignored)...)
		}
	case []any:
		is, ok := is.([]any)
		switch {
		case !ok:
			return []string{at + " is no list any more"}
		case values && len(is) != len(was):
			return []string{fmt.Sprintf("%s has %d entries, it had %d", at, len(is), len(was))}
		}
		both := min(len(was), len(is))
		if strings.HasSuffix(at, ".entries") { // a log has its newest entries first, and a server adds some by itself
			was, is = was[len(was)-both:], is[len(is)-both:]
		}
		for i := range both {
			list = append(list, misses(was[i], is[i], fmt.Sprintf("%s[%d]", at, i), values, ignored)...)
		}
	default:
		if fmt.Sprintf("%T", was) != fmt.Sprintf("%T", is) || values && was != is {
			return []string{fmt.Sprintf("%s is %v, it was %v", at, is, was)}
		}
	}
	return list
}

// stillAnswers repeats API calls of a release, and compares the answers.
func (p port) stillAnswers(t *testing.T, r release, recorded []call) {
	t.Helper()
	holds(t, r.accepted(t), recorded, p.ask(t, slices.Clone(recorded)))
}

// holds compares what calls gave with what they give now.
func holds(t *testing.T, accepted []string, was, is []call) {
	t.Helper()
	for i := range was {
		name := was[i].Path + strings.Join(was[i].Args, " ")
		if was[i].Status != is[i].Status {
			t.Errorf("%s: status %d, it was %d: %s", name, is[i].Status, was[i].Status, is[i].Answer)
			continue
		}
		if was[i].Answer == nil {
			continue
		}
		var before, now any
		if json.Unmarshal(was[i].Answer, &before) != nil || json.Unmarshal(is[i].Answer, &now) != nil {
			t.Errorf("%s answers no JSON any more", name)
			continue
		}
		values, ignored := was[i].steady(), moving
		if was[i].Exact {
			values, ignored = true, notStored
		}
		for _, missing := range misses(before, now, "answer", values, ignored) {
			field := missing[strings.LastIndexByte(missing[:strings.IndexByte(missing, ' ')], '.')+1:]
			if !slices.Contains(accepted, "value "+field[:strings.IndexByte(field, ' ')]) {
				t.Errorf("%s: %s", name, missing)
			}
		}
	}
}
