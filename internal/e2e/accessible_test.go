package e2e

import (
	"testing"

	"github.com/chromedp/chromedp"

	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
)

// pages are all pages of the portal that a viewer may see, named from its root.
func (s *showcase) pages() []string {
	return []string{
		"", "items", "items/100001/readers", "projects", "projects/" + s.projects[0], "projects/" + s.projects[0] + "?tab=items", "projects/" + s.projects[0] + "?tab=access", "projects/" + s.projects[0] + "?tab=settings", "statistics", "statistics?measure=concurrency&item=100001/floor",
		"statistics/day?project=" + s.projects[0], "devices", "device-licenses", "devices/" + s.device1, "alerts", "statements", "items/vendors", "audit", "security",
	}
}

// No page has a serious or critical violation of the rules of axe-core, light or
// dark, on a large screen or a phone's.
func TestPortalIsAccessible(t *testing.T) {
	proof.Long(t)
	t.Parallel() // it takes minutes
	s := newShowcase(t)
	b := newBrowser(t, s.world)
	b.Open("login")
	b.Check("login")
	b.logIn("admin", showcasePassword)
	pages := append(s.pages(), "items/import")
	for _, theme := range []string{"light", "dark"} {
		b.Theme(theme)
		for _, path := range pages {
			b.Open(path)
			b.Check(path + " (" + theme + ")")
		}
	}
	b.Do(chromedp.EmulateViewport(390, 844))
	for _, path := range pages {
		b.Open(path)
		if over := browsertest.Eval[int](b.Browser, `document.documentElement.scrollWidth - innerWidth`); over > 0 {
			t.Errorf("%s is %d pixels wider than a phone: %s", path, over, browsertest.Eval[string](b.Browser, `[...document.querySelectorAll("main *")].filter((e) =>
				e.getBoundingClientRect().right > innerWidth && !e.closest(".table-responsive")).map((e) => e.outerHTML.slice(0, 80)).join("\n")`))
		}
	}
	b.Check("on a phone")
	b.Click("[data-menu]")
	b.Holds(`document.querySelector(".side-nav a").offsetParent !== null`)
}
