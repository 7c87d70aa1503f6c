package e2e

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"muster/internal/testing/browsertest"
	"muster/license"
)

var screenshots = flag.String("screenshots", "", "directory for screenshots of every page of the portal; empty: none are made")

var everyPage = flag.Bool("every-page", false, "with -screenshots: all pages at three widths, to look at, instead of the manual's pictures")

// TestScreenshots makes the pictures of docs/operate/portal.md: go test ./internal/testing/e2e -run '^TestScreenshot' -screenshots $PWD/docs/img
func TestScreenshots(t *testing.T) {
	if *screenshots == "" {
		t.Skip("makes pictures only when -screenshots names a directory")
	}
	s := newShowcase(t)
	s.tellByMailAndWebhook()
	b := newBrowser(t, s.world)
	b.logIn("admin", showcasePassword)
	if *everyPage {
		for _, theme := range []string{"light", "dark"} {
			b.Theme(theme)
			b.shootAll(s.allPages(), theme)
		}
		return
	}
	b.Theme("light")
	for name, path := range map[string]string{
		"item": "items/100001/readers", "devices": "devices?item=100001/floor",
		"report": "report?period=" + time.Now().UTC().Format("2006-01"),
	} {
		b.shoot(path, name+"-light", 1280)
	}
	file := filepath.Join(t.TempDir(), "acme.lic")
	if err := os.WriteFile(file, s.licenseFile("100001", "200001", 2, s.revised()...), 0o600); err != nil {
		t.Fatal(err)
	}
	b.Open("items")
	b.drop(file)
	b.Sees("A newer revision")
	b.shoot(shown, "preview-light", 1280)
}

// TestScreenshotOfDemo makes the picture of the README, in the same way.
func TestScreenshotOfDemo(t *testing.T) {
	if *screenshots == "" {
		t.Skip("makes pictures only when -screenshots names a directory")
	}
	d := startDemo(t)
	b := &browser{browsertest.New(t, "", d.facts["admin API"])}
	b.Do(chromedp.Navigate(d.facts["portal"]))
	b.Click("form button")
	b.Sees("This is a demo")
	b.Theme("light")
	b.Open("")
	b.CaptureTop(*screenshots, "home-light", 1280, 765) // the version, further down, would soon be out of date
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
