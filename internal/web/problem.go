package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// ProblemPrefix begins every problem type; the kind follows it.
const ProblemPrefix = "urn:muster:problem:"

// Problem is the answer to a request that failed (RFC 9457).
type Problem struct {
	Type   string `json:"type"`           // "urn:muster:problem:" and a stable word for programs, such as not-found
	Title  string `json:"title"`          // a short summary for people
	Status int    `json:"status"`         // the HTTP status code of the answer
	Detail string `json:"detail"`         // what happened and what to do next
	Line   int    `json:"line,omitempty"` // the number of the faulty line in a license file, key or table [FILE-1]
	Item   string `json:"item,omitempty"` // the faulty item of a license file
	// The faulty term, parameter or field; a nested field is written as outer.inner.
	Field string `json:"field,omitempty"`
	// Comes with the type code-needed. The next login may send it instead of the password.
	Ticket string `json:"ticket,omitempty"`

	// RetryAfter is in how many seconds the request may succeed, a header of the
	// answer; 0: nothing is said, or 1 when the server is not available.
	RetryAfter int64 `json:"-"`
}

// Kind is the problem's type without the prefix.
func (p *Problem) Kind() string { return strings.TrimPrefix(p.Type, ProblemPrefix) }

// Error is the detail.
func (p *Problem) Error() string { return p.Detail }

// Write answers with the problem.
func (p *Problem) Write(w http.ResponseWriter) {
	retryAfter := p.RetryAfter
	if retryAfter == 0 && p.Status == http.StatusServiceUnavailable {
		retryAfter = 1
	}
	h := w.Header()
	if retryAfter > 0 {
		h.Set("Retry-After", strconv.FormatInt(retryAfter, 10))
	}
	if p.Status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", `Bearer realm="muster"`)
	}
	body, err := json.Marshal(p)
	if err != nil {
		panic("web: a problem does not marshal: " + err.Error())
	}
	h.Set("Content-Type", "application/problem+json")
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(p.Status)
	_, _ = w.Write(body)
}

// Refuse makes a problem of a request that is refused.
func Refuse(status int, kind, format string, args ...any) *Problem {
	return &Problem{Type: ProblemPrefix + kind, Title: titleOf(kind), Status: status, Detail: fmt.Sprintf(format, args...)}
}

// RefuseField is Refuse for the value of a field or parameter of the request.
func RefuseField(status int, kind, field, format string, args ...any) *Problem {
	p := Refuse(status, kind, format, args...)
	p.Field = field
	return p
}

func titleOf(kind string) string {
	words := strings.ReplaceAll(kind, "-", " ")
	return strings.ToUpper(words[:1]) + words[1:]
}

// RefuseFor is Refuse for a number of seconds, after which the request may succeed.
func RefuseFor(seconds int64, status int, kind, format string, args ...any) *Problem {
	p := Refuse(status, kind, format, args...)
	p.RetryAfter = seconds
	return p
}

// Invalid refuses the value of a field of the request's body.
func Invalid(field, format string, args ...any) error {
	return RefuseField(http.StatusUnprocessableEntity, "invalid", field, format, args...)
}

// Conflict refuses a request that does not fit the present state.
func Conflict(format string, args ...any) error {
	return Refuse(http.StatusConflict, "conflict", format, args...)
}

// NotFound refuses a request for something that does not exist.
func NotFound(format string, args ...any) error {
	return Refuse(http.StatusNotFound, "not-found", format, args...)
}

// BadParameter refuses a parameter of the query.
func BadParameter(name, value, expected string) *Problem {
	return RefuseField(http.StatusBadRequest, "bad-parameter", name, "%s=%q: expected %s", name, value, expected)
}

// UndoHeader is a header of the answer to a change that can be undone: the number of its
// entry in the audit.
const UndoHeader = "Muster-Undo"

// AsOfHeader is a header of what a node of a cluster answers while it sees no leader: the time until which it has all
// changes, as in RFC 3339.
const AsOfHeader = "Muster-As-Of"

// LeaderHeader is a header of a read that the leader of a cluster has to answer. A follower may be behind.
const LeaderHeader = "Muster-Ask-Leader"

// AsOf says in words what the header of an answer says, "" if it has none.
func AsOf(answer http.Header, zone *time.Location) string {
	at, err := time.Parse(time.RFC3339, answer.Get(AsOfHeader))
	if err != nil {
		return ""
	}
	return fmt.Sprintf("data as of %s: this node has seen no leader since, so newer uses and changes may be missing", at.In(zone).Format("2006-01-02 15:04:05 MST"))
}
