package sale

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"muster/internal/web"
	"muster/license"
	"muster/license/issue"
)

func TestErrorsBecomeProblems(t *testing.T) {
	_, faultyServer := issue.ParseServers("none")
	for _, c := range []struct {
		err  error
		want string
	}{
		{fmt.Errorf("wrapped: %w", web.Conflict("taken")), "409 conflict"},
		{&license.Error{Kind: license.BadValue, Item: "app", Field: "Quota"}, "422 bad-value Quota app"},
		{faultyServer, "422 invalid ServerUUID"},
		{context.Canceled, "503 canceled"},
		{errors.New("the disk is full"), "500 internal"},
	} {
		p := ProblemOf(c.err)
		if got := spaced(p.Status, p.Kind(), p.Field, p.Item); got != c.want {
			t.Errorf("%v: got %q, want %q", c.err, got, c.want)
		}
	}
}
