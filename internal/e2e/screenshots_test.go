package e2e

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"muster/internal/testing/browsertest"
	"muster/license"
)

var screenshots = flag.String("screenshots", "", "directory for screenshots of every page of the portal; empty: none are made")

var everyPage = flag.Bool("every-page", false, "with -screenshots: all pages at three widths, to look at, instead of the manual's pictures")

// shots are the pages of docs/img, by file name.
func (s *showcase) shots() map[string]string {
	return map[string]string{
		"home": "", "items": "items", "item": "items/100001/readers", "import": "items/import", "projects": "projects",
		"project": "projects/" + s.projects[0], "statistics": "statistics", "report": "report?period=" + time.Now().UTC().Format("2006-01"), "concurrency": "statistics?measure=concurrency&item=100001/floor",
		"day": "statistics/day?project=" + s.projects[1], "devices": "devices?item=100001/floor", "device": "devices/" + s.device1,
		"alerts": "alerts", "audit": "audit", "security": "security",
	}
}

// TestScreenshots makes the pictures of docs/PORTAL.md: go test ./internal/e2e -run '^TestScreenshots$' -screenshots $PWD/docs/img
func TestScreenshots(t *testing.T) {
	if *screenshots == "" {
		t.Skip("makes pictures only when -screenshots names a directory")
	}
	s := newShowcase(t)
	s.tellByMailAndWebhook()
	file := filepath.Join(t.TempDir(), "acme.lic")
	if err := os.WriteFile(file, s.licenseFile("100001", "200001", 2, s.revised()...), 0o600); err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t, s.world)
	for _, theme := range []string{"light", "dark"} {
		b.Theme(theme)
		b.shoot("login", "login-"+theme, 1280)
		b.logIn("admin", showcasePassword)
		b.Open("alerts")
		for !strings.Contains(browsertest.Eval[string](b.Browser, `document.body.innerText`), "delivered") { // by both channels, in the background
			b.Open("alerts")
		}
		if *everyPage {
			b.shootAll(s.allPages(), theme)
			continue
		}
		for name, path := range s.shots() {
			b.shoot(path, name+"-"+theme, 1280)
		}
		b.Open("items")
		b.drop(file)
		b.Sees("A newer revision")
		b.shoot(shown, "preview-"+theme, 1280)
		b.shoot("items", "phone-"+theme, 390)
		b.Click("[data-menu]")
		b.Click("button[aria-label='Log out']")
		b.Sees("Log in")
	}
}

// revised are the items of a revision that a vendor could send: more readers, an
// item more.
func (s *showcase) revised() [][]license.Field {
	list := append(s.items(), terms("kiosks", "DBR", "device-monthly", "12", 365, license.Field{Name: "Description", Value: "Self-service kiosks"}))
	list[0][3].Value = "40"
	return list
}

// shootAll makes pictures of pages as a desktop, a tablet and a phone show them.
func (b *browser) shootAll(paths []string, theme string) {
	for i, path := range paths {
		for _, width := range []int64{1440, 1024, 390} {
			b.shoot(path, fmt.Sprintf("%s-%d-%02d", theme, width, i), width)
		}
	}
}

// shown stands for the page that is open.
const shown = "."

// shoot makes a picture of a whole page.
func (b *browser) shoot(path, name string, width int64) {
	b.T.Helper()
	b.Do(chromedp.EmulateViewport(width, 760))
	if path != shown {
		b.Open(path)
	}
	b.Capture(*screenshots, name, width)
}
