//go:build linux && engines

// Package reactnative_test runs the program of the guide in Hermes and JavaScriptCore, against a real server.
package reactnative_test

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/license/issue"
	"muster/sdk/testserver"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestGuideShowsTheExample(t *testing.T) {
	page, err := os.ReadFile("../../docs/develop/react-native.md")
	check(t, err)
	example, err := os.ReadFile("../../examples/react-native/license.js")
	check(t, err)
	if !strings.Contains(string(page), string(example)) {
		t.Error("the guide does not show examples/react-native/license.js")
	}
}

func TestEngines(t *testing.T) {
	built := t.TempDir()
	if out, err := exec.Command("./build.sh", built, "guide", "old").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	hermes, err := filepath.Abs("node_modules/hermes-engine-cli/linux64-bin/hermes")
	check(t, err)
	for _, shell := range []string{hermes, "jsc"} {
		for name, test := range map[string]func(*phone){
			"a killed app loses nothing": killed, "an app that leaves the screen sends": background,
			"a device id": deviceID, "a device license": deviceLicense, "what goes wrong": faults,
		} {
			t.Run(filepath.Base(shell)+"/"+name, func(t *testing.T) { test(newPhone(t, built, shell)) })
		}
	}
}

func killed(p *phone) {
	uuid := p.do("start", p.key, p.server.VendorKey)
	p.server.Suspend()
	for _, code := range []string{"a", "Größe", "c"} {
		p.expect("true", "scan", code)
	}
	p.restart()
	p.expect(uuid, "start", p.key, p.server.VendorKey) // valid without a server
	p.expect("3", "unsent")
	p.expect("AbortError", "abort")
	p.server.Resume()
	p.expect("true", "scan", "d")
	p.do("close")
	p.counted(4)
	p.expect("0", "state", "active") // no listener is left
}

func background(p *phone) {
	p.do("start", p.key, p.server.VendorKey)
	p.do("adder", "10")
	p.expect("1", "state", "background")
	p.counted(10)
	proof.Until(p.T, "the app is told of its quota", func() bool {
		return p.do("notices") == "the license's quota is used up"
	})
}

func deviceID(p *phone) {
	uuid := p.do("open", p.key, p.server.VendorKey, "one")
	if p.do("open", p.key, p.server.VendorKey, "other") == uuid {
		p.Error("a backup on another phone is the same device")
	}
	check(p.T, os.RemoveAll(filepath.Join(p.home, "storage")))
	p.restart()
	p.expect(uuid, "open", p.key, p.server.VendorKey, "one")
}

// deviceLicense has one license for the code that needs no key, and one for the code of a client with a license key.
func deviceLicense(p *phone) {
	p.do("start", p.key, p.server.VendorKey)
	for _, code := range []string{p.do("code"), p.do("ownCode")} {
		device := issue.Device{Item: "app", Serial: 1, Uses: 3, Until: p.server.Now().Unix() + 3600}
		check(p.T, device.Code.UnmarshalText([]byte(code)))
		issued, err := p.server.DeviceLicense(device)
		check(p.T, err)
		for _, left := range []string{"2", "1"} {
			p.restart()
			p.do("start", issued.String(), p.server.VendorKey)
			p.expect("true", "scan", "a")
			p.expect(left, "remaining")
		}
	}
}

func faults(p *phone) {
	p.expect("no step failed", "check", p.key, "com.example.scanner")
	p.expect("error 114", "check", p.key, "com.example.other")
	p.do("start", p.key, p.server.VendorKey)
	p.restart()
	items, err := filepath.Glob(filepath.Join(p.home, "storage", "muster-*[0-9a-f]"))
	check(p.T, err)
	check(p.T, os.WriteFile(items[0], []byte("c0ffee"), 0o600))
	p.expect("is damaged", "start", p.key, p.server.VendorKey)
	p.do("remove", "crypto")
	p.expect("react-native-get-random-values", "start", p.key, p.server.VendorKey)
	p.do("remove", "atob")
	p.expect("muster needs atob", "start", p.key, p.server.VendorKey)
	out, _ := p.command("old").CombinedOutput()
	if !strings.Contains(string(out), "muster needs TextDecoder, which this app lacks: use React Native 0.85") {
		p.Errorf("without TextDecoder: %s", out)
	}
}

// phone runs the app, with a server whose license is only for that app on phones.
type phone struct {
	*testing.T
	built, shell, home, key string
	server                  *testserver.Server

	app *exec.Cmd
	in  io.Writer
	out *bufio.Scanner
}

func newPhone(t *testing.T, built, shell string) *phone {
	server, err := testserver.Start()
	check(t, err)
	t.Cleanup(func() { server.Close() })
	project, err := server.Import("1002", testserver.Item("app", "Reader", "scan", "10",
		license.Field{Name: "Deployment", Value: "mobile"}, license.Field{Name: "Tolerance", Value: "0"}))
	check(t, err)
	check(t, server.Edit(func(c *engine.Core) error {
		allowed := catalog.Validation{Applications: []string{"com.example.scanner"}}
		_, err := c.EditProject(project, catalog.ProjectEdit{Validation: &allowed})
		return err
	}))
	key := server.Key()
	key.ProjectID = project
	p := &phone{T: t, built: built, shell: shell, home: t.TempDir(), key: key.String(), server: server}
	p.launch()
	t.Cleanup(p.kill)
	return p
}

func (p *phone) command(bundle string) *exec.Cmd {
	c := exec.Command(filepath.Join(p.built, "host"), p.shell, filepath.Join(p.built, bundle+".js"))
	c.Dir, c.SysProcAttr = p.home, &syscall.SysProcAttr{Setpgid: true}
	return c
}

func (p *phone) launch() {
	p.app = p.command("guide")
	p.app.Stderr = os.Stderr
	out, err := p.app.StdoutPipe()
	check(p.T, err)
	p.out = bufio.NewScanner(out)
	p.in, err = p.app.StdinPipe()
	check(p.T, err)
	check(p.T, p.app.Start())
}

func (p *phone) kill() {
	_ = syscall.Kill(-p.app.Process.Pid, syscall.SIGKILL)
	_ = p.app.Wait()
}

func (p *phone) restart() {
	p.kill()
	p.launch()
}

// ask returns the answer to a command of app/guide.js. It passes over what the SDK logs.
func (p *phone) ask(words ...string) string {
	p.Helper()
	check(p.T, json.NewEncoder(p.in).Encode(words))
	for p.out.Scan() {
		if !strings.HasPrefix(p.out.Text(), "muster: ") {
			return p.out.Text()
		}
	}
	p.Fatalf("%s: the app has ended", words[0])
	return ""
}

func (p *phone) do(words ...string) string {
	p.Helper()
	answer := p.ask(words...)
	if strings.HasPrefix(answer, "error: ") {
		p.Fatalf("%s: %s", words[0], answer)
	}
	return answer
}

func (p *phone) expect(part string, words ...string) {
	p.Helper()
	if answer := p.ask(words...); !strings.Contains(answer, part) {
		p.Fatalf("%s: %q, want %q", words[0], answer, part)
	}
}

func (p *phone) counted(want uint64) {
	p.Helper()
	proof.Until(p.T, "the server has the app's count", func() bool {
		uses, err := p.server.Uses("app")
		return err == nil && uses == want
	})
}
