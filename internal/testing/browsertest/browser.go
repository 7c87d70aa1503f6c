// Package browsertest looks at our portals with a real browser, for tests: [New] starts
// chromium, and its methods do what a person does. What no page may do makes the test fail.
package browsertest

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/cdproto/webauthn"
	"github.com/chromedp/chromedp"
)

// Browser is a real browser on one of our portals. What no page may do makes
// its test fail: an error on the console, a script that throws, a request to
// another origin.
type Browser struct {
	Context context.Context // of the browser, for chromedp

	T       *testing.T
	origins []string // of the portals

	mu     sync.Mutex
	faults []string
	awaits string // a fault that the test brings about, see Expect
}

// browserTime bounds a whole journey.
const browserTime = 20 * time.Minute

// Host is a name of 127.0.0.1 in the browser. Unlike localhost, it gets no exceptions from the rules for certificates.
const Host = "licenses.test"

// New starts chromium for portals, named by their addresses. key is the hash of the key in
// a certificate that it trusts, in base64; "" for none. Where there is none the test is skipped, unless
// MUSTER_BROWSER=required says that there has to be one.
func New(t *testing.T, key string, origins ...string) *Browser {
	t.Helper()
	// The headless shell is Chromium without its own user interface, and needs half the processor time.
	return start(t, append([]string{"chromium-headless-shell"}, fullBrowsers...), key, origins)
}

// NewFull is [New] for a test that needs the browser's own pages, such as its warning about a certificate.
func NewFull(t *testing.T, key string, origins ...string) *Browser {
	t.Helper()
	return start(t, fullBrowsers, key, origins)
}

var fullBrowsers = []string{"chromium", "chromium-browser", "google-chrome"}

// start starts the first of the programs that is installed.
func start(t *testing.T, programs []string, key string, origins []string) *Browser {
	t.Helper()
	path := ""
	for _, name := range programs {
		if found, err := exec.LookPath(name); err == nil {
			path = found
			break
		}
	}
	if path == "" && os.Getenv("MUSTER_BROWSER") == "required" {
		t.Fatal("no chromium is installed, and MUSTER_BROWSER=required")
	}
	if path == "" {
		t.Skip("no chromium is installed: the portal is not looked at with a browser (Debian: apt-get install chromium)")
	}
	b := &Browser{T: t, origins: origins}
	ctx, cancel := context.WithTimeout(context.Background(), browserTime)
	t.Cleanup(cancel)
	b.Context, cancel = chromedp.NewContext(ctx, chromedp.WithListener(b.watch), chromedp.WithAllocatorOptions(
		chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.WindowSize(1280, 900),
		chromedp.Flag("force-color-profile", "srgb"), chromedp.Flag("disable-dev-shm-usage", true),
		chromedp.Flag("ignore-certificate-errors-spki-list", key),
		chromedp.Flag("host-resolver-rules", "MAP "+Host+" 127.0.0.1"), chromedp.Flag("no-proxy-server", true),
	))
	t.Cleanup(cancel)
	if err := chromedp.Do(b.Context, chromedp.Navigate("about:blank")); err != nil { // the browser lives as long as this context
		t.Fatal(err)
	}
	t.Cleanup(b.faultless)
	return b
}

// watch takes note of faults.
func (b *Browser) watch(event any) {
	switch e := event.(type) {
	case *runtime.EventConsoleAPICalled:
		if e.Type == runtime.ConsoleAPICalledTypeError {
			b.fault("console: %s", e.Args[0].Value)
		}
	case *runtime.EventExceptionThrown:
		b.fault("exception: %s", e.ExceptionDetails.Text)
	case *log.EventEntryAdded:
		if e.Entry.Level == log.EntryLevelError {
			b.fault("log: %s %s", e.Entry.Text, e.Entry.URL)
		}
	case *network.EventRequestWillBeSent:
		if u, err := url.Parse(e.Request.URL); err != nil || u.Scheme != "data" && u.Scheme != "about" && !slices.Contains(b.origins, u.Scheme+"://"+u.Host) {
			b.fault("request to another origin: %s", e.Request.URL)
		}
	}
}

func (b *Browser) fault(format string, args ...any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if text := fmt.Sprintf(format, args...); b.awaits == "" || !strings.Contains(text, b.awaits) {
		b.faults = append(b.faults, text)
	}
}

// Allow lets faults with a text pass from now on; "" lets none pass.
func (b *Browser) Allow(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.awaits = text
}

// Expect lets a fault with a text pass, while f runs.
func (b *Browser) Expect(text string, f func()) {
	b.Allow(text)
	f()
	b.Allow("")
}

func (b *Browser) faultless() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, fault := range b.faults {
		b.T.Error(fault)
	}
}

// actionTime bounds a single step.
const actionTime = 45 * time.Second

// Do runs actions that must succeed.
func (b *Browser) Do(actions ...chromedp.Action[chromedp.Void]) {
	b.T.Helper()
	Result(b, chromedp.Steps(actions...))
}

