package admin

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/testing/stored"
	"muster/internal/web"
	"muster/internal/web/rest"
)

func TestStoredFieldsAreSettled(t *testing.T) {
	stored.CheckFields(t, newBed(t).admin.store.Types...)
}

// upgradedCluster finds out that its last node is upgraded when it is asked.
type upgradedCluster struct {
	noCluster
	b *bed
}

func (c upgradedCluster) Older(context.Context, catalog.Level) []string {
	c.b.agree(catalog.OwnLevel)
	return nil
}

func (b *bed) agree(r catalog.Level) {
	err := b.Do(b.t.Context(), func(c *engine.Core) error {
		c.Agree(r, 0)
		return nil
	})
	if err != nil {
		b.t.Fatal(err)
	}
}

// An edit with a field that is too new changes nothing, and works as soon as the last node is upgraded. [HA-7]
func TestEditWaitsForAllNodes(t *testing.T) {
	b := newBed(t)
	b.agree(catalog.Level3)
	first := b.imported()
	var second Project
	b.call(localToken, "POST", "/api/v1/projects", jsonBody(`{"name":"B"}`), 201, &second)
	const change = `{"default":true,"borrowing":false}`
	b.call(localToken, "PATCH", "/api/v1/projects/"+second.ID, jsonBody(change), 409, nil)
	if p, ok := b.Catalog().Project(first); !ok || !p.Default {
		t.Errorf("after the refusal, the first project is %+v, want it to be the default", p)
	}
	b.admin.Cluster = upgradedCluster{b: b}
	b.call(localToken, "PATCH", "/api/v1/projects/"+second.ID, jsonBody(change), 200, nil)
}

func TestOnlyOlderLeadersAreExplained(t *testing.T) {
	rt := &route{Method: "PATCH", Path: "/api/v1/projects/{id}", Handler: rest.Handler{In: ProjectChange{}}}
	for problem, want := range map[*web.Problem]bool{
		web.Refuse(404, "not-found", "there is nothing at %q", rt.Path):   true,
		web.Refuse(404, "not-found", "no project"):                        false,
		web.RefuseField(400, "unknown-field", "borrowing", "a new field"): true,
		web.RefuseField(400, "unknown-field", "borowing", "a typo"):       false,
	} {
		w := httptest.NewRecorder()
		problem.Write(w)
		err := explainOlderLeader(rt, w.Result())
		if got := err != nil && strings.Contains(err.Error(), "upgrade all nodes"); got != want {
			t.Errorf("%s: %v, want the advice to upgrade: %v", problem.Detail, err, want)
		}
	}
}
