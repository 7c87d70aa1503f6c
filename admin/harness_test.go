package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/admin/access"
	"muster/admin/admintest"
	"muster/engine"
	"muster/internal/accounts"
	"muster/internal/backups"
	"muster/internal/hashcost"
	"muster/internal/web"
	"muster/license"
	"muster/protocol"
)

func init() { hashcost.Lower() }

const localToken = "the-machines-own-token"

// bed is the API over a real engine.
type bed struct {
	*admintest.Server
	t       *testing.T
	admin   *Admin
	handler http.Handler
	log     *bytes.Buffer

	lastReport protocol.Request
	tags       uint32 // that applications have used
}

func newBed(t *testing.T, options ...func(*engine.Config)) *bed {
	t.Helper()
	return bedOf(t, admintest.New(t, options...))
}

func bedOf(t *testing.T, server *admintest.Server) *bed {
	b := &bed{Server: server, t: t, log: &bytes.Buffer{}}
	b.admin = New(b.config())
	b.handler = b.admin.Handler()
	return b
}

// Condition is what a server would say.
func (b *bed) Condition() Condition {
	switch {
	case b.Recovering:
		return Condition{StateStarting, "this server reads its state"}
	case b.Stopped:
		return Condition{StateNotServing, "devices are not served"}
	}
	return Condition{StateServing, "devices are served"}
}

func (b *bed) config() Config {
	return Config{
		LicenseServer: b, Cluster: noCluster{}, Remote: closedPort{}, Version: "test", Started: admintest.Noon,
		Backups:      &backups.Folder{Path: b.t.TempDir(), Server: "AB12"},
		HandshakeKey: b.Identity.HandshakeKey, ID: b.Identity.UUID(), Mode: b.Identity.Mode,
		Hosts: []string{"licenses.example.com"}, LocalToken: localToken, URL: "http://10.0.0.5:48080", Log: slog.New(slog.NewTextHandler(b.log, nil)),
	}
}

// noCluster is a single server that can't become a cluster. Package replica, which has the real one, imports this one.
type noCluster struct{}

func (noCluster) Follows() bool                                    { return false }
func (noCluster) AsOf() time.Time                                  { return time.Time{} }
func (noCluster) FindDevices(context.Context) []string             { return nil }
func (noCluster) Status(context.Context) ClusterStatus             { return ClusterStatus{} }
func (noCluster) Begin(NewNode) error                              { return ErrNoCluster }
func (noCluster) Invite(Edit) (Invitation, error)                  { return Invitation{}, ErrNoCluster }
func (noCluster) Remove(Edit, string) error                        { return ErrNoCluster }
func (noCluster) Move(context.Context, Edit, string, string) error { return ErrNoCluster }
func (noCluster) Transfer(string) error                            { return ErrNoCluster }
func (noCluster) Wait(Edit, int) error                             { return ErrNoCluster }
func (noCluster) Uncounted(context.Context) (Uncounted, error)     { return Uncounted{}, ErrNoCluster }
func (noCluster) Merge(Edit, *Uncounted, bool) (Brought, error)    { return Brought{}, ErrNoCluster }

func (noCluster) Promote(context.Context, string, time.Duration) (string, error) {
	return "", ErrNoCluster
}

// licenseText is a signed license file; edits are applied to the activated file.
func (b *bed) licenseText(id, organization string, edits ...func(*license.File)) []byte {
	b.t.Helper()
	header := []license.Field{{Name: "LicenseId", Value: id}, {Name: "OrganizationID", Value: organization}, {Name: "Bindings", Value: "key"}}
	var items [][]license.Field
	for _, way := range []string{"scan", "device-yearly"} {
		items = append(items, []license.Field{
			{Name: "ItemId", Value: way}, {Name: "Product", Value: "DBR"}, {Name: "ChargeWay", Value: way}, {Name: "Quota", Value: "100"},
			{Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: "2027-12-31"},
		})
	}
	items[0] = append(items[0], license.Field{Name: "Modules", Value: "QR"})
	file, err := license.Draft(header, items, admintest.Noon.Unix())
	if err != nil {
		b.t.Fatal(err)
	}
	if file, err = license.Activate(file, []license.UUID{b.Identity.UUID()}, admintest.Noon.Unix()); err != nil {
		b.t.Fatal(err)
	}
	for _, edit := range edits {
		edit(file)
	}
	text, err := file.Sign(b.Vendor)
	if err != nil {
		b.t.Fatal(err)
	}
	return text
}

