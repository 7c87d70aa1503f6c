package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
)

// While a cluster is upgraded node by node, newer functions are refused with the advice to finish the upgrade. [HA-7]

// allKnow refuses what nodes of the cluster do not know that are not upgraded yet: they would end at it, or lose it when
// they lead.
func (a *shared) allKnow(ctx context.Context, since catalog.Level, what string) error {
	older := a.Cluster.Older(ctx, since)
	if len(older) == 0 {
		return nil
	}
	nodes := "node " + older[0] + " runs"
	if len(older) > 1 {
		nodes = "nodes " + words.Joined(older, "and") + " run"
	}
	return web.Conflict("%s a muster that does not know %s, or can't be reached: "+
		"upgrade all nodes first, or remove those that are gone; then try again", nodes, what)
}

// allKnowTerms refuses a license with terms that not all nodes know.
func (a *shared) allKnowTerms(ctx context.Context, file *catalog.ParsedLicense) error {
	needs := file.File.Needs()
	if needs <= license.Release2 { // the first one with clusters
		return nil
	}
	return a.allKnow(ctx, catalog.LevelOf(needs), file.File.NewerThan(needs - 1)[0].String())
}

// doIfAllKnow runs an edit in the decider. If it is refused for a field that is too new, the error names the older nodes.
func (a *shared) doIfAllKnow(ctx context.Context, edit func(*engine.Core) error) error {
	err := a.LicenseServer.Do(ctx, edit)
	field, tooNew := errors.AsType[catalog.NewerField](err)
	if !tooNew {
		return err
	}
	refusal := a.allKnow(ctx, field.Since, field.Function) // it asks the nodes, whose answers may allow the edit
	err = a.LicenseServer.Do(ctx, edit)
	if refusal != nil && errors.Is(err, field) {
		return refusal
	}
	return err
}

// explainOlderLeader returns a [web.Problem] in the place of the leader's answer if the leader does not know a route or a
// field that this node knows. Its status and kind stay, since clients fall back to older requests by them.
func explainOlderLeader(rt *route, answer *http.Response) error {
	statuses := []int{http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed}
	if !slices.Contains(statuses, answer.StatusCode) {
		return nil
	}
	body, err := io.ReadAll(answer.Body)
	if err := errors.Join(err, answer.Body.Close()); err != nil {
		return err
	}
	answer.Body = io.NopCloser(bytes.NewReader(body))
	var problem web.Problem
	if json.Unmarshal(body, &problem) != nil {
		return nil
	}
	var unknown string
	switch {
	case problem.Status == http.StatusMethodNotAllowed, strings.HasPrefix(problem.Detail, "there is nothing at "):
		unknown = rt.Method + " " + rt.Path
	case problem.Type == web.ProblemPrefix+"unknown-field" && hasField(rt.Handler.In, problem.Field):
		unknown = fmt.Sprintf("the field %q", problem.Field)
	default:
		return nil
	}
	problem.Detail = "the cluster's leader runs an older muster that does not know " + unknown +
		": upgrade all nodes first, then try again"
	return &problem
}

// hasField reports whether the type of a request's body has a field with this name in JSON.
func hasField(body any, name string) bool {
	probe, err := json.Marshal(map[string]any{name: nil})
	if err != nil || body == nil {
		return false
	}
	decoder := json.NewDecoder(bytes.NewReader(probe))
	decoder.DisallowUnknownFields()
	return decoder.Decode(reflect.New(reflect.TypeOf(body)).Interface()) == nil
}