// Result is what an action comes to.
func Result[T any](b *Browser, action chromedp.Action[T]) T {
	b.T.Helper()
	ctx, cancel := context.WithTimeout(b.Context, actionTime)
	defer cancel()
	v, err := chromedp.Run(ctx, action)
	if err != nil {
		b.T.Fatalf("%v, at %s", err, b.State())
	}
	return v
}

// Eval is the value of an expression.
func Eval[T any](b *Browser, expression string) T {
	b.T.Helper()
	return Result(b, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
}

// State is what the browser shows, for a test that fails.
func (b *Browser) State() string {
	ctx, cancel := context.WithTimeout(b.Context, 3*time.Second)
	defer cancel()
	text, err := chromedp.Run(ctx, chromedp.Evaluate[string]("location.href + ':\\n' + document.body.innerText.slice(0, 2000)"))
	return fmt.Sprint(text, err)
}

// Open goes to a page, named from the first portal's root, or by its whole address.
func (b *Browser) Open(path string) {
	b.T.Helper()
	address := path
	if !strings.HasPrefix(path, "http") {
		address = b.origins[0] + "/" + path
	}
	b.Do(chromedp.Navigate(address), chromedp.WaitReady(chromedp.CSS("#main")))
}

// stands resolves when an element has not moved for a moment: pages scroll to what was
// wrong in a form, and a click would miss what moves meanwhile.
const stands = `new Promise((done) => {
	let last = "";
	const look = () => {
		const { x, y } = document.querySelector(%q)?.getBoundingClientRect() ?? {};
		if (last === x + " " + y) return done();
		last = x + " " + y;
		setTimeout(look, 50);
	};
	look();
})`

// Click clicks on an element.
func (b *Browser) Click(selector string) {
	b.T.Helper()
	click := chromedp.Steps(chromedp.ScrollIntoView(chromedp.CSS(selector)), chromedp.Evaluate[chromedp.Void](fmt.Sprintf(stands, selector), chromedp.EvalAwaitPromise),
		chromedp.Click(chromedp.CSS(selector), chromedp.NodeVisible))
	for tries := 1; ; tries++ {
		ctx, cancel := context.WithTimeout(b.Context, actionTime)
		_, err := chromedp.Run(ctx, click)
		cancel()
		if err == nil {
			return
		}
		// The page may have put another element in its place since it was found; it was not clicked then.
		if tries == 5 || !strings.Contains(err.Error(), "Could not find node") {
			b.T.Fatalf("%v, at %s", err, b.State())
		}
	}
}

// Unfold opens a details element by its summary.
func (b *Browser) Unfold(details string) {
	b.T.Helper()
	open := fmt.Sprintf("document.querySelector(%q)?.open === true", details)
	for range 5 {
		b.Click(details + " > summary")
		if Eval[bool](b, open) {
			return
		}
	}
	b.T.Fatalf("%s does not open, at %s", details, b.State())
}

// Fill replaces the text of a field. The page may still be on its way.
func (b *Browser) Fill(selector, text string) {
	b.T.Helper()
	b.Holds(fmt.Sprintf("document.querySelector(%q)", selector))
	b.Do(chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`document.querySelector(%q).value = ""`, selector)), chromedp.SendKeys(chromedp.CSS(selector), text))
}

// Downloads fails unless a link leads to something that is there. A click on it would be a navigation that never ends.
func (b *Browser) Downloads(selector string) {
	b.T.Helper()
	b.Holds(fmt.Sprintf("document.querySelector(%q)", selector))
	if status := Eval[int](b, fmt.Sprintf("fetch(document.querySelector(%q).href).then((answer) => answer.status)", selector)); status != 200 {
		b.T.Errorf("%s: status %d", selector, status)
	}
}

// Sees waits until the page shows a text, over navigations.
func (b *Browser) Sees(text string) {
	b.T.Helper()
	b.Holds(fmt.Sprintf(`document.body.innerText.replaceAll("\u00a0", " ").includes(%q)`, text))
}

// Holds waits until an expression is true.
func (b *Browser) Holds(expression string) {
	b.T.Helper()
	for end := time.Now().Add(actionTime); ; {
		ctx, cancel := context.WithTimeout(b.Context, actionTime)
		ok, _ := chromedp.Run(ctx, chromedp.Evaluate[bool]("!!(document.body && "+expression+")"))
		cancel()
		if ok {
			return
		}
		if time.Now().After(end) {
			b.T.Fatalf("%s does not hold at %s", expression, b.State())
		}
		time.Sleep(20 * time.Millisecond) // an error: the page is on its way
	}
}

// Theme makes the browser prefer light or dark pages.
func (b *Browser) Theme(theme string) {
	b.T.Helper()
	media := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{
		{Name: "prefers-color-scheme", Value: theme}, {Name: "prefers-reduced-motion", Value: "reduce"},
	}}
	if _, err := chromedp.Call(b.Context, emulation.SetEmulatedMedia, media); err != nil {
		b.T.Fatal(err)
	}
}

//go:embed axe/axe.js
var axeScript string

// InZone puts the browser into a time zone.
func (b *Browser) InZone(name string) {
	b.T.Helper()
	if _, err := chromedp.Call(b.Context, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: name}); err != nil {
		b.T.Fatal(err)
	}
}