// imported imports license 1001 of organization 2001 and returns its project.
func (b *bed) imported() string {
	b.t.Helper()
	var r ImportResult
	b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText("1001", "2001")), http.StatusCreated, &r)
	return r.Project
}

// importedOpen is imported for a project without a password, whose answers add no reads to the audit log.
func (b *bed) importedOpen() string {
	b.t.Helper()
	var r ImportResult
	b.call(localToken, "POST", files+"?noPassword=true", text(b.licenseText("1001", "2001")), http.StatusCreated, &r)
	return r.Project
}

// body is what a request carries.
type body struct {
	contentType string
	data        []byte
}

func text(data []byte) body { return body{"text/plain", data} }

func jsonBody(format string, args ...any) body {
	return body{"application/json", fmt.Appendf(nil, format, args...)}
}

var noBody = body{}

// request makes a request as a client on another machine does.
func request(token, method, target string, in body) *http.Request {
	r := httptest.NewRequest(method, "http://10.0.0.5:48080"+target, bytes.NewReader(in.data))
	r.RemoteAddr = "10.0.0.77:5555"
	if in.contentType != "" {
		r.Header.Set("Content-Type", in.contentType)
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	return r
}

func (b *bed) send(r *http.Request) *http.Response {
	w := httptest.NewRecorder()
	b.handler.ServeHTTP(w, r)
	answer := w.Result()
	b.asDescribed(r, answer)
	return answer
}

// All servers have the same routes.
var (
	patterns        http.ServeMux
	routesByPattern = map[string]route{}
	patternsOnce    sync.Once
)

// pattern is that of the route which serves a request.
func (b *bed) pattern(r *http.Request) string {
	patternsOnce.Do(func() {
		for _, rt := range b.admin.routes() {
			pattern := rt.Method + " " + rt.Path
			patterns.Handle(pattern, http.NotFoundHandler())
			routesByPattern[pattern] = rt
		}
	})
	_, pattern := patterns.Handler(r)
	return pattern
}

// call makes a request that must be answered with a status, into out unless nil.
func (b *bed) call(token, method, target string, in body, status int, out any) {
	b.t.Helper()
	answer := b.send(request(token, method, target, in))
	data, err := io.ReadAll(answer.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	if answer.StatusCode != status {
		b.t.Fatalf("%s %s: status %d, want %d: %s", method, target, answer.StatusCode, status, data)
	}
	if out == nil {
		return
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	if err := d.Decode(out); err != nil {
		b.t.Fatalf("%s %s: %v in %s", method, target, err, data)
	}
}

// answer sends a request that must succeed, into out.
func (b *bed) answer(r *http.Request, out any) {
	b.t.Helper()
	answer := b.send(r)
	if answer.StatusCode != http.StatusOK {
		b.t.Fatalf("%s %s: status %d", r.Method, r.URL, answer.StatusCode)
	}
	if err := json.NewDecoder(answer.Body).Decode(out); err != nil {
		b.t.Fatal(err)
	}
}

// problem is the problem that a request must be answered with.
func (b *bed) problem(r *http.Request) web.Problem {
	b.t.Helper()
	answer := b.send(r)
	data, err := io.ReadAll(answer.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	var p web.Problem
	if err := json.Unmarshal(data, &p); err != nil {
		b.t.Fatalf("%s %s: status %d, no problem document: %s", r.Method, r.URL, answer.StatusCode, data)
	}
	if got := answer.Header.Get("Content-Type"); got != "application/problem+json" {
		b.t.Errorf("%s %s: Content-Type %q", r.Method, r.URL, got)
	}
	if p.Status != answer.StatusCode || p.Title == "" || p.Detail == "" || !strings.HasPrefix(p.Type, web.ProblemPrefix) {
		b.t.Errorf("%s %s: status %d with problem %+v", r.Method, r.URL, answer.StatusCode, p)
	}
	return p
}

// ofField are the kinds of problems that are about a field of the request.
var ofField = []string{"invalid", "invalid-address", "unknown-item", "weak-password", "bad-parameter", "unknown-parameter", "unknown-field"}

// refused sends a request that must be refused with a status and a kind, and
// must change nothing.
func (b *bed) refused(token, method, target string, in body, status int, kind string) web.Problem {
	b.t.Helper()
	before := b.Changes
	p := b.problem(request(token, method, target, in))
	if p.Status != status || p.Kind() != kind {
		b.t.Errorf("%s %s: %d %s %q, want %d %s", method, target, p.Status, p.Kind(), p.Detail, status, kind)
	}
	if p.Field == "" && slices.Contains(ofField, kind) && !strings.Contains(p.Detail, "changes nothing") {
		b.t.Errorf("%s %s: %q names no field", method, target, p.Detail)
	}
	if b.Changes != before {
		b.t.Errorf("%s %s: refused, but something was written", method, target)
	}
	return p
}

// token makes a token of a scope.
func (b *bed) token(scope access.Scope) string {
	b.t.Helper()
	var made accounts.Token
	b.call(localToken, "POST", "/api/v1/tokens", jsonBody(`{"name": "of a test", "scope": %q}`, scope), http.StatusCreated, &made)
	return made.Secret
}

// device decides one request of a device in the core.
func (b *bed) device(project string, r protocol.Request) protocol.Answer {
	b.t.Helper()
	var answer protocol.Answer
	err := b.Do(context.Background(), func(c *engine.Core) error {
		p, ok := c.Catalog().Project(project)
		if !ok {
			return errors.New("no project " + project)
		}
		decide := func() protocol.Answer {
			ds := []engine.Decision{{Request: r, Project: p.Ordinal, Generation: p.Generation}}
			c.Decide(ds)
			return ds[0].Answer()
		}
		if answer = decide(); answer.Challenge != 0 { // it is asked to show a word
			in := *r.CheckIn
			in.Challenge, r.CheckIn = answer.Challenge, &in
			answer = decide()
		}
		return nil
	})
	if err != nil {
		b.t.Fatal(err)
	}
	return answer
}

// scans checks a device in for QR and reports so many scans.
func (b *bed) scans(project string, count uint32) {
	b.t.Helper()
	r := protocol.Request{Kind: protocol.KindCheckIn, ID: 1, UUID: [16]byte{9}, Tag: 1, CheckIn: &protocol.CheckIn{
		Product: []byte("DBR"), Version: 11, Modules: [][]byte{[]byte("QR")}, ChargeWay: uint8(license.Scan),
	}}
	a := b.device(project, r)
	if a.Kind != protocol.KindGranted {
		b.t.Fatalf("check-in answered %d %v", a.Kind, a.Code)
	}
	b.lastReport = protocol.Request{Kind: protocol.KindReport, ID: 2, UUID: r.UUID, Stream: a.Stream, Token: a.Token, Seq: a.Seq, Tag: 2, Item: a.Item}
	b.report(project, b.lastReport, count)
}

// report sends the next report of a device, for the module QR.
func (b *bed) report(project string, last protocol.Request, count uint32) {
	b.t.Helper()
	last.Seq++
	last.Tag++
	last.Lines = []protocol.Line{{Slot: uint32(b.Time.Unix() / protocol.SlotSeconds), Module: 1, Count: count}}
	if a := b.device(project, last); a.Kind != protocol.KindAccepted {
		b.t.Fatalf("report answered %d %v", a.Kind, a.Code)
	}
	b.lastReport = last
}

// closedPort is a remote port that stays closed. The real one is tested with a real server.
type closedPort struct{}

func (closedPort) Access() RemoteAccess        { return RemoteAccess{} }
func (closedPort) Name() string                { return "" }
func (closedPort) Open(RemoteSetting) error    { return nil }
func (closedPort) SetCertificate([]byte) error { return nil }
func (closedPort) RemoveCertificate() error    { return nil }
func (closedPort) Close() error                { return nil }
