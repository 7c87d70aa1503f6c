package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"muster/bench"
)

// rename is an edit that was asked for: a project's name changes if it was not changed
// meanwhile (If-Match).
type rename struct{ from, to string }

// Outcomes of a rename.
const (
	renamed = iota
	refused // another name stood there
	nobodyKnows
)

// renames says which histories are those of one project that all nodes have.
var renames = porcupine.NondeterministicModel{
	Init: func() []any { return []any{""} }, // a name that was not read yet
	Step: func(state, input, output any) []any {
		in, now := input.(rename), state.(string)
		fits := now == "" || now == in.from
		switch output.(int) {
		case renamed:
			if fits {
				return []any{in.to}
			}
			return nil
		case refused:
			if now != "" && now == in.from {
				return nil
			}
			return []any{state}
		}
		if fits {
			return []any{state, in.to}
		}
		return []any{state}
	},
}

// renamers ask all nodes of a cluster to rename one project, until stop; mustBeOrdered then
// wants an order of all that agrees with what each was answered, and when.
type renamers struct {
	mu      sync.Mutex
	history []porcupine.Operation
	running sync.WaitGroup
	stop    context.CancelFunc
}

func startRenamers(ctx context.Context, t *testing.T, c *bench.Cluster) *renamers {
	t.Helper()
	r := &renamers{}
	ctx, r.stop = context.WithCancel(ctx)
	for i, s := range c.Servers {
		token, err := os.ReadFile(filepath.Join(s.DataDir(), "local.token"))
		if err != nil {
			t.Fatal(err)
		}
		to := api{s.URL, strings.TrimSpace(string(token))}
		r.running.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				r.once(ctx, to, i, fmt.Sprintf("node %d, name %d", i, n))
				time.Sleep(10 * time.Millisecond)
			}
		})
	}
	return r
}

// once renames the first project to a name of its own.
func (r *renamers) once(ctx context.Context, to api, client int, name string) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	var list struct{ Projects []struct{ ID, Name string } }
	if err := to.call(ctx, "GET", "projects", nil, &list); err != nil || len(list.Projects) == 0 {
		return
	}
	project, path := list.Projects[0], "/api/v1/projects/"+list.Projects[0].ID
	do := func(method, tag, body string) (*http.Response, error) {
		q, err := http.NewRequestWithContext(ctx, method, to.url+path, strings.NewReader(body))
		if err != nil {
			return nil, err
		}
		q.Header.Set("Authorization", "Bearer "+to.token)
		q.Header.Set("Content-Type", "application/json")
		if tag != "" {
			q.Header.Set("If-Match", tag)
		}
		return noRedirects.Do(q)
	}
	shown, err := do("GET", "", "")
	if err != nil {
		return
	}
	err = json.NewDecoder(shown.Body).Decode(&project)
	_ = shown.Body.Close()
	if err != nil || shown.StatusCode != http.StatusOK {
		return
	}
	op := porcupine.Operation{ClientId: client, Input: rename{project.Name, name}, Call: time.Now().UnixNano(), Output: nobodyKnows, Return: math.MaxInt64}
	if answer, err := do("PATCH", shown.Header.Get("ETag"), `{"name": "`+name+`"}`); err == nil {
		_ = answer.Body.Close()
		switch answer.StatusCode {
		case http.StatusOK:
			op.Output, op.Return = renamed, time.Now().UnixNano()
		case http.StatusPreconditionFailed:
			op.Output, op.Return = refused, time.Now().UnixNano()
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.history = append(r.history, op)
}

func (r *renamers) mustBeOrdered(t *testing.T) {
	t.Helper()
	r.stop()
	r.running.Wait()
	outcomes := map[any]int{}
	for i := range r.history {
		op := &r.history[i]
		if outcomes[op.Output]++; op.Output == nobodyKnows {
			op.ClientId = 1000 + i // it may still be under way when its client asks again
		}
	}
	switch porcupine.CheckOperationsTimeout(renames.ToModel(), r.history, time.Minute) {
	case porcupine.Illegal:
		t.Errorf("no order of %d edits agrees with what the nodes have answered", len(r.history))
	case porcupine.Unknown:
		t.Errorf("no order of %d edits was found within a minute", len(r.history))
	}
	t.Logf("%d edits renamed a project, %d came too late, of %d nobody knows", outcomes[renamed], outcomes[refused], outcomes[nobodyKnows])
	if outcomes[renamed] < 10 {
		t.Error("there were too few edits to show anything")
	}
}

// Two edits that both found the same name can't be put in an order.
func TestRenamesAreChecked(t *testing.T) {
	at := func(client int, from, to string, call int64) porcupine.Operation {
		return porcupine.Operation{ClientId: client, Input: rename{from, to}, Output: renamed, Call: call, Return: call + 5}
	}
	good := []porcupine.Operation{at(0, "a", "b", 0), at(1, "b", "c", 3)}
	if !porcupine.CheckOperations(renames.ToModel(), good) {
		t.Error("a history that has an order is refused")
	}
	for name, last := range map[string]porcupine.Operation{"twice the same name": at(2, "b", "d", 9), "a name of before": at(2, "a", "d", 9)} {
		if porcupine.CheckOperations(renames.ToModel(), append(good[:2:2], last)) {
			t.Errorf("%s: a history without an order is taken", name)
		}
	}
}
