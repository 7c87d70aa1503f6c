package e2e

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
)

// press goes on with the tab key until an element has the focus, and presses Enter.
func (b *browser) press(selector string) {
	b.T.Helper()
	b.tabTo(selector)
	b.Do(chromedp.KeyEvent(kb.Enter))
}

// tabTo goes on with the tab key until an element has the focus, and returns how often it took.
func (b *browser) tabTo(selector string) int {
	b.T.Helper()
	b.Holds(fmt.Sprintf(`document.querySelector(%q) && document.readyState === "complete"`, selector))
	for n := range 60 {
		if browsertest.Eval[bool](b.Browser, fmt.Sprintf("document.activeElement.matches(%q)", selector)) {
			return n
		}
		b.Do(chromedp.KeyEvent(kb.Tab))
	}
	b.T.Fatalf("no way by keyboard to %s", selector)
	return 0
}

// find opens the first thing that Ctrl K finds.
func (b *browser) find(text string) {
	b.T.Helper()
	b.Do(chromedp.KeyEvent("k", chromedp.KeyModifiers(chromedp.ModifierCtrl)))
	b.Holds(`document.getElementById("find").open`)
	b.Do(chromedp.KeyEvent(text))
	b.Holds(fmt.Sprintf(`document.querySelector("#find-found #found")?.dataset.for === %q`, text))
	b.Do(chromedp.KeyEvent(kb.Enter))
	b.Holds(`!document.getElementById("find")?.open && document.readyState === "complete"`)
}

func (b *browser) retype(text string) {
	b.Do(chromedp.KeyEvent("a", chromedp.KeyModifiers(chromedp.ModifierCtrl)), chromedp.KeyEvent(text), chromedp.KeyEvent(kb.Enter))
}

func TestTasksByKeyboard(t *testing.T) {
	proof.Long(t)
	s := newShowcase(t)
	b := newBrowser(t, s.world)
	b.logIn("admin", showcasePassword)
	task := func(name string, steps func()) {
		t.Run(name, func(*testing.T) {
			b.Open("")
			steps()
		})
	}
	task("error 120: free a seat, and go on in the list", func() {
		b.find("error 120")
		b.press(`#seats a[href*="/free-seat"]`)
		b.press("#free-and-block")
		b.Sees("is blocked until you unblock it")
		if tabs := b.tabTo("#seats tbody a"); tabs > 1 {
			t.Errorf("the list is %d tabs away", tabs)
		}
	})
	task("the address of the server", func() {
		b.find("address")
		b.tabTo("#addresses-addresses")
		b.retype("licenses.brandt.example")
		b.press("#addresses button")
		b.Sees("are set: tcp://licenses.brandt.example:")
	})
	task("what a colleague changed", func() {
		b.find("who changed")
		b.tabTo("#audit-who")
		b.retype("admin")
		b.Holds(`document.querySelectorAll("#entries tr").length === 3`)
	})
	task("block a stolen device", func() {
		b.find("reader-22")
		b.press("#block")
		b.Holds(`document.getElementById("confirm").open`)
		b.press("#confirm-yes")
		b.Sees("The device is blocked")
	})
	task("rename a project", func() {
		b.find("Web shop")
		b.press(`a[href$="tab=settings"]`)
		b.tabTo("#name-name")
		b.retype("Shop")
		b.Sees("The project’s name is now Shop.")
	})
}
