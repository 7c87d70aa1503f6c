package e2e

import (
	"bytes"
	"context"
	"crypto/tls"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/activation"
	"muster/bench"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/license/ledger"
	"muster/license/ledger/ledgertest"
)

var floodTime = flag.Duration("flood", time.Second, "how long the tests TestWeakCallers… repeat each request")

const (
	floodCallers = 100
	floodDevices = 45_000
	floodPeakMax = 700 // MB
	// floodLimit is what a server in a container of 1 GiB sets for its garbage collector.
	floodLimit = "GOMEMLIMIT=921MiB"
)

// flood is a request that many callers repeat.
type flood struct {
	name       string
	method     string
	paths      []string // each caller takes them in turn
	header     http.Header
	body       []byte
	unread     bool // no answer is read
	unfinished bool // the last byte of the body never comes
	streams    int  // requests of each caller at a time, over HTTP/2; 0: one, over HTTP/1
}

func (f *flood) client() *http.Client {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(f.streams == 0)
	protocols.SetHTTP2(f.streams > 0)
	var dialer net.Dialer
	if f.streams > 0 { // they open thousands of connections without a login, which cost their own network its places
		dialer.LocalAddr = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}
	}
	return &http.Client{Transport: &http.Transport{
		DialContext: dialer.DialContext,
		Protocols:   protocols, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableCompression: true,
		HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: 16 << 10},
	}}
}

// never is a body that ends only with its request.
type never struct{ ctx context.Context }

func (n never) Read([]byte) (int, error) {
	<-n.ctx.Done()
	return 0, n.ctx.Err()
}

// send returns the status of an answer, 0 without one.
func (f *flood) send(ctx context.Context, client *http.Client, url string) int {
	var body io.Reader = bytes.NewReader(f.body)
	if f.unfinished {
		body = io.MultiReader(bytes.NewReader(f.body[1:]), never{ctx})
	}
	r, _ := http.NewRequestWithContext(ctx, f.method, url, body)
	r.Header, r.ContentLength = f.header, int64(len(f.body))
	answer, err := client.Do(r)
	if err != nil {
		return 0
	}
	defer answer.Body.Close()
	if f.unread && answer.StatusCode == http.StatusOK {
		<-ctx.Done()
	}
	_, _ = io.Copy(io.Discard, answer.Body)
	return answer.StatusCode
}

// run floods a server in a subtest, and calls meanwhile again and again.
func (f *flood) run(t *testing.T, url string, pid int, meanwhile func() error) {
	t.Run(f.name, func(t *testing.T) { f.measure(t, url, pid, meanwhile) })
}

func (f *flood) measure(t *testing.T, url string, pid int, meanwhile func() error) {
	ctx, stop := context.WithTimeout(t.Context(), *floodTime)
	defer stop()
	var callers sync.WaitGroup
	var mu sync.Mutex
	statuses := map[int]int{}
	for caller := range floodCallers {
		client := f.client()
		defer client.CloseIdleConnections()
		for range max(f.streams, 1) {
			callers.Go(func() {
				for i := caller; ctx.Err() == nil; i++ {
					status := f.send(ctx, client, url+f.paths[i%len(f.paths)])
					mu.Lock()
					statuses[status]++
					mu.Unlock()
				}
			})
		}
	}
	checks, slowest := 0, time.Duration(0)
	for ; checks == 0 || ctx.Err() == nil; checks++ {
		time.Sleep(200 * time.Millisecond)
		began := time.Now()
		if status := askHealth(t, url); status != http.StatusOK {
			t.Errorf("/healthz answers %d, want 200", status)
		}
		if err := meanwhile(); err != nil {
			t.Error(err)
		}
		slowest = max(slowest, time.Since(began))
	}
	callers.Wait()
	peak := takePeak(t, pid)
	t.Logf("measured: %s: %d MB; answers by status %v; slowest of %d checks %v",
		f.name, peak, statuses, checks, slowest.Round(time.Millisecond))
	if peak >= floodPeakMax || statuses[http.StatusInternalServerError] > 0 {
		t.Errorf("%d MB and the answers %v, want less than %d MB and no 500", peak, statuses, floodPeakMax)
	}
}

