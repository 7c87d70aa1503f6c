package released

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/internal/web"
	"muster/license"
	"muster/protocol"
)

// neighbours are the other servers that functions talk to.
type neighbours struct {
	url, mailPort string // the first takes any request, and nothing listens at the second
	fingerprint   string // of the activation server's key
	vendorDir     string
}

func startNeighbours(t *testing.T) *neighbours {
	t.Helper()
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(receiver.Close)
	p, dir := todays(t), t.TempDir()
	write(t, filepath.Join(dir, "passphrase"), []byte("a passphrase\n"))
	p.must(t, dir, "muster-vendor", "keygen", "--vendor", "Acme Inc", "--out", "key", "--passphrase-file", "passphrase")
	key, err := license.ParsePublicKey(read(t, filepath.Join(dir, "key.pub")))
	if err != nil {
		t.Fatal(err)
	}
	startActivation(t, p, dir, "--customers", freeport.Must(t), "--import-key", filepath.Join(dir, "key"))
	n := &neighbours{url: receiver.URL, fingerprint: key.ID, vendorDir: dir}
	_, n.mailPort, _ = strings.Cut(freeport.Must(t), ":")
	write(t, filepath.Join(dir, "items.yaml"), []byte("Items: [{ItemId: a, Product: p, ChargeWay: scan, Quota: 30}]\n"))
	n.vendor(t, "product set p")
	n.vendor(t, "template set scans --items items.yaml --days 365")
	return n
}

func (n *neighbours) vendor(t *testing.T, line string) []byte {
	t.Helper()
	return []byte(todays(t).must(t, n.vendorDir, "muster-vendor", strings.Fields(line+" --data vendor --json")...))
}

// round uses every function once, through the first node, which is upgraded first.
type round struct {
	*upgrade
	values  map[string]string
	browser *http.Client
}

// useFunctions runs a round on a license of every charge way that devices have used.
func (u *upgrade) useFunctions(l usedLicense) {
	u.t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		u.t.Fatal(err)
	}
	n, sold := u.neighbours, l.id+"9"
	sale := n.vendor(u.t, "entitlement create --template scans --organization 200002 --name Buyer --license "+sold)
	file, err := u.call(0, "GET", "/api/v1/license-files/100001", "")
	if err != nil {
		u.t.Fatal(err)
	}
	r := &round{upgrade: u, browser: &http.Client{Jar: jar}, values: map[string]string{
		"id": l.project, "licenseId": l.id, "name": "round-" + l.id, "seats": "device-yearly", "scans": "scan",
		"uuid": l.devices[license.DeviceYearly].String(), "scanner": l.devices[license.Page].String(),
		"code": license.DeviceCode{Client: u.newDevice(), Machine: machineMark}.String(),
		"url":  n.url, "port": n.mailPort, "fingerprint": n.fingerprint, "sold": sold, "link": fieldOf(sale, "link"),
		"vendor": url.QueryEscape(fieldOf(file, "vendor")), "undo": "1",
	}}
	for _, f := range u.functions {
		r.use(f)
	}
	u.reported[l.id+"/scan"] += 100 // the disputed ones are accepted
	u.keepsChanges()
}

