package e2e

import (
	"bufio"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/cmd/muster/program"
	"muster/internal/testing/proof"
)

// runningDemo is a process of "muster demo".
type runningDemo struct {
	t     *testing.T
	cmd   *exec.Cmd
	out   *bufio.Reader
	facts map[string]string // its lines, by their names
}

func launchDemo(t *testing.T, flags ...string) *runningDemo {
	d := &runningDemo{t: t, cmd: exec.Command(built(t), append([]string{"demo"}, flags...)...), facts: map[string]string{}}
	d.cmd.Stderr = os.Stderr
	inOwnGroup(d.cmd)
	out, err := d.cmd.StdoutPipe()
	if err == nil {
		err = d.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // without signals, the demo ends with its reader
		_, _, _ = d.cmd.Process.Signal(os.Interrupt), out.Close(), d.cmd.Wait()
	})
	d.out = bufio.NewReader(out)
	return d
}

// startDemo returns when the demo has printed its link.
func startDemo(t *testing.T, flags ...string) *runningDemo {
	d := launchDemo(t, flags...)
	began := time.Now()
	for d.facts["portal"] == "" {
		const nameWidth = 14
		line := d.line()
		d.facts[strings.TrimSpace(line[:nameWidth])] = strings.TrimSpace(line[nameWidth:])
	}
	t.Logf("measured: the link came after %v", time.Since(began).Round(10*time.Millisecond))
	return d
}

func (d *runningDemo) line() string {
	d.t.Helper()
	line, err := d.out.ReadString('\n')
	if err != nil {
		d.t.Fatalf("the demo has ended after %v: %v", d.facts, err)
	}
	return line
}

// waitForStatus returns when all devices have checked in.
func (d *runningDemo) waitForStatus() {
	for !strings.Contains(d.line(), "requests/s") {
	}
}

func (d *runningDemo) get(path string, out any) {
	d.t.Helper()
	token, err := readSecret(filepath.Join(d.facts["data"], admin.TokenFile))
	if err == nil {
		err = api{d.facts["admin API"], token}.send(d.t.Context(), http.MethodGet, path, "", nil, out)
	}
	if err != nil {
		d.t.Fatal(err)
	}
}

// followLink logs in by a link, and returns a function that reads pages of its portal.
func followLink(t *testing.T, link string) (page func(path string) string) {
	t.Helper()
	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar}
	read := func(answer *http.Response, err error) string {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode != http.StatusOK {
			t.Fatalf("%s: status %d, %v", answer.Request.URL, answer.StatusCode, err)
		}
		return string(text)
	}
	root, secret, _ := strings.Cut(link, "login/link?link=")
	read(browser.PostForm(root+"login/link", url.Values{"link": {secret}}))
	return func(path string) string { return read(browser.Get(root + path)) }
}

func wantAll(t *testing.T, what, text string, wanted ...string) {
	t.Helper()
	for _, w := range wanted {
		if !strings.Contains(text, w) {
			t.Errorf("%s: %q is missing", what, w)
		}
	}
}

// With default flags, the link leads to a company with a past, whose devices go on counting.
func TestDemoShowsCompany(t *testing.T) {
	d := startDemo(t)
	page := followLink(t, d.facts["portal"])
	proof.Until(t, "two devices wait", func() bool { return strings.Contains(page(""), "Route Planner: 8 of 8 in use, 2 waiting") })
	home := page("")
	wantAll(t, "Home", home, "This is a demo", "8 of 8 in use", "Label Designer: ", "New devices are refused.",
		"Parcel scans: will be used up before it expires", "The next 90 days", "Load Studio")
	wantAll(t, "the pages", page("items/100005/pages"), "pages used this month")
	wantAll(t, "the pool", page("items/100006/tokens"), "of 40 tokens", "Packing", "Forecast")
	if strings.Contains(home, "may not reach this server") {
		t.Error("Home warns of the demo's own address")
	}
	wantAll(t, "the queue", page("items/100002/planner"), "hugo-laptop", "ines-laptop")
	wantAll(t, "the refused devices", page("devices?state=refused"), "print-room-pc-6")
	wantAll(t, "the devices", page("devices"), "-handheld-0", "-dock-0")

	var report admin.Report
	d.get("report", &report)
	for _, item := range report.Items {
		if item.Description == "" || item.Used == 0 || item.UsedBefore() == 0 || item.RefusedSince != "" {
			t.Errorf("the report of last month lacks a name or a number: %+v", item)
		}
	}
	if len(report.Items) != 7 {
		t.Errorf("the report has %d items, want 7", len(report.Items))
	}

	var before, now admin.Item
	d.get("items/100001/scans", &before)
	proof.Until(t, "more scans are counted", func() bool {
		d.get("items/100001/scans", &now)
		return now.Usage.Uses > before.Usage.Uses
	})
	var server admin.Server
	d.get("server", &server)
	if server.Counts.Devices != 2038 {
		t.Errorf("the server knows %d devices, want 2,038: those of the history go on", server.Counts.Devices)
	}
	wantNoBackups(t, page("settings/backup"))
}

// wantNoBackups reads the page Backup of a throwaway server. [ACT-7]
func wantNoBackups(t *testing.T, page string) {
	t.Helper()
	wantAll(t, "the page Backup", page, "No backup is known yet", "The server can back itself up")
}

// The demo keeps the directory that was named, and does not write into the data of another server.
func TestDemoInNamedDirectory(t *testing.T) {
	proof.Long(t)
	t.Setenv("MUSTER_ADMIN_TLS", "true") // as in the image
	dir := t.TempDir()
	out, err := exec.Command(built(t), "demo", "--dir", dir, "--devices", "1", "--duration", "1ms").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "both sides agree") {
		t.Fatalf("%v\n%s", err, out)
	}
	if r := runAPI(t, "", "verify", filepath.Join(dir, "data")); r.code != program.ExitOK {
		t.Errorf("the demo's data is damaged: %s", r.stderr)
	}
	out, err = exec.Command(built(t), "demo", "--dir", dir).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "is not empty") {
		t.Errorf("a second demo in the directory is not refused: %v\n%s", err, out)
	}
}

func TestDemoRefusesEvenCluster(t *testing.T) {
	out, err := exec.Command(built(t), "demo", "--nodes", "2").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "give 3 or 5") {
		t.Errorf("got %v, want a refusal:\n%s", err, out)
	}
}
