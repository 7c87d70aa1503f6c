//go:build packages

// "make sdk-tutorial" runs this file: it needs the tools of all languages.

package sdk_test

import (
	"bufio"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"

	"muster/internal/freeport"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
)

// TestRelease makes a release for this machine in a fresh clone, and uses its files.
func TestRelease(t *testing.T) {
	t.Parallel()
	clone := filepath.Join(t.TempDir(), "my muster") // every script has to take the blank
	shell(t, `git clone -q "$R" "$C" && make -C "$C" release PLATFORMS=linux/amd64 SDKS=required`, "R="+repository(t), "C="+clone)
	dist, version, unpacked := filepath.Join(clone, "dist"), sourceVersion(t), t.TempDir()
	shell(t, `cd "$D" && sha256sum --check --quiet SHA256SUMS && tar xzf muster-$V-linux-amd64.tar.gz -C "$U" --strip-components=1`,
		"D="+dist, "V="+version, "U="+unpacked)
	shell(t, `cmp ../LICENSE.txt "$U/LICENSE"`, "U="+unpacked)
	t.Run("files", func(t *testing.T) { checkFiles(t, dist, version) })
	t.Run("README", func(t *testing.T) { followReadme(t, unpacked) })
	followTutorial(t, unpacked, dist, version)
}

// checkFiles wants the files for linux/amd64, and none for another platform.
func checkFiles(t *testing.T, dist, version string) {
	names := strings.NewReplacer("V", version, "DEB", strings.Replace(version, "-", "~", 1), "PY", strings.Replace(version, "-dev", ".dev0", 1))
	want := strings.Fields(names.Replace(`SHA256SUMS muster-V-linux-amd64.tar.gz muster_DEB-1_amd64.deb muster-DEB-1.x86_64.rpm
		muster-V.cdx.json muster-vendor-V.cdx.json muster-bench-V.cdx.json muster-go-V.tar.gz libmuster-V-linux-amd64.tar.gz
		muster-client-V.tgz muster-client-V.jar muster-client-V-sources.jar muster-client-V-javadoc.jar muster-client-V.pom
		muster-android-V.aar muster-android-V-sources.jar muster-android-V-javadoc.jar muster-android-V.pom
		muster_client-PY.tar.gz muster_client-PY-py3-none-manylinux2014_x86_64.manylinux_2_17_x86_64.whl
		Muster.Client.V.nupkg Muster.Hosting.V.nupkg`))
	slices.Sort(want)
	if got, err := fs.Glob(os.DirFS(dist), "*"); !slices.Equal(got, want) {
		t.Errorf("the release has\n%v (%v), want\n%v", got, err, want)
	}
}

// followReadme runs the commands of an archive's README.
func followReadme(t *testing.T, archive string) {
	readme := readText(t, filepath.Join(archive, "README.md"))
	blocks := strings.Split(readme, "```")
	if len(blocks) != 3 || strings.Contains(readme, "`make ") {
		t.Fatalf("want one block of commands, and none that needs a Makefile:\n%s", readme)
	}
	demo := `cd "$A" && ` + strings.TrimSpace(blocks[1])
	shell(t, demo+` --duration 1s | grep "both sides agree"`, "A="+archive)
	shell(t, demo+` --duration 1s --vendor | grep "the vendor reads"`, "A="+archive)
}

// followTutorial follows the tutorial in each language: in a directory that holds the files of a release and
// nothing else, with a server of its own, online and offline. [SDK-9]
func followTutorial(t *testing.T, programs, dist, version string) {
	page := readTutorial(t)
	for _, l := range page.languages {
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			d := newDeveloper(t, programs, "VERSION", version)
			if err := os.CopyFS(d.dir, os.DirFS(dist)); err != nil {
				t.Fatal(err)
			}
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

// newDeveloper has the programs in a folder, and an empty directory. places are further pairs for the field.
func newDeveloper(t *testing.T, bin string, places ...string) *developer {
	d := &developer{t: t, dir: t.TempDir(), web: freeport.Must(t), pages: freeport.Must(t)}
	d.env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "XDG_STATE_HOME="+t.TempDir(),
		"MUSTER_ADMIN="+freeport.Must(t), "PYTHONUNBUFFERED=1", "GOFLAGS=", "CGO_ENABLED=")
	d.places = append(places,
		"127.0.0.1:4808", freeport.Must(t), "127.0.0.1:4880", d.web,
		"http.server 8000", "http.server "+strings.TrimPrefix(d.pages, "127.0.0.1:"),
	)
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