// violation is what axe-core finds against a rule.
type violation struct {
	ID, Impact, Help string
	Nodes            []struct{ HTML, FailureSummary string }
}

// Check runs axe-core in the page. The server does not serve the script, so the debugger runs it,
// past the page's policy that would block it.
func (b *Browser) Check(what string) {
	b.T.Helper()
	b.Do(chromedp.Evaluate[chromedp.Void](axeScript + "; undefined"))
	text := Eval[string](b, `axe.run(document, {resultTypes: ["violations"]}).then((result) => JSON.stringify(result.violations))`)
	var found []violation
	if err := json.Unmarshal([]byte(text), &found); err != nil {
		b.T.Fatal(err)
	}
	for _, v := range found {
		n := v.Nodes[0]
		b.T.Errorf("%s: %s (%s, %s), %d times, first at %s: %s", what, v.Help, v.ID, v.Impact, len(v.Nodes), n.HTML, strings.ReplaceAll(n.FailureSummary, "\n", " "))
	}
}

// KeepPasskeys gives the browser a device that makes passkeys and uses them, as a person with a
// fingerprint would.
func (b *Browser) KeepPasskeys() {
	b.T.Helper()
	device := webauthn.AddVirtualAuthenticatorParams{Options: &webauthn.VirtualAuthenticatorOptions{
		Protocol: webauthn.AuthenticatorProtocolCtap2, Transport: webauthn.AuthenticatorTransportInternal,
		HasResidentKey: true, HasUserVerification: true, IsUserVerified: true, AutomaticPresenceSimulation: true,
	}}
	if _, err := chromedp.Call(b.Context, webauthn.Enable, webauthn.EnableParams{}); err != nil {
		b.T.Fatal(err)
	}
	if _, err := chromedp.Call(b.Context, webauthn.AddVirtualAuthenticator, device); err != nil {
		b.T.Fatal(err)
	}
}

// Fits gives the window a width, and fails unless the open page comes to fit into it.
func (b *Browser) Fits(what string, width int64) {
	b.T.Helper()
	b.Do(chromedp.EmulateViewport(width, 800))
	b.Holds(fmt.Sprintf("document.documentElement.scrollWidth <= innerWidth /* %s fits */", what))
}

// Capture makes a picture of the page that is open.
func (b *Browser) Capture(dir, name string, width int64) {
	b.T.Helper()
	Eval[bool](b, `document.fonts.ready.then(() => true)`)
	height := Eval[int64](b, `Math.max((document.querySelector(".main, .bare, .visit") ?? document.body).scrollHeight + (innerWidth < 600 ? 60 : 0), 760)`)
	b.CaptureTop(dir, name, width, min(height, 2400))
}

// CaptureTop is [Browser.Capture] for the part of the page that a window of this size shows.
func (b *Browser) CaptureTop(dir, name string, width, height int64) {
	b.T.Helper()
	b.Do(chromedp.EmulateViewport(width, height))
	Eval[bool](b, `document.fonts.ready.then(() => true)`)
	Eval[bool](b, `new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(() => drawn(true))))`)
	picture, err := png.Decode(bytes.NewReader(Result(b, chromedp.CaptureScreenshot())))
	if err != nil {
		b.T.Fatal(err)
	}
	var small bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&small, paletted(picture)); err != nil {
		b.T.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name+".png"), small.Bytes(), 0o644); err != nil {
		b.T.Fatal(err)
	}
}

// paletted is a picture in 256 colors: pages have few, and it takes a third of the
// bytes. Half are the most frequent ones; the others are those unlike any before, so
// that a small thing keeps its color too.
func paletted(picture image.Image) image.Image {
	counts := map[color.RGBA]int{}
	bounds := picture.Bounds()
	at := func(x, y int) color.RGBA { return color.RGBAModel.Convert(picture.At(x, y)).(color.RGBA) }
	for y := bounds.Min.Y; y < bounds.Max.Y; y++ {
		for x := bounds.Min.X; x < bounds.Max.X; x++ {
			counts[at(x, y)]++
		}
	}
	palette := paletteOf(counts)
	out, places := image.NewPaletted(bounds, palette), map[color.RGBA]uint8{}
	for c := range counts {
		places[c] = uint8(palette.Index(c))
	}
	for y := bounds.Min.Y; y < bounds.Max.Y; y++ {
		for x := bounds.Min.X; x < bounds.Max.X; x++ {
			out.SetColorIndex(x, y, places[at(x, y)])
		}
	}
	return out
}

func paletteOf(counts map[color.RGBA]int) (palette color.Palette) {
	colors := slices.SortedFunc(maps.Keys(counts), func(a, b color.RGBA) int { return counts[b] - counts[a] })
	frequent := min(len(colors), 128)
	seen := map[[3]uint8]bool{}
	for i, c := range colors {
		cell := [3]uint8{c.R >> 4, c.G >> 4, c.B >> 4}
		if i < frequent || !seen[cell] && len(palette) < 256 {
			palette = append(palette, c)
		}
		seen[cell] = true
	}
	return palette
}
