package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"muster/admin"
	"muster/bench"
	"muster/cmd/muster/program"
	"muster/internal/backups"
	"muster/internal/freeport"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
)

// answer runs a command with --json.
func answer[T any](c *cli, line string) (v T) {
	c.t.Helper()
	if err := json.Unmarshal([]byte(c.ok(words(line+" --json")).stdout), &v); err != nil {
		c.t.Fatal(err)
	}
	return v
}

// pairFor makes the files of a certificate and its key.
func pairFor(t *testing.T, host string) (cert, key string) {
	cert, key = filepath.Join(t.TempDir(), "own.crt"), filepath.Join(t.TempDir(), "own.key")
	selfSigned(t, cert, key, host)
	return cert, key
}

// home is the home page, as a new admin gets it.
func (c *cli) home() string {
	c.t.Helper()
	c.okWith(showcasePassword+"\n", words("account set admin --role admin"))
	jar, _ := cookiejar.New(nil) // it fails for no options
	login := url.Values{"name": {"admin"}, "password": {showcasePassword}}
	page, err := (&http.Client{Jar: jar}).PostForm(c.p.Plane.URL+"/login", login)
	if err != nil {
		c.t.Fatal(err)
	}
	defer page.Body.Close()
	text, _ := io.ReadAll(page.Body) // the caller misses its words in a part
	return string(text)
}

// The leader writes the backups, whichever node is asked. The other nodes know of them.
func TestBackupsOfACluster(t *testing.T) { // [OPS-5]
	proof.Long(t)
	cluster, err := bench.StartCluster(t.Context(), crashServer(t, t.TempDir()), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Kill)
	for i, server := range cluster.Servers {
		node := apiOf(t, server)
		var file backups.File
		var list backups.List
		var shown admin.Server
		err := errors.Join(
			node.led(t.Context(), http.MethodPut, "backup-schedule", backups.Schedule{Every: "off", Keep: 3 + i}, nil),
			node.led(t.Context(), http.MethodPost, "backups", nil, &file),
			node.led(t.Context(), http.MethodGet, "backups", nil, &list),
			node.call(t.Context(), http.MethodGet, "server", nil, &shown),
		)
		if err != nil {
			t.Fatalf("node %d: %v", i, err)
		}
		if !slices.Contains(list.Files, file) || !shown.Backup.Last.Equal(file.Time) || shown.Backup.Keep != 3+i {
			t.Fatalf("node %d: %+v, %+v, %+v", i, file, list, shown.Backup)
		}
	}
}

func TestServerBacksItselfUp(t *testing.T) { // [OPS-5]
	proof.Slow(t)
	c := newCLI(t)
	c.ok(words("import " + c.file))
	c.ok(words("backup " + filepath.Join(t.TempDir(), "own")))
	if list := answer[backups.List](c, "backups list"); list.Last.IsZero() || len(list.Files) > 0 {
		t.Errorf("after a download: %+v", list)
	}
	c.ok(words("backups now"), "-manual.tar.zst")
	c.ok(words("backups schedule weekly --keep 3"), "weekly")
	list := answer[backups.List](c, "backups list")
	c.stop()

	// The server starts after a kill in the middle of a backup, with little room on its disk.
	half := filepath.Join(list.Folder, strings.Replace(list.Files[0].Name, "-20", "-19", 1)+".partial")
	if err := os.WriteFile(half, []byte("half"), 0o600); err != nil {
		t.Fatal(err)
	}
	var free atomic.Uint64
	free.Store(1 << 20)
	c.config.AlertInterval, c.config.Free = time.Second, func() (uint64, error) { return free.Load(), nil }
	c.start()
	proof.Until(t, "the scheduled backup", func() bool { return answer[admin.Server](c, "status").Backup.Failure != nil })
	c.ok(words("backups list"), "weekly", "failed", "free space")
	home := c.home()
	if !strings.Contains(home, "The scheduled backup failed") || !strings.Contains(home, "free space") {
		t.Errorf("the home page does not show the failure:\n%s", home)
	}
	if left, _ := os.ReadDir(list.Folder); len(left) != 1 || left[0].Name() != list.Files[0].Name {
		t.Errorf("the folder holds %v", left)
	}

	free.Store(1 << 40)
	c.ok(words("backups schedule daily"))
	proof.Until(t, "the scheduled backup", func() bool {
		list = answer[backups.List](c, "backups list")
		return len(list.Files) == 2
	})
	c.stop()
	newest := filepath.Join(list.Folder, list.Files[0].Name)
	said := mustMuster(t, "restore", newest, "--data", c.config.Data, "--replace")
	if !strings.Contains(said, "backups are in "+filepath.Join(c.config.Data+".before-restore", "backups")) {
		t.Errorf("restore does not say where the backups went: %s", said)
	}
	c.config.AlertInterval = time.Hour
	c.start()
	c.ok(words("item list"), "1001/scans")
	c.ok(words("backups list"), "daily")
}