// fieldOf is a field of a JSON object as text, or "".
func fieldOf(object []byte, name string) string {
	var fields map[string]any
	if json.Unmarshal(object, &fields) != nil || fields[name] == nil {
		return ""
	}
	return fmt.Sprint(fields[name])
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

func (r *round) fill(text string) string {
	return placeholder.ReplaceAllStringFunc(text, func(name string) string {
		if name == "{appCode}" {
			code, _ := totp.GenerateCode(r.values["given"], time.Now()) // without a code, the function fails
			return code
		}
		return r.values[strings.Trim(name, "{}")]
	})
}

// use expects a function to work.
func (r *round) use(f function) {
	r.t.Helper()
	var status int
	var answer []byte
	inDoubt := false // a request may have taken effect without an answer
	r.until("an answer to "+f.route, func() error {
		status, answer = r.send(f)
		inDoubt = inDoubt || status == http.StatusServiceUnavailable
		lags := status == http.StatusUnauthorized // this node does not have the session yet
		unreachable := strings.Contains(string(answer), "or can't be reached")
		busy := strings.Contains(string(answer), "another backup is being written") // by the schedule
		if status == http.StatusServiceUnavailable || lags || unreachable || busy {
			return fmt.Errorf("%d %s", status, answer)
		}
		return nil
	})
	switch works := status < http.StatusBadRequest; {
	case works && f.gives != "":
		r.values["given"] = fieldOf(answer, f.gives)
	case works && f.path != "":
		f.path = r.fill(f.path)
		r.changes[f] = r.fill(f.shows)
	case !works && !inDoubt:
		r.t.Errorf("%s %s: %s, want success", f.route, f.body, answer)
	}
}

func (r *round) send(f function) (status int, body []byte) {
	r.t.Helper()
	method, path, _ := strings.Cut(r.fill(f.route), " ")
	s, client := r.Servers[0], r.browser
	address := strings.Replace(s.URL, "127.0.0.1", "localhost", 1) // passkeys need a name
	request, err := http.NewRequestWithContext(r.ctx, method, address+"/api/v1"+path, strings.NewReader(r.fill(f.body)))
	if err != nil {
		r.t.Fatal(err)
	}
	if f.body != "" {
		request.Header.Set("Content-Type", "application/json")
	}
	if !f.session {
		client = http.DefaultClient
		request.Header.Set("Authorization", "Bearer "+s.Admin().Token)
	}
	answer, err := client.Do(request)
	if err != nil {
		r.t.Fatal(err)
	}
	defer answer.Body.Close()
	if body, err = io.ReadAll(answer.Body); err != nil {
		r.t.Fatal(err)
	}
	if number := answer.Header.Get(web.UndoHeader); number != "" {
		r.values["undo"] = number
	}
	return answer.StatusCode, body
}

// keepsChanges checks that the first node still shows what the functions of all rounds have changed.
func (u *upgrade) keepsChanges() {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.ctx, 30*time.Second) // a follower has a change a moment later
	defer cancel()
	for f, want := range u.changes {
		var answer []byte
		var err error
		kept := proof.Eventually(ctx, func() bool {
			answer, err = u.call(0, "GET", "/api/v1"+f.path, "")
			answer = bytes.Join(bytes.Fields(answer), nil)
			return strings.Contains(string(answer), want)
		})
		if !kept {
			u.t.Fatalf("after %s, %s shows %s, %v; want %s", f.route, f.path, answer, err, want)
		}
	}
}

// waitsAndBorrows borrows an item's only seat. A second device asks to wait.
func (u *upgrade) waitsAndBorrows(id string) {
	u.t.Helper()
	item := append(itemOf(license.Server, "1"), license.Field{Name: "Tolerance", Value: "0"}, license.Field{Name: "Borrow", Value: "14d"})
	first, second := checkInFor(license.Server), checkInFor(license.Server)
	first.BorrowUntil = uint64(time.Now().Add(48 * time.Hour).Unix())
	second.Wait = 60
	l, holder := u.imports(0, id, [][]license.Field{item}), u.newDevice()
	if a := u.checkIn(l.key, holder, first); a.Kind != protocol.KindGranted {
		u.t.Errorf("license %s: a device is answered %+v, want a grant", id, a)
	}
	u.changes[function{route: "a loan", path: "/devices/" + holder.String()}] = "borrowedUntil"
	if a := u.checkIn(l.key, u.newDevice(), second); a.Code != protocol.LimitExceeded || a.QueuePosition != 1 {
		u.t.Errorf("license %s: a device is answered %+v, want the first place in the queue", id, a)
	}
}
