package main

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/activation/api"
	"muster/activation/store"
	"muster/internal/testing/proof"
	"muster/license"
)

var kills = flag.Int("kills", 5, "how often TestKillNine kills the server")

// process is the program, serving in a process of its own.
type process struct {
	*exec.Cmd
	staff, customers, token string
}

func startProcess(t *testing.T, dir string, flags ...string) *process {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	passphrase := filepath.Join(t.TempDir(), "passphrase")
	if err := os.WriteFile(passphrase, []byte("a passphrase\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p := &process{Cmd: exec.Command(self, "serve", "--data", dir, "--vendor", "Acme Inc", "--passphrase-file", passphrase, "--listen", "127.0.0.1:0", "--customers", "127.0.0.1:0")}
	p.Args = append(p.Args, flags...)
	p.Env, p.Stderr = append(os.Environ(), asProgram+"=1"), os.Stderr
	out, err := p.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Process.Kill() })
	for lines := bufio.NewScanner(out); lines.Scan() && lines.Text() != "ready"; {
		if name, address, found := strings.Cut(strings.TrimSpace(lines.Text()), "http://"); found && strings.HasPrefix(name, "staff") {
			p.staff = "http://" + address
		} else if found && strings.HasPrefix(name, "customers") {
			p.customers = "http://" + address
		}
	}
	token, err := os.ReadFile(filepath.Join(dir, "local.token"))
	if err != nil {
		t.Fatal(err)
	}
	p.token = strings.TrimSpace(string(token))
	return p
}

// send makes a request. An error means that the answer did not come.
func (p *process) send(base, token, method, path, key, in string, out any) error {
	r, err := http.NewRequest(method, base+"/api/v1/"+path, strings.NewReader(in))
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Idempotency-Key", key)
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		return err
	}
	if answer.StatusCode >= 300 {
		return fmt.Errorf("%s %s: %d %s", method, path, answer.StatusCode, body)
	}
	if out == nil {
		return nil
	}
	return json.Unmarshal(body, out)
}

// stock gives a new server what the shops sell.
func (p *process) stock(t *testing.T) {
	t.Helper()
	for _, step := range [][2]string{
		{"products/DBR", `{}`}, {"signer/limit", `{"hourly": 1000000}`},
		{"templates/reader", `{"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "scan", "Quota": 5}], "days": 365, "movesMax": 9}`},
	} {
		if err := p.send(p.staff, p.token, "PUT", step[0], "", step[1], new(any)); err != nil {
			t.Fatal(err)
		}
	}
}

// promised is what the server said that it did, by license: the newest revision.
type promised struct {
	mutex sync.Mutex
	files map[string]string // license/revision -> SHA-256
	sold  map[string]string // order -> license
}

// buy orders and activates until the server is gone.
func (p *process) buy(to *promised, shop int) {
	for n := 0; ; n++ {
		order := fmt.Sprintf("%d-%d-%d", p.Process.Pid, shop, n)
		var e api.Entitlement
		in := `{"customer": {"organization": "200001", "name": "Acme"}, "template": "reader", "order": "` + order + `"}`
		if p.send(p.staff, p.token, "POST", "entitlements", order, in, &e) != nil {
			return
		}
		to.mutex.Lock()
		to.sold[order] = e.License
		to.mutex.Unlock()
		for range 2 {
			var b api.Binding
			uuid := license.UUID{byte(rand.Int()), byte(rand.Int()), byte(rand.Int()), byte(rand.Int()), 1}
			in := `{"servers": "` + uuid.String() + `", "reason": "new hardware"}`
			if p.send(strings.TrimSuffix(p.customers, "/"), e.Code, "POST", "licenses/"+e.License+"/activation", "", in, &b) != nil {
				return
			}
			to.mutex.Lock()
			to.files[fmt.Sprintf("%s/%d", e.License, b.File.Revision)] = b.File.SHA256
			to.mutex.Unlock()
		}
	}
}

// Whenever the server is killed: no entitlement, revision or entry of a log that it promised
// is lost, and no revision is signed twice. [VEND-5]
func TestKillNine(t *testing.T) {
	proof.Long(t)
	dir := filepath.Join(t.TempDir(), "data")
	to := &promised{files: map[string]string{}, sold: map[string]string{}}
	for kill := range *kills {
		p := startProcess(t, dir)
		if kill == 0 {
			p.stock(t)
		}
		var shops sync.WaitGroup
		for shop := range 4 {
			shops.Go(func() { p.buy(to, shop) })
		}
		<-time.After(time.Duration(100+rand.IntN(900)) * time.Millisecond) // any moment will do
		if err := p.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		shops.Wait()
		_ = p.Wait()
		to.kept(t, filepath.Join(dir, store.File))
	}
	t.Logf("%d licenses and %d license files over %d kills", len(to.sold), len(to.files), *kills)
}

// kept holds what a database has against what was promised.
func (to *promised) kept(t *testing.T, path string) {
	t.Helper()
	signed := map[string]string{}
	err := store.Check(context.Background(), path, api.CheckFiles, func(tx *store.Tx) error {
		err := store.Signatures.Export(tx, func(line string) error {
			var e struct {
				Target string
				After  struct {
					Revision int
					SHA256   string `json:"sha256"`
				}
			}
			if err := json.Unmarshal([]byte(line), &e); err != nil {
				return err
			}
			name := fmt.Sprintf("%s/%d", e.Target, e.After.Revision)
			if signed[name] != "" {
				t.Errorf("%s was signed twice", name)
			}
			signed[name] = e.After.SHA256
			return nil
		})
		if err != nil {
			return err
		}
		files, _, err := store.Value[int](tx, "SELECT count(*) FROM files")
		if files != len(signed) {
			t.Errorf("%d files and %d signatures", files, len(signed))
		}
		for order, license := range to.sold {
			if _, found, err := store.Value[int](tx, "SELECT 1 FROM entitlements WHERE license = ?", license); !found {
				t.Errorf("order %s is lost, %v", order, err)
			}
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
	for name, sum := range to.files {
		if signed[name] != sum {
			t.Errorf("file %s is lost, or another one", name)
		}
	}
}