func TestOwnCertificate(t *testing.T) {
	c, address := newCLI(t), freeport.Must(t)
	cert, key := pairFor(t, "licenses.example")
	otherCert, otherKey := pairFor(t, "other.example")
	set := words("portal certificate set")
	c.fails(program.ExitFailed, "open it first", append(set, cert, key)...)
	made := answer[admin.RemoteAccess](c, "portal open licenses.example --listen "+address)
	serves := func(file string) {
		t.Helper()
		access := answer[admin.RemoteAccess](c, "portal show")
		access.Certificate = file
		status, fingerprint, err := visit(access, access.URL, address)
		if status != http.StatusOK || fingerprint != access.Fingerprint {
			t.Fatalf("%+v: status %d, fingerprint %s, %v", access, status, fingerprint, err)
		}
	}
	for reason, files := range map[string][]string{
		"private key is missing": {cert}, "certificate is missing": {key}, "does not belong": {cert, otherKey},
		"is for other.example": {otherCert, otherKey}, "openssl pkcs12": {c.p.Path("FORMAT")},
	} {
		c.fails(program.ExitFailed, reason, append(set, files...)...)
	}
	serves(made.Certificate)

	c.ok(append(set, key, cert), "uploaded", "licenses.example")
	serves(cert)
	c.stop()
	c.start()
	serves(cert)
	if audit := c.ok(words("audit list --json"), "server.certificate"); strings.Contains(audit.stdout, "PRIVATE") {
		t.Error("the audit log has the private key")
	}
	c.ok(words("portal open renamed.example --listen "+address), "the portal's name is renamed.example")
	c.ok(words("portal certificate remove"))
	serves(made.Certificate) // made again, for the new name
}

// Backups, the portal's address and its certificate need no shell.
func TestSettingsTasks(t *testing.T) {
	proof.Long(t)
	c, address := newCLI(t), freeport.Must(t)
	c.ok(words("import " + c.file))
	c.okWith(showcasePassword+"\n", words("account set admin --role admin"))
	b := newBrowser(t, c.world)
	b.logIn("admin", showcasePassword)

	// A backup takes two clicks from the home page, and a schedule two more.
	b.Sees("none yet")
	b.Click("#last-backup")
	b.Downloads("#download-backup")
	b.Click("#back-up-now")
	b.Sees("The backup is in the server’s folder.")
	b.Downloads("#backups a")
	b.Click("#every-daily")
	b.Click("#save-schedule")
	b.Sees("The server backs itself up daily.")
	b.inspect("settings/backup", "backup")
	b.Open("")
	b.Holds(`document.querySelector("#last-backup time")`)

	// On its page, the address takes one click, and a certificate three. This test also keeps the port on loopback.
	b.inspect("settings/portal", "portal-closed")
	b.Fill("#portal-name", "licenses.example")
	b.Unfold("#only-at")
	b.Fill("#portal-listen", address)
	b.Click("#open-portal")
	b.Sees("made by the server")
	cert, key := pairFor(t, "licenses.example")
	b.Do(chromedp.SetUploadFiles(chromedp.CSS("#certificate-file"), []string{cert}))
	b.Expect("422", func() { b.Click("#upload-certificate"); b.Sees("The private key is missing") })
	b.Do(chromedp.SetUploadFiles(chromedp.CSS("#certificate-file"), []string{cert}),
		chromedp.SetUploadFiles(chromedp.CSS("#key-file"), []string{key}))
	b.Click("#upload-certificate")
	b.Sees("The portal uses your certificate from now on.")
	_, fingerprint, err := visit(admin.RemoteAccess{Certificate: cert}, "https://licenses.example", address)
	if err != nil {
		t.Fatal(err)
	}
	b.Sees(fingerprint)
	b.Open("")
	b.Sees("The certificate of the portal's remote port ends on")
	b.inspect("settings/portal", "portal-open")
	b.Click("#remove-certificate")
	b.Click("#confirm-yes")
	b.Sees("made by the server")
}

// inspect checks a page with axe-core, light and dark, on a phone and on a desktop.
func (b *browser) inspect(path, name string) {
	b.T.Helper()
	for _, theme := range []string{"dark", "light"} {
		b.Theme(theme)
		for _, width := range []int64{390, 1280} {
			b.Do(chromedp.EmulateViewport(width, 900))
			b.Open(path)
			b.Check(path + " (" + theme + ")")
			if over := browsertest.Eval[int](b.Browser, `document.documentElement.scrollWidth - innerWidth`); over > 0 {
				b.T.Errorf("%s is %d pixels wider than a window of %d", path, over, width)
			}
			if *screenshots != "" {
				b.Capture(*screenshots, fmt.Sprint(name, "-", theme, "-", width), width)
			}
		}
	}
}
