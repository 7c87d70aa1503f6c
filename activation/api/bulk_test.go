package api

import (
	"testing"

	"muster/internal/testing/bundle"
)

func TestRoutesTakeBundles(t *testing.T) {
	for _, rt := range newBed(t).staffRoutes() {
		if bundle.FitsIn(rt.Handler.In) && rt.Bulk == "" {
			t.Errorf("%s %s takes certificates to trust, but has no room for a bundle", rt.Method, rt.Path)
		}
	}
}