// askHealth asks on a new connection, as Kubernetes does.
func askHealth(t *testing.T, url string) int {
	probe := flood{method: "GET", header: http.Header{"Connection": {"close"}}}
	return probe.send(t.Context(), probe.client(), url+"/healthz")
}

// takePeak is the highest resident memory of a process since the last call, in MB.
func takePeak(t *testing.T, pid int) int {
	status := readFile(t, fmt.Sprintf("/proc/%d/status", pid))
	kiB, _ := strconv.Atoi(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindStringSubmatch(status)[1])
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0) // else the peak is that of the whole run
	return kiB * 1024 / 1e6
}

// The weakest callers neither fill the memory of a license server nor close its port. [OPS-6]
func TestWeakCallersOfALicenseServer(t *testing.T) {
	proof.Long(t)
	ctx := t.Context()
	var log logBuffer
	server, err := bench.StartServer(ctx, bench.ServerOptions{
		Binary: built(t), Under: []string{"env", floodLimit, "GOGC="}, Dir: t.TempDir(), CPU: -1, Stderr: &log,
		Items: bench.SeatsAndScans(floodDevices),
	})
	must(t, err)
	defer server.Kill()
	load := crashLoad()
	load.Devices = floodDevices
	fleet, err := bench.NewFleet(ctx, server.Key, load)
	must(t, err)
	defer fleet.Close()
	must(t, fleet.CheckIn(ctx))
	must(t, fleet.Report(ctx))

	root := api{server.URL, strings.TrimSpace(readFile(t, filepath.Join(server.DataDir(), "local.token")))}
	viewer, metrics := logIn(t, root, "viewer", "viewer"), bearer(newToken(t, root, "scope", "metrics"))
	form := viewer.Clone()
	form.Set("Content-Type", "application/x-www-form-urlencoded")
	list := []string{"/api/v1/device-use?period=term"}
	var reads []string
	for _, op := range operationsOf(t, server.URL) {
		if op.method == "GET" && op.path != "/api/v1/events" {
			reads = append(reads, op.at(map[string]string{"kind": "reports"}))
		}
	}
	served := func() error {
		run, stop := context.WithTimeout(ctx, 50*time.Millisecond)
		defer stop()
		if err := fleet.RunAt(run, 1000); err != nil || fleet.Told.Other.Load() > 0 {
			return fmt.Errorf("devices are not served: %v", err)
		}
		return root.call(ctx, "GET", "projects", nil, nil)
	}
	for _, f := range []flood{
		{name: "use by device", method: "GET", paths: list, header: viewer},
		{name: "use by device, unread", method: "GET", paths: list, header: viewer, unread: true},
		{name: "use by device as a spreadsheet", method: "GET", paths: []string{list[0] + "&format=spreadsheet"}, header: viewer},
		{name: "reports", method: "GET", paths: []string{"/api/v1/report?period=term", "/report?period=term"}, header: viewer},
		{name: "every read of the API", method: "GET", paths: reads, header: viewer},
		{name: "unfinished forms", method: "POST", paths: []string{"/security/zone"}, header: form,
			body: make([]byte, 3<<20), unfinished: true},
		{name: "metrics", method: "GET", paths: []string{"/metrics"}, header: metrics},
		{name: "metrics, unfinished", method: "GET", paths: []string{"/metrics"}, header: metrics,
			body: make([]byte, 9), unfinished: true},
	} {
		f.run(t, server.URL, server.PID(), served)
	}
	if strings.Contains(log.String(), "level=ERROR") {
		t.Errorf("the log has errors:\n%.2000s", log.String())
	}
}

