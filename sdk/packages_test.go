//go:build packages

// "make sdk-tutorial" runs this file: it needs the programs in bin/, and the tools of all languages.

package sdk_test

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"

	"muster/internal/freeport"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
)

// TestTutorial follows the tutorial in each language: in a directory that holds the SDK packages of a release and
// nothing else, with a server of its own, online and offline. [SDK-9]
func TestTutorial(t *testing.T) {
	page := readTutorial(t)
	packages, version := pack(t)
	for _, l := range page.languages {
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			d := newDeveloper(t, packages, version)
			d.getKeys(commands(page.before))
			run := d.build(l)
			list := commands(page.after)[0]

			run("")
			d.sees(list, page.after)
			d.stopServer()
			run("usage is kept on disk for the next run")
			d.startServer()
			run("")
			d.sees(list, strings.Replace(page.after, " 3  ", " 9  ", 1))
		})
	}
}

var commandLine = regexp.MustCompile(`(?m)^\$ (.*)$`)

// commands are the lines of a text that begin with a prompt.
func commands(text string) (all []string) {
	for _, found := range commandLine.FindAllStringSubmatch(text, -1) {
		all = append(all, found[1])
	}
	return all
}

// pack makes the packages of the SDKs for this machine.
func pack(t *testing.T) (dir, version string) {
	changelog, err := os.ReadFile("../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	dir, version = t.TempDir(), string(regexp.MustCompile(`(?m)^## \[([0-9.]+)\]`).FindSubmatch(changelog)[1])
	script := exec.Command("./pack.sh", version, dir, "linux/amd64")
	script.Env = append(os.Environ(), "SDKS=required")
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("pack.sh: %v\n%s", err, out)
	}
	return dir, version
}

// developer is somebody who follows the tutorial.
type developer struct {
	t          *testing.T
	dir        string
	env        []string
	places     []string // pairs: what the page says, and what it is here
	web, pages string   // addresses of the server's HTTP port, and of the web server
	serve      string   // the command that starts the server
	stopServer func()
}

func newDeveloper(t *testing.T, packages, version string) *developer {
	bin, err := filepath.Abs("../bin")
	if err != nil {
		t.Fatal(err)
	}
	d := &developer{t: t, dir: t.TempDir(), web: freeport.Must(t), pages: freeport.Must(t)}
	if err := os.CopyFS(d.dir, os.DirFS(packages)); err != nil {
		t.Fatal(err)
	}
	d.env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "XDG_STATE_HOME="+t.TempDir(),
		"MUSTER_ADMIN="+freeport.Must(t), "PYTHONUNBUFFERED=1", "GOFLAGS=")
	d.places = []string{
		"VERSION", version, "127.0.0.1:4808", freeport.Must(t), "127.0.0.1:4880", d.web,
		"http.server 8000", "http.server " + strings.TrimPrefix(d.pages, "127.0.0.1:"),
	}
	if python := os.Getenv("PYTHON"); python != "" {
		d.places = append(d.places, "python3 -m venv", python+" -m venv")
	}
	return d
}

func (d *developer) here(text string) string { return strings.NewReplacer(d.places...).Replace(text) }

func (d *developer) shell(command string) *exec.Cmd {
	c := exec.Command("sh", "-c", d.here(command))
	c.Dir, c.Env = d.dir, d.env
	return c
}

// types runs a command, and returns its standard output and error.
func (d *developer) types(command string) (stdout, stderr string) {
	d.t.Helper()
	var said strings.Builder
	c := d.shell(command)
	c.Stderr = &said
	out, err := c.Output()
	if err != nil {
		d.t.Fatalf("$ %s: %v\n%s%s", command, err, out, &said)
	}
	return strings.TrimSpace(string(out)), said.String()
}

// starts runs a server until stop ends it, and returns what it prints up to a line that begins with ready.
func (d *developer) starts(command, ready string) (said string, stop func()) {
	c := d.shell("exec " + command)
	out, err := c.StdoutPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		d.t.Fatal(err)
	}
	stop = func() {
		_ = c.Process.Signal(syscall.SIGTERM) // it may have ended
		_, _ = io.Copy(io.Discard, out)
		_ = c.Wait()
	}
	d.t.Cleanup(stop)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if said += lines.Text() + "\n"; strings.HasPrefix(lines.Text(), ready) {
			return said, stop
		}
	}
	d.t.Fatalf("$ %s ended:\n%s", command, said)
	return "", nil
}

func (d *developer) startServer() {
	var said string
	said, d.stopServer = d.starts(d.serve, "ready")
	d.places = append(d.places, "UUID", regexp.MustCompile(`[0-9A-F-]{36}`).FindString(said))
}

// getKeys types the first commands. The last two print the keys.
func (d *developer) getKeys(steps []string) {
	var printed []string
	for _, command := range steps {
		if strings.HasPrefix(command, "muster serve ") {
			d.serve = command
			d.startServer()
			continue
		}
		out, _ := d.types(command)
		printed = append(printed, out)
	}
	keys := printed[len(printed)-2:]
	d.places = append(d.places, "LICENSE_KEY", keys[0], "VENDOR_KEY", keys[1])
}

// build saves the program and types all commands but the last. run runs it: it prints a text, or nothing.
func (d *developer) build(l language) (run func(prints string)) {
	if err := os.WriteFile(filepath.Join(d.dir, l.file), []byte(d.here(l.program)), 0o600); err != nil {
		d.t.Fatal(err)
	}
	steps := commands(l.text)
	last := steps[len(steps)-1]
	for _, command := range steps[:len(steps)-1] {
		d.types(command)
	}
	if filepath.Ext(l.file) == ".html" {
		return d.browse(last)
	}
	return func(prints string) {
		d.t.Helper()
		stdout, stderr := d.types(last)
		if said := stdout + stderr; !strings.Contains(said, prints) || prints == "" && said != "" {
			d.t.Errorf("$ %s prints %q, want %q", last, said, prints)
		}
	}
}

// browse starts a web server. A run opens its page, waits for the text, and hides it.
func (d *developer) browse(webServer string) (run func(string)) {
	d.starts(webServer, "Serving HTTP")
	browser := browsertest.New(d.t, "", "http://"+d.pages, "http://"+d.web)
	browser.Allow("Failed to load resource") // there is no icon, and for a while no license server
	return func(string) {
		browser.Do(chromedp.Navigate("http://" + d.pages))
		browser.Sees("3 scans counted")
		// A headless browser never hides a page.
		browsertest.Eval[bool](browser, `document.dispatchEvent(new Event("visibilitychange"))`)
	}
}

var day = regexp.MustCompile(`\d{4}-\d\d-\d\d(, until [0-9:]+)?`)

// sees types a command until it prints what a text shows, apart from dates: a page sends in the background.
func (d *developer) sees(command, text string) {
	d.t.Helper()
	alike := func(text string) string { return strings.Join(strings.Fields(day.ReplaceAllString(text, "DAY")), " ") }
	_, want, _ := strings.Cut(text, "$ "+command+"\n")
	want, _, _ = strings.Cut(want, "```")
	var got string
	if !proof.Eventually(d.t.Context(), func() bool { got, _ = d.types(command); return alike(got) == alike(want) }) {
		d.t.Fatalf("$ %s prints\n%s\nand not\n%s", command, got, want)
	}
}
