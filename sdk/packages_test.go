//go:build packages

// "make sdk-tutorial" runs this file: it needs the tools of all languages.

package sdk_test

import (
	"bufio"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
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
		muster-vendor_DEB-1_amd64.deb muster-vendor-DEB-1.x86_64.rpm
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

// followReadme runs the demo of an archive's README. TestReadmeOfArchive in internal/testing/e2e runs its other commands.
func followReadme(t *testing.T, archive string) {
	readme := readText(t, filepath.Join(archive, "README.md"))
	blocks := strings.Split(readme, "```")
	if len(blocks) < 3 || strings.Contains(readme, "`make ") {
		t.Fatalf("want a block of commands, and none that needs a Makefile:\n%s", readme)
	}
	demo := `cd "$A" && ` + strings.TrimSpace(blocks[1])
	shell(t, demo+` --duration 1s | grep "both sides agree"`, "A="+archive)
	shell(t, demo+` --duration 1s --vendor | grep "the vendor reads"`, "A="+archive)
}

// followTutorial follows the tutorial in each language: in a directory that holds the files of a release and
// nothing else, with a server of its own, online and offline. The languages mostly wait, and run at once.
// [SDK-9]
func followTutorial(t *testing.T, programs, dist, version string) {
	page := readTutorial(t)
	var all sync.WaitGroup
	follow := func(t *testing.T, l language) {
		d := newDeveloper(t, programs, "VERSION", version)
		if err := os.CopyFS(d.dir, os.DirFS(dist)); err != nil {
			t.Fatal(err)
		}
		d.rehearse(page, "1h") // no machine is too slow for the step offline
		run := d.build(l)
		d.wants(run, true, "")
		d.seesUses(page, 3)
		d.step("away")
		if filepath.Ext(l.file) != ".html" {
			d.wants(run, true, "usage is kept on disk for the next run")
		} else if said, works := run(); !works { // a page does not end
			t.Errorf("offline, the page fails: %s", said)
		}
		d.step("back")
		d.wants(run, true, "")
		d.seesUses(page, 9)

		d.rehearse(page, "2s") // with the directory that the first rehearsal has left
		d.rebuild(l)
		d.livesThroughSteps(page, run)
	}
	for _, l := range page.languages {
		all.Go(func() { t.Run(l.name, func(t *testing.T) { follow(t, l) }) })
	}
	all.Wait()
}

var stepRow = regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (works|fails) \\| `(.*)` \\|$")

// livesThroughSteps runs the program at each step of the tutorial's table, with a grant from before the step. [TOOL-4]
func (d *developer) livesThroughSteps(page tutorial, run program) {
	rows := stepRow.FindAllStringSubmatch(page.after, -1)
	if len(rows) != 5 {
		d.t.Fatalf("the tutorial has %d steps to rehearse, want 5", len(rows))
	}
	for _, row := range rows {
		d.step("renew")
		if said, works := run(); !works {
			d.t.Fatalf("before %s, the program fails: %s", row[1], said)
		}
		d.step(row[1])
		d.server.upTo("All earlier grants are over")
		d.wants(run, row[2] == "works", row[3])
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
	server     *process // the rehearsal
	keys       []string // pairs as in places
}

// cacheFlags let a developer's go commands share the build cache with make.
const cacheFlags = "-trimpath -gcflags=all=-dwarf=false"

// newDeveloper has the programs in a folder, and an empty directory. places are further pairs for the field.
func newDeveloper(t *testing.T, bin string, places ...string) *developer {
	d := &developer{t: t, dir: t.TempDir(), web: freeport.Must(t), pages: freeport.Must(t)}
	d.env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "XDG_STATE_HOME="+t.TempDir(),
		"PYTHONUNBUFFERED=1", "GOFLAGS="+cacheFlags, "CGO_ENABLED=")
	d.places = append(places, "http.server 8000", "http.server "+strings.TrimPrefix(d.pages, "127.0.0.1:"))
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

// process is a server that the developer has started.
type process struct {
	t    *testing.T
	in   io.Writer
	out  *bufio.Scanner
	stop func()
}

func (d *developer) starts(command string) *process {
	c := d.shell("exec " + command)
	in, _ := c.StdinPipe() // Start fails too
	out, _ := c.StdoutPipe()
	if err := c.Start(); err != nil {
		d.t.Fatal(err)
	}
	stop := func() {
		_ = c.Process.Signal(syscall.SIGTERM) // it may have ended
		_, _ = io.Copy(io.Discard, out)
		_ = c.Wait()
	}
	d.t.Cleanup(stop)
	return &process{d.t, in, bufio.NewScanner(out), stop}
}

// upTo reads up to a line with a beginning, and returns its rest.
func (p *process) upTo(begins string) string {
	p.t.Helper()
	for p.out.Scan() {
		if rest, found := strings.CutPrefix(p.out.Text(), begins); found {
			return strings.TrimSpace(rest)
		}
	}
	p.t.Fatalf("the server has ended without a line %q", begins)
	return ""
}

// rehearse types the tutorial's first command, and reads the keys. It ends an earlier rehearsal.
func (d *developer) rehearse(page tutorial, grant string) {
	if d.server != nil {
		d.server.stop()
	}
	d.server = d.starts(commands(page.before)[0] + " --grant " + grant + " --http " + d.web) // the browser knows d.web
	d.keys = []string{"LICENSE_KEY", d.server.upTo("license key"), "VENDOR_KEY", d.server.upTo("vendor key")}
}

// step types a step into the rehearsal, and returns its answer.
func (d *developer) step(name string) string {
	fmt.Fprintln(d.server.in, name)
	return name + ": " + d.server.upTo(name+":")
}

// seesUses asks for the status until it is that of the tutorial, with a number of uses: a page sends in the background.
func (d *developer) seesUses(page tutorial, uses int) {
	d.t.Helper()
	shown := regexp.MustCompile(`status: .*`).FindString(page.after)
	want := strings.Replace(shown, " 3 ", fmt.Sprint(" ", uses, " "), 1)
	var got string
	if !proof.Eventually(d.t.Context(), func() bool { got = d.step("status"); return got == want }) {
		d.t.Fatalf("the rehearsal says %q, want %q", got, want)
	}
}

// program runs the tutorial's program once.
type program func() (said string, works bool)

// wants runs a program, which works or fails. It says a text, or nothing.
func (d *developer) wants(run program, works bool, says string) {
	d.t.Helper()
	said, worked := run()
	if worked != works || !strings.Contains(said, says) || says == "" && said != "" {
		d.t.Errorf("the program works: %t, and says %q; want %t and %q", worked, said, works, says)
	}
}

func (d *developer) save(l language) {
	text := strings.NewReplacer(d.keys...).Replace(l.program)
	if filepath.Ext(l.file) == ".html" {
		text += consoleCopy
	}
	if err := os.WriteFile(filepath.Join(d.dir, l.file), []byte(text), 0o600); err != nil {
		d.t.Fatal(err)
	}
}

// build saves the program, and types all commands but the last, which runs it.
func (d *developer) build(l language) program {
	d.save(l)
	steps := commands(l.text)
	last := steps[len(steps)-1]
	for _, command := range steps[:len(steps)-1] {
		d.types(command)
	}
	if filepath.Ext(l.file) == ".html" {
		return d.browse(last)
	}
	return func() (string, bool) {
		said, err := d.shell(last).CombinedOutput()
		return string(said), err == nil
	}
}

// rebuild saves the program with the present keys, and types the commands that compile or copy it.
func (d *developer) rebuild(l language) {
	d.save(l)
	steps := commands(l.text)
	for _, command := range steps[:len(steps)-1] {
		if strings.Contains(command, l.file) {
			d.types(command)
		}
	}
}

// consoleCopy keeps the warnings and errors of a page for the test. It runs before the page's module.
const consoleCopy = `<script>
  var said = "", failed = false;
  console.warn = (text) => said += text;
  addEventListener("error", (event) => { said += event.message; failed = true; event.preventDefault(); });
</script>`

// browse starts a web server. A run opens its page, waits for the text or an error, and hides the page.
func (d *developer) browse(webServer string) program {
	d.starts(webServer).upTo("Serving HTTP")
	browser := browsertest.New(d.t, "", "http://"+d.pages, "http://"+d.web)
	browser.Allow("Failed to load resource") // there is no icon, and for a while no license server
	runs := 0
	return func() (string, bool) {
		runs++
		browser.Do(chromedp.Navigate(fmt.Sprint("http://", d.pages, "/?", runs))) // not from the cache
		proof.Until(d.t, "the page counts or fails", func() bool {
			return browsertest.Eval[bool](browser, `failed || document.body.innerText == "3 scans counted"`)
		})
		// A headless browser never hides a page.
		browsertest.Eval[bool](browser, `document.dispatchEvent(new Event("visibilitychange"))`)
		return browsertest.Eval[string](browser, "said"), !browsertest.Eval[bool](browser, "failed")
	}
}
