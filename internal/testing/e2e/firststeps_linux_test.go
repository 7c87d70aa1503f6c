package e2e

import (
	"bufio"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"muster/bench"
	"muster/client"
	"muster/internal/testing/browsertest"
	"muster/license"
)

// bareSystem is a copy of this machine's root in which muster was never installed.
type bareSystem struct {
	t        *testing.T
	holder   *exec.Cmd // of the mounts
	commands int       // that a person has typed
	url      string    // of the portal
	uuid     license.UUID
}

const bareMounts = `mount -t tmpfs tmpfs /mnt && cd /mnt && mkdir upper work root
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
rm -f root/var/lib/man-db/auto-update
mount -t proc proc root/proc && mount --rbind /dev root/dev && cp "$0" root/muster.deb
echo ready && read -r _`

// installed is a bare system after "apt install".
func installed(t *testing.T, deb string) *bareSystem {
	t.Helper()
	s := &bareSystem{t: t, holder: exec.Command("unshare", "--mount", "sh", "-ec", bareMounts, deb)}
	hold, _ := s.holder.StdinPipe()
	out, _ := s.holder.StdoutPipe()
	if err := s.holder.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { hold.Close(); s.holder.Wait() })
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "ready\n" {
		t.Fatalf("no copy of the root: %v", err)
	}
	s.types("apt-get -qq -o APT::Sandbox::User=root install /muster.deb", "")
	s.startService()
	return s
}

func (s *bareSystem) command(user, line string) *exec.Cmd {
	cmd := exec.Command("nsenter", "--mount", "--target", fmt.Sprint(s.holder.Process.Pid),
		"chroot", "--userspec", user, "/mnt/root", "sh", "-ec", line)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin"}
	return cmd
}

// run is what happens without the operator.
func (s *bareSystem) run(line string, stdin io.Reader) string {
	s.t.Helper()
	cmd := s.command("root", line)
	cmd.Stdin = stdin
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

// types runs a command at a terminal, with the answer to its question.
func (s *bareSystem) types(line, answer string) string {
	s.t.Helper()
	s.commands++
	return s.run("script -qec '"+line+"' /dev/null", strings.NewReader(answer))
}

// startService does what systemd would do, at addresses that are free.
func (s *bareSystem) startService() {
	s.t.Helper()
	s.run("install -d -m 0700 -o muster -g muster /var/lib/muster", nil)
	serve := s.command("muster:muster", `exec $(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/muster.service) `+
		`--binding key --admin 127.0.0.1:0 --listen 127.0.0.1:0 --http 127.0.0.1:0`)
	child, err := bench.StartChild(serve, -1, func(line string) bool { return strings.TrimSpace(line) == "ready" })
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(child.Kill)
	s.url = strings.TrimSpace(s.run("cat /var/lib/muster/admin.url", nil))
	if s.uuid, err = license.ParseUUID(uuidText.FindString(s.run("muster status", nil))); err != nil {
		s.t.Fatal(err)
	}
}

// newcomer is a person at the portal of a new server, who counts clicks.
type newcomer struct {
	*browsertest.Browser
	clicks int
}

func (n *newcomer) click(selector string) { n.clicks++; n.Click(selector) }

// setsUp sets the first password.
func (s *bareSystem) setsUp() *newcomer {
	n := &newcomer{Browser: browsertest.New(s.t, "", s.url)}
	n.Open("")
	n.Sees("/var/lib/muster/setup-code")
	n.Fill("#setup-code", strings.TrimSpace(s.types("cat /var/lib/muster/setup-code", "")))
	n.Fill("#setup-password", showcasePassword)
	n.Fill("#setup-again", showcasePassword)
	n.click("form[action=setup] button")
	n.Sees("Getting started")
	return n
}

func (n *newcomer) copiesKey() string {
	const button = `button[aria-label="Copy the license key"]`
	n.click(button)
	return browsertest.Eval[string](n.Browser, `document.querySelector('`+button+`').dataset.copy`)
}

// serves fails unless an application with the vendor's key gets a grant by a license key.
func serves(t *testing.T, key string, vendor license.PrivateKey) {
	t.Helper()
	ring := &license.KeyRing{}
	ring.Add(vendor.Public())
	device, err := client.New(client.Options{LicenseKey: key, Vendor: ring})
	if err != nil {
		t.Fatal(err)
	}
	defer device.Close()
	if _, err := device.CheckIn(t.Context(), client.Use{Product: "DBR"}); err != nil {
		t.Fatal(err)
	}
}

func atMost(t *testing.T, what string, n, goal int) {
	t.Helper()
	if t.Logf("measured: %d %s", n, what); n > goal {
		t.Errorf("%d %s; the goal is %d", n, what, goal)
	}
}

// firstSteps counts the steps from a package on a bare system to a license key that works. [LINK-0] [LINK-1]
func firstSteps(t *testing.T, deb string) {
	v := newVendorSite(t)
	licenseFor := func(s *bareSystem) []byte {
		id := v.sell().License
		v.call("POST", "entitlements/"+id+"/activation", map[string]any{"servers": []license.UUID{s.uuid}}, nil)
		v.call("GET", "entitlements/"+id+"/files/newest", nil, nil)
		return v.staff.Raw
	}
	question := "Signed by Northlight Software, fingerprint " + v.key.ID
	t.Run("a file, by commands", func(t *testing.T) {
		s := installed(t, deb)
		s.run("cat >/acme.lic", strings.NewReader(string(licenseFor(s))))
		said := s.types("muster import /acme.lic", "y\n")
		next := regexp.MustCompile(`next: (.*)\r`).FindStringSubmatch(said)
		if !strings.Contains(said, question) || next == nil {
			t.Fatal(said)
		}
		serves(t, regexp.MustCompile(`muster1\S+`).FindString(s.types(next[1], "")), v.key)
		atMost(t, "commands", s.commands, 3)
	})
	t.Run("a file, in the portal", func(t *testing.T) {
		s := installed(t, deb)
		n, file := s.setsUp(), saved(t, "acme.lic", licenseFor(s))
		n.clicks += 2 // the button, and the file in its dialog
		n.Do(chromedp.SetUploadFiles("#import-file", []string{filepath.Clean(file)}))
		n.Sees(question)
		n.click(`form[action="items/import/now"] button`)
		serves(t, n.copiesKey(), v.key)
		atMost(t, "clicks", n.clicks, 5)
	})
	t.Run("a link, in the portal", func(t *testing.T) {
		n, link := installed(t, deb).setsUp(), v.sell().KeyLink
		began := time.Now()
		n.Fill("#activate-link", link)
		n.click("#activate")
		n.click(`form[action="items/activate/now"] button`)
		serves(t, n.copiesKey(), v.key)
		t.Logf("measured: %.1f s from the one paste to the first grant", time.Since(began).Seconds())
		atMost(t, "clicks", n.clicks, 5)
	})
}
