package main

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"muster/activation/api"
	"muster/admin"
	"muster/bench"
	"muster/internal/freeport"
	"muster/internal/remote"
	"muster/internal/testing/proof"
)

// hostedBed is an activation server and its host, each in a process of its own, with a proxy between them.
type hostedBed struct {
	t         *testing.T // of the processes
	dir       string
	muster    string // the program
	ports     [4]string
	vendorKey string

	mutex    sync.Mutex // held while the proxy has a request, and while a process starts
	vendor   *process
	host     *bench.Child
	admin    *remote.Client
	requests []string // of deliveries, since the last call of arm
	fault    *fault   // that has not happened yet
}

// fault is what goes wrong at a request of a delivery. Its answer is always lost.
type fault struct {
	request string // such as "POST projects"
	done    bool   // the host has done it
	victim  victim
}

type victim string

const (
	nobody           victim = "no kill"
	activationServer victim = "kill of the activation server"
	hostServer       victim = "kill of the host"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func buildMuster(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	build := exec.Command("go", "build", "-o", dir, "../muster")
	build.Env = proof.BuildEnv()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return filepath.Join(dir, "muster")
}

func newHostedBed(t *testing.T, muster string) *hostedBed {
	b := &hostedBed{t: t, dir: t.TempDir(), muster: muster}
	for i := range b.ports {
		var err error
		b.ports[i], err = freeport.Address()
		must(t, err)
	}
	proxy := httptest.NewServer(b)
	t.Cleanup(proxy.Close)
	b.start(t, hostServer)
	b.start(t, activationServer)
	t.Cleanup(b.stop)

	var token struct{ Token string }
	must(t, b.callHost("POST", "tokens", map[string]string{"name": "vendor", "scope": "write"}, &token))
	host, err := json.Marshal(api.NewHost{URLs: []string{proxy.URL}, Token: token.Token})
	must(t, err)
	for _, step := range [][2]string{
		{"products/PhotoFix", `{}`}, {"hosts/host1", string(host)},
		{"templates/yearly", `{"model": "subscription", "hosted": true, "months": 12, ` +
			`"items": [{"ItemId": "app", "Product": "PhotoFix", "Quota": 3}]}`},
	} {
		must(t, b.vendor.send(b.vendor.staff, b.vendor.token, "PUT", step[0], "", step[1], new(any)))
	}
	var summary api.Summary
	b.get(t, "summary", &summary)
	b.vendorKey = summary.Signer.Keys[0].Public
	return b
}

// start starts a server, at the same addresses each time.
func (b *hostedBed) start(t *testing.T, which victim) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	switch which {
	case activationServer:
		b.vendor = startProcess(b.t, filepath.Join(b.dir, "vendor"), "--listen", b.ports[0], "--customers", b.ports[1])
	case hostServer:
		must(t, b.startHost())
		b.checkHost()
	}
}

func (b *hostedBed) startHost() (err error) {
	data := filepath.Join(b.dir, "host")
	cmd := exec.Command(b.muster, "serve", "--data", data, "--binding", "key", "--log-level", "error",
		"--listen", b.ports[2], "--admin", b.ports[3])
	cmd.Stderr = os.Stderr
	b.host, err = bench.StartChild(cmd, -1, func(line string) bool { return strings.TrimSpace(line) == "ready" })
	if err != nil {
		return err
	}
	b.admin, err = remote.Local("muster", "http://"+b.ports[3], filepath.Join(data, admin.TokenFile))
	return err
}

// kill is kill -9. The caller holds the mutex.
func (b *hostedBed) kill(which victim) {
	switch which {
	case activationServer:
		_ = b.vendor.Process.Kill() // it may have ended
		_ = b.vendor.Wait()
	case hostServer:
		b.host.Kill()
	}
}

func (b *hostedBed) stop() {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.kill(activationServer)
	b.kill(hostServer)
}

// get asks the staff's API.
func (b *hostedBed) get(t *testing.T, path string, out any) {
	t.Helper()
	must(t, b.vendor.send(b.vendor.staff, b.vendor.token, "GET", path, "", "", out))
}

// callHost goes past the proxy.
func (b *hostedBed) callHost(method, path string, in, out any) error {
	client := *b.admin
	return client.Call(b.t.Context(), method, "/api/v1/"+path, in, out)
}

// arm sets the next fault, or none, and returns the requests of the deliveries since its last call.
func (b *hostedBed) arm(f *fault) (requests []string) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	requests, b.requests, b.fault = b.requests, nil, f
	return requests
}

func (b *hostedBed) faultHasHappened() bool {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.fault == nil
}

// deliveryRequest names a request of a delivery. It is "" for checks, comparisons and the questions of buyers.
func deliveryRequest(r *http.Request) string {
	resource, id, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/api/v1/"), "/")
	if r.Method == http.MethodGet && (resource != "license-files" || id == "") {
		return ""
	}
	return r.Method + " " + resource
}

// ServeHTTP is the proxy.
func (b *hostedBed) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	request := deliveryRequest(r)
	if request != "" {
		b.requests = append(b.requests, request)
	}
	f := b.fault
	if f == nil || f.request != request {
		if b.forward(w, r) != nil {
			panic(http.ErrAbortHandler)
		}
		return
	}
	if f.done {
		if err := b.forward(httptest.NewRecorder(), r); err != nil {
			b.t.Errorf("%s has not reached the host: %v", request, err)
		}
	}
	b.kill(f.victim)
	b.fault = nil
	panic(http.ErrAbortHandler)
}

// forward passes a request on. The host changes only here, so it is checked after each change.
func (b *hostedBed) forward(w http.ResponseWriter, r *http.Request) error {
	sent, err := http.NewRequest(r.Method, b.admin.Base+r.URL.RequestURI(), r.Body)
	if err != nil {
		return err
	}
	sent.Header, sent.ContentLength, sent.Close = r.Header, r.ContentLength, true
	answer, err := http.DefaultClient.Do(sent)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if r.Method != http.MethodGet {
		b.checkHost()
	}
	w.Header().Set("Content-Type", answer.Header.Get("Content-Type"))
	w.WriteHeader(answer.StatusCode)
	_, err = io.Copy(w, answer.Body)
	return err
}

// checkHost demands that each license has one item, in one project that has a password and nothing else.
func (b *hostedBed) checkHost() {
	var projects struct{ Projects []admin.Project }
	var items struct{ Items []admin.Item }
	err := errors.Join(b.callHost("GET", "projects?limit=500", nil, &projects),
		b.callHost("GET", "items?limit=500", nil, &items))
	if err != nil {
		b.t.Error(err)
	}
	names := map[string]bool{}
	for _, p := range projects.Projects {
		if names[p.Name] || len(p.Items) > 1 || len(p.Items) == 1 && !p.PasswordSet {
			b.t.Errorf("project %s of %q has the items %v; password: %t; second project of this name: %t",
				p.ID, p.Name, p.Items, p.PasswordSet, names[p.Name])
		}
		names[p.Name] = true
	}
	for _, it := range items.Items {
		if len(it.Projects) != 1 || !names[it.LicenseID] {
			b.t.Errorf("item %s is in the projects %v, want the one of its license", it.Name, it.Projects)
		}
	}
}
