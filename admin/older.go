package admin

import (
	"context"
	"net/http"

	"muster/engine/catalog"
	"muster/internal/web"
	"muster/license"
)

// allKnow refuses what nodes of the cluster do not know that are not upgraded yet: they would end at it, or lose it when
// they lead.
func (a *shared) allKnow(ctx context.Context, since license.Release, what string) error {
	older := a.Cluster.Older(ctx, since)
	if len(older) == 0 {
		return nil
	}
	nodes := "node " + older[0] + " runs"
	if len(older) > 1 {
		nodes = "nodes " + web.Joined(older, "and") + " run"
	}
	return web.Refuse(http.StatusConflict, "conflict", "%s a muster that does not know %s, or can't be reached: upgrade all nodes first, or remove those that are gone; then try again", nodes, what)
}

// allKnowTerms refuses a license with terms that not all nodes know.
func (a *shared) allKnowTerms(ctx context.Context, file *catalog.ParsedLicense) error {
	needs := file.File.Needs()
	if needs <= license.Release2 { // the first one with clusters
		return nil
	}
	return a.allKnow(ctx, needs, file.File.NewerThan(needs - 1)[0].String())
}