// The same for the customers' port of an activation server, under TLS.
func TestWeakCallersOfAnActivationServer(t *testing.T) {
	proof.Long(t)
	dir, staff, customers := t.TempDir(), freeport.Must(t), freeport.Must(t)
	must(t, os.WriteFile(filepath.Join(dir, "passphrase"), []byte("a long passphrase"), 0o600))
	cmd := exec.Command(builtVendor(t), "serve", "--vendor", "Acme", "--data", "data", "--passphrase-file", "passphrase",
		"--listen", staff, "--customers", customers, "--tls")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), floodLimit, "GOGC=")
	server, err := bench.StartChild(cmd, -1, func(line string) bool { return line == "ready" })
	must(t, err)
	defer server.Kill()

	owner := bearer(strings.TrimSpace(readFile(t, filepath.Join(dir, "data", activation.TokenFile))))
	site := ledgertest.NewAt(t, 1, time.Now())
	send := func(method, path, body string) string {
		return ask(t, method, "https://"+staff+"/api/v1/"+path, owner, body).mustSucceed(t)
	}
	send("PUT", "products/DBR", `{"name": "Reader"}`)
	send("PUT", "templates/reader", `{"days": 365, "items": [{"ItemId": "reader", "Product": "DBR", "ChargeWay": "scan", "Quota": "9"}]}`)
	sold := send("POST", "entitlements", `{"customer": {"organization": "2001", "name": "B"}, "template": "reader", "license": "LIC-1"}`)
	send("POST", "entitlements/LIC-1/activation", fmt.Sprintf(`{"servers": %q}`, site.Identity.UUID()))

	code := bearer(regexp.MustCompile(`"code": "(.*)"`).FindStringSubmatch(sold)[1])
	code.Set("Content-Type", "text/plain")
	issuer := owner.Clone()
	issuer.Set("Content-Type", "text/csv")
	statements := []string{"/api/v1/licenses/LIC-1/statements"}
	earlier, statement := largestStatement(site), largestStatement(site) // the second is compared with the first
	anybody := http.Header{"Content-Type": {"application/json"}}
	ask(t, "POST", "https://"+customers+statements[0], code, string(earlier)).mustSucceed(t)
	served := func() error {
		if got := ask(t, "GET", "https://"+customers+"/api/v1/licenses/LIC-1/files/newest", code, ""); got.status != 200 {
			return fmt.Errorf("a customer's download gets %d", got.status)
		}
		return nil
	}
	for _, f := range []flood{
		{name: "statements", method: "POST", paths: statements, header: code, body: statement},
		{name: "statements, unfinished", method: "POST", paths: statements, header: code, body: statement, unfinished: true},
		{name: "statements of empty lines", method: "POST", paths: statements, header: code, body: bytes.Repeat([]byte("\n"), ledger.SizeMax)},
		{name: "unfinished streams", method: "POST", paths: []string{"/api/v1/visit"}, header: anybody,
			body: make([]byte, 256<<10), unfinished: true, streams: 50},
		{name: "unread streams", method: "GET", paths: []string{"/api/v1/openapi.json"}, header: anybody, unread: true, streams: 50},
	} {
		f.run(t, "https://"+customers, server.PID(), served)
	}
	previews := flood{name: "previews of tables", method: "POST", paths: []string{"/api/v1/entitlement-import?dryRun=yes"},
		header: issuer, body: bytes.Repeat([]byte(strings.Repeat(",", 999)+"x\n"), 16<<20/1001)}
	previews.run(t, "https://"+staff, server.PID(), served)
}

// largestStatement is valid, and close to the limits of its size and its days.
func largestStatement(site *ledgertest.Server) []byte {
	days := slices.Repeat([]uint64{100}, 400)
	site.Item.Uses = nil
	for i := range 9000 {
		site.Item.Uses = append(site.Item.Uses, ledger.Use{Project: fmt.Sprint("2001-", i), First: site.Now/86400 - 400, Days: days})
	}
	return site.Sign(site.Statement())
}
