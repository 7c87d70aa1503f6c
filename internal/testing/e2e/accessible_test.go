package e2e

import (
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
)

// pages are all pages of the portal that a viewer may see, named from its root.
func (s *showcase) pages() []string {
	return []string{
		"", "items", "items/100001/readers", "projects", "projects/" + s.projects[0], "projects/" + s.projects[0] + "?tab=items", "projects/" + s.projects[0] + "?tab=access", "projects/" + s.projects[0] + "?tab=settings", "statistics", "statistics?measure=concurrency&item=100001/floor",
		"statistics/day?project=" + s.projects[0], "devices", "device-licenses", "devices/" + s.device1, "alerts", "statements", "items/vendors", "audit", "security",
		"items/100001/floor", "items/100001/gates", "items/100001/gates/seats", "devices/" + s.uuid("gate-1") + "/free-seat?item=100001/gates", "devices?state=refused",
		"devices/" + s.uuid("batch-1") + "/reject-use", "report?period=term", "settings", "settings/addresses", "cluster", "search?q=backup", "help",
	}
}

// allPages are those of an admin.
func (s *showcase) allPages() []string {
	return append(s.pages(), "items/import", "settings/accounts", "settings/backup", "settings/portal")
}

// No page violates a rule of axe-core, light or dark, and none is wider than a tablet or a phone.
func TestPortalIsAccessible(t *testing.T) {
	proof.Long(t)
	t.Parallel() // it takes minutes
	s := newShowcase(t)
	b := newBrowser(t, s.world)
	b.Open("login")
	b.Check("login")
	b.logIn("admin", showcasePassword)
	pages := s.allPages()
	dealt := proof.Deal(pages, 2)
	for i, theme := range []string{"light", "dark"} {
		b.Theme(theme)
		for _, path := range dealt[i] {
			b.Open(path)
			b.Check(path + " (" + theme + ")")
		}
	}
	for _, width := range []int64{1024, 390} {
		b.Do(chromedp.EmulateViewport(width, 844))
		for _, path := range pages {
			b.Open(path)
			if over := browsertest.Eval[int](b.Browser, `document.documentElement.scrollWidth - innerWidth`); over > 0 {
				t.Errorf("%s is %d pixels wider than %d: %s", path, over, width, browsertest.Eval[string](b.Browser, `[...document.querySelectorAll("main *")].filter((e) =>
					e.getBoundingClientRect().right > innerWidth && !e.closest(".table-responsive")).map((e) => e.outerHTML.slice(0, 80)).join("\n")`))
			}
		}
	}
	b.Check("on a phone")
	b.Click("[data-menu]")
	b.Holds(`document.querySelector(".side-nav a").offsetParent !== null`)
}

// The printed report has all its columns on A4 paper, no tabs, and dark text also if the screen is dark.
func TestReportFitsOnPaper(t *testing.T) {
	proof.Long(t)
	s := newShowcase(t)
	b := newBrowser(t, s.world)
	b.Theme("dark")
	b.logIn("admin", showcasePassword)
	b.Open("report?period=term")
	b.Do(chromedp.Evaluate[chromedp.Void](`addEventListener("beforeprint", () => {
		window.printedTheme = document.documentElement.dataset.bsTheme;
	})`))
	if _, err := chromedp.Call(b.Context, page.PrintToPDF, page.PrintToPDFParams{}); err != nil {
		t.Fatal(err)
	}
	b.Holds(`printedTheme === "light" && document.documentElement.dataset.bsTheme === "dark"`)

	const a4WithoutMargins = 718 // pixels
	paper := emulation.SetEmulatedMediaParams{Media: "print"}
	if _, err := chromedp.Call(b.Context, emulation.SetEmulatedMedia, paper); err != nil {
		t.Fatal(err)
	}
	b.Do(chromedp.EmulateViewport(a4WithoutMargins, 1000))
	b.Holds(`document.querySelector("#use table").getBoundingClientRect().right <= innerWidth`)
	b.Holds(`document.querySelector(".tab-row-page").offsetParent === null`)
}
