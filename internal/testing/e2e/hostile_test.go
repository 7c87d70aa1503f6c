package e2e

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"muster/client"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
	"muster/server"
	"muster/storage"
)

// exchangeRaw sends bytes on a new connection and returns all that comes back
// until the server closes it.
func exchangeRaw(t *testing.T, addr string, data []byte) []byte {
	t.Helper()
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(10 * time.Second))
	if _, err := c.Write(data); err != nil {
		t.Fatal(err)
	}
	back, err := io.ReadAll(c)
	if err != nil && !errors.Is(err, net.ErrClosed) && !isReset(err) {
		t.Fatalf("reading the answer: %v", err)
	}
	return back
}

func isReset(err error) bool { var op *net.OpError; return errors.As(err, &op) && !op.Timeout() }

// TestGarbageClosesTheConnection sends what no client sends: each connection is
// closed and counted, and the server goes on.
func TestGarbageClosesTheConnection(t *testing.T) {
	withFewAndManyLoops(t, testGarbageClosesTheConnection)
}

func testGarbageClosesTheConnection(t *testing.T, w *world) {
	key := w.importItems(item("scans", "scan", "1000"))
	addr := w.p.Port.Addr().String()
	random := make([]byte, 5000)
	rand.Read(random)
	random[0] = 'G'
	header := func(kind byte, length ...byte) []byte {
		return append([]byte{'M', 's', protocol.Version, kind}, length...)
	}
	hello := append(header(protocol.TypeHello, 0, 0, 0, 60), make([]byte, 60)...)
	big := append(header(protocol.TypeHello, 0, 0, 0x10, 0), make([]byte, 0x1000)...)
	cases := map[string][]byte{
		"random bytes":       random,
		"HTTP":               []byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"),
		"unknown version":    {'M', 's', 9, 1, 0, 0, 0, 0},
		"unknown type":       header(77, 0, 0, 0, 1, 0),
		"type for clients":   append(header(protocol.TypeReply, 0, 0, 0, 40), make([]byte, 40)...),
		"length too long":    header(protocol.TypeRequest, 0xff, 0xff, 0xff, 0xff),
		"length too short":   header(protocol.TypeRequest, 0, 0, 0, 3, 1, 2, 3),
		"hello that is none": hello,
		"hello too large":    big,
	}
	before := w.p.Service.Stats.Malformed.Load()
	for name, data := range cases {
		t.Run(name, func(t *testing.T) {
			want := protocol.AppendReject(nil, protocol.RejectMalformed)
			if back := exchangeRaw(t, addr, data); len(back) > 0 && !bytes.Equal(back, want) {
				t.Errorf("answered %x, want %x or nothing", back, want)
			}
		})
	}
	if got := w.p.Service.Stats.Malformed.Load() - before; got != uint64(len(cases)) {
		t.Errorf("%d malformed records counted, want %d", got, len(cases))
	}
	if _, err := w.client(key, client.State{}).CheckIn(context.Background(), client.Use{Product: "DBR"}); err != nil {
		t.Errorf("after the garbage: %v", err)
	}
	if n := w.p.Service.Stats.Panics.Load(); n != 0 {
		t.Errorf("%d panics", n)
	}
}

// session makes a handshake under a license key.
func (w *world) session(key string) *protocol.Session {
	w.t.Helper()
	parsed, err := license.ParseLicenseKey(key)
	if err != nil {
		w.t.Fatal(err)
	}
	c, err := client.Dial(w.t.Context(), parsed, protocol.UUID{}, client.Ticket{})
	if err != nil {
		w.t.Fatal(err)
	}
	defer c.Close()
	return c.Ticket().Session()
}

// sealed makes a record of raw bytes under a real ticket.
func sealed(w *world, key string, plain []byte) []byte {
	w.t.Helper()
	return w.session(key).FinishRequest(append(protocol.BeginRequest(nil), plain...), 0, &[protocol.NonceBytes]byte{1})
}

func TestMalformedMessagesCloseTheConnection(t *testing.T) {
	w := newWorld(t)
	key := w.importItems(item("scans", "scan", "1000"))
	cases := map[string][]byte{
		"no message":           {},
		"not an array":         {0x01},
		"unknown type":         {0x92, 99, 1},
		"a huge array":         {0xdd, 0xff, 0xff, 0xff, 0xff},
		"a huge string":        append([]byte{0x99, 2, 1, 0xc6, 0xff, 0xff, 0xff, 0xff}, make([]byte, 30)...),
		"cut short":            {0x99, 2, 1, 0xc4},
		"a good one, then not": append(protocol.AppendRequest(nil, &protocol.Request{Kind: protocol.KindRelease, ID: 1, Stream: 5}), 0xc1),
	}
	for name, plain := range cases {
		t.Run(name, func(t *testing.T) {
			back := exchangeRaw(t, w.p.Port.Addr().String(), sealed(w, key, plain))
			if !bytes.Equal(back, protocol.AppendReject(nil, protocol.RejectMalformed)) {
				t.Errorf("answered %x, want a malformed reject", back)
			}
		})
	}
}

func TestAlteredRecordIsRejected(t *testing.T) {
	w := newWorld(t)
	key := w.importItems(item("scans", "scan", "1000"))
	ping := protocol.AppendRequest(nil, &protocol.Request{Kind: protocol.KindPing, ID: 1})
	rec, addr := sealed(w, key, ping), w.p.Port.Addr().String()
	for _, at := range []int{protocol.HeaderBytes, protocol.HeaderBytes + 20, len(rec) - 30, len(rec) - 1} {
		bad := bytes.Clone(rec)
		bad[at] ^= 1
		c, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		c.SetDeadline(time.Now().Add(10 * time.Second))
		if _, err := c.Write(bad); err != nil {
			t.Fatal(err)
		}
		back := make([]byte, 9)
		if _, err := io.ReadFull(c, back); err != nil || !bytes.Equal(back, protocol.AppendReject(nil, protocol.RejectTicket)) {
			t.Errorf("byte %d altered: %x %v, want a ticket reject", at, back, err)
		}
		c.Close()
	}
}

// TestConnectionLimit: of a full house the strangers make room; among devices
// that have shown themselves, the one that has been idle longest does. [FLEET-2]
func TestConnectionLimit(t *testing.T) {
	proof.Slow(t)
	withFewAndManyLoops(t, testConnectionLimit)
}

func testConnectionLimit(t *testing.T, w *world) {
	key := w.importItems(item("scans", "scan", "1000"))
	w.stop()
	w.config.ConnectionsMax = 3
	w.start()
	for range 6 {
		stranger, err := net.Dial("tcp", w.p.Port.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer stranger.Close()
	}
	// Connections that come together are taken in any order.
	proof.Until(t, "all are accepted", func() bool { return w.p.Port.Stats.Accepted.Load() >= 6 })
	parsed, err := license.ParseLicenseKey(key)
	if err != nil {
		t.Fatal(err)
	}
	parsed.Addresses[0].HostPort = w.p.Port.Addr().String()
	dial := func() (*client.Conn, error) {
		return client.Dial(t.Context(), parsed, protocol.UUID{}, client.Ticket{})
	}
	var devices []*client.Conn
	ping := func(device int) error {
		if err := devices[device].Write(&protocol.Request{Kind: protocol.KindPing}); err != nil {
			return err
		}
		return devices[device].Read(func(*protocol.Answer) {})
	}
	silentSince := w.p.Service.Uptime()
	proof.Until(t, "the strangers count as silent", func() bool { return w.p.Service.Uptime() >= silentSince+2 })
	for i := range 4 {
		c, err := dial()
		if err != nil {
			t.Fatalf("device %d of 4: %v", i+1, err)
		}
		defer c.Close()
		devices = append(devices, c)
		if err := ping(i); err != nil {
			t.Fatalf("device %d of 4: %v", i+1, err)
		}
		if err := ping(0); err != nil && w.config.Loops == 1 {
			t.Fatalf("the first device, after device %d has come: %v", i+1, err)
		}
	}
	proof.Until(t, "three connections are left", func() bool { return w.p.Port.Stats.Connections.Load() == 3 })
	if w.config.Loops > 1 { // each loop has a closing order of its own
		return
	}
	for i := range devices {
		if err := ping(i); (err != nil) != (i == 1) {
			t.Errorf("device %d: %v, want only the second one closed", i+1, err)
		}
	}
	if n := w.p.Port.Stats.Replaced.Load(); n != 1 {
		t.Errorf("%d connections of devices were replaced, want 1", n)
	}
}

func TestRefusalsReachTheDevice(t *testing.T) { // [ERR-1] [CLI-1]
	w := newWorld(t)
	key := w.importItems(item("seats", "device-daily", "0"))
	c := w.client(key, client.State{})
	_, err := c.CheckIn(context.Background(), client.Use{Product: "DBR"})
	if refusal := (*client.Error)(nil); !errors.As(err, &refusal) || refusal.Code != protocol.LimitExceeded || refusal.Item != "1001/seats" {
		t.Errorf("error %v, want 120 of item 1001/seats", err)
	}
	parsed, _ := license.ParseLicenseKey(key)
	parsed.Password = "guess"
	_, err = w.client(parsed.String(), client.State{}).CheckIn(context.Background(), client.Use{Product: "DBR"})
	if client.CodeOf(err) != protocol.WrongPassword {
		t.Errorf("wrong password: %v", err)
	}
	parsed.Password, parsed.ProjectID = "", "2001-nowhere"
	_, err = w.client(parsed.String(), client.State{}).CheckIn(context.Background(), client.Use{Product: "DBR"})
	if client.CodeOf(err) != protocol.NoSuchProject {
		t.Errorf("unknown project: %v", err)
	}
}

func TestSecondServerIsRefused(t *testing.T) {
	w := newWorld(t)
	if _, err := server.Open(w.config); err == nil {
		t.Error("a second server started on the same directory")
	}
}

func TestTicketSurvivesRestart(t *testing.T) {
	w := newWorld(t)
	key := w.importItems(item("scans", "scan", "1000"))
	ctx := context.Background()
	c := w.client(key, client.State{})
	if _, err := c.CheckIn(ctx, client.Use{Product: "DBR"}); err != nil {
		t.Fatal(err)
	}
	w.stop()
	w.start()
	if err := c.Report(ctx, client.Count{Count: 1}); err != nil {
		t.Fatal(err)
	}
	if n := w.p.Service.Stats.Handshakes.Load(); n != 0 {
		t.Errorf("%d handshakes after the restart, want the ticket to do", n)
	}
}

func TestPasswordChangeEndsOldTickets(t *testing.T) { // [PRJ-3]
	w := newWorld(t)
	key := w.importItems(item("scans", "scan", "1000"))
	ctx := context.Background()
	c := w.client(key, client.State{})
	if _, err := c.CheckIn(ctx, client.Use{Product: "DBR"}); err != nil {
		t.Fatal(err)
	}
	word := "new password"
	parsed, _ := license.ParseLicenseKey(key)
	w.do(func(core *engine.Core) error {
		_, err := core.EditProject(parsed.ProjectID, catalog.ProjectEdit{Password: &word})
		return err
	})
	if _, err := c.CheckIn(ctx, client.Use{Product: "DBR"}); client.CodeOf(err) != protocol.WrongPassword {
		t.Errorf("with the old password: %v", err)
	}
	if err := c.Report(ctx, client.Count{Count: 7}); client.CodeOf(err) != protocol.WrongPassword { // [CLI-12]
		t.Errorf("a report with the old password: %v", err)
	}
	parsed.Password = word
	c = w.client(parsed.String(), c.State())
	if _, err := c.CheckIn(ctx, client.Use{Product: "DBR"}); err != nil {
		t.Errorf("with the new password: %v", err)
	}
	w.do(func(core *engine.Core) error {
		if n := core.Totals(engine.Scope{Item: 1}).Uses[0]; n != 7 {
			t.Errorf("%d uses counted, want the 7 that the device kept", n)
		}
		return nil
	})
}

// TestSlowPeersAreClosed: half a record, a byte at a time, or nothing at all.
func TestSlowPeersAreClosed(t *testing.T) {
	withFewAndManyLoops(t, testSlowPeersAreClosed)
}

func testSlowPeersAreClosed(t *testing.T, w *world) {
	key := w.importItems(item("scans", "scan", "1000"))
	rec := sealedAt(w, key, w.p.Port.Addr().String()) // its session outlives the restart
	w.stop()
	w.config.Guards.RecordTime, w.config.Guards.IdleTime = 2*time.Second, 3*time.Second
	w.start()
	addr := w.p.Port.Addr().String()
	for name, sent := range map[string][]byte{"nothing": nil, "half a record": rec[:len(rec)/2], "a whole one, then silence": rec} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			exchangeRaw(t, addr, sent) // returns when the server closes
		})
	}
	t.Run("a byte at a time", func(t *testing.T) {
		t.Parallel()
		c, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		c.SetDeadline(time.Now().Add(20 * time.Second)) // ends a failure
		var back [1]byte
		done := make(chan error)
		go func() { _, err := c.Read(back[:]); done <- err }()
		for i := range rec[:len(rec)-1] {
			select {
			case err := <-done:
				if err == nil || !errors.Is(err, io.EOF) && !isReset(err) {
					t.Errorf("read %x, %v", back, err)
				}
				return
			case <-time.After(100 * time.Millisecond):
				_, _ = c.Write(rec[i : i+1])
			}
		}
		t.Error("the connection was left open")
	})
}

// TestUnreadAnswersAreBounded: peers that ask and do not read lose their
// connection, one by one or because all together leave too much.
func TestUnreadAnswersAreBounded(t *testing.T) {
	proof.Long(t)
	withFewAndManyLoops(t, testUnreadAnswersAreBounded)
}

func testUnreadAnswersAreBounded(t *testing.T, w *world) {
	key := w.importItems(item("scans", "scan", "1000"))
	flood := func(connections int) (closed int, most int64) {
		t.Helper()
		addr := w.p.Port.Addr().String()
		var pings []byte
		for i := range protocol.MaxMessages {
			pings = protocol.AppendRequest(pings, &protocol.Request{Kind: protocol.KindPing, ID: uint32(i)})
		}
		rec := sealed(w, key, pings)
		conns := make([]net.Conn, connections)
		for i := range conns {
			c, err := net.Dial("tcp", addr)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			c.SetDeadline(time.Now().Add(time.Minute))  // ends a failure
			_ = c.(*net.TCPConn).SetReadBuffer(4 << 10) // or the system takes megabytes before it is full
			conns[i] = c
		}
		const rounds = 50_000 // far more than the system's buffers take, in both directions
		for range rounds {
			for i, c := range conns {
				if c == nil {
					continue
				}
				if _, err := c.Write(rec); err != nil {
					conns[i] = nil
					closed++
				}
				most = max(most, w.p.Port.Stats.Outbound.Load())
			}
		}
		return closed, most
	}
	if closed, most := flood(1); closed != 1 || most > 2<<20 {
		t.Errorf("of one peer that does not read %d were closed, with up to %d bytes", closed, most)
	}
	w.stop()
	w.config.Guards.UnreadMax = 1 << 20
	w.start()
	if closed, most := flood(4); closed < 3 || most > 3<<19 {
		t.Errorf("%d of 4 peers that do not read were closed, with up to %d bytes together", closed, most)
	}
	if slow := w.p.Port.Stats.SlowReaders.Load(); slow < 3 {
		t.Errorf("%d counted as slow", slow)
	}
	proof.Until(t, "no bytes count as unread without connections", func() bool { return w.p.Port.Stats.Outbound.Load() == 0 })
	if _, err := w.client(key, client.State{}).CheckIn(context.Background(), client.Use{Product: "DBR"}); err != nil {
		t.Errorf("after the flood: %v", err)
	}
}

// sealedAt makes a record with a ping under a ticket of the server at an address.
func sealedAt(w *world, key, addr string) []byte {
	w.t.Helper()
	parsed, err := license.ParseLicenseKey(key)
	if err != nil {
		w.t.Fatal(err)
	}
	parsed.Addresses[0].HostPort = addr
	return sealed(w, parsed.String(), protocol.AppendRequest(nil, &protocol.Request{Kind: protocol.KindPing, ID: 1}))
}

// TestProxiedConnections: behind a listed proxy the PROXY header says who a
// device is; elsewhere it is garbage.
func TestProxiedConnections(t *testing.T) { // item networks, [ERR-1]
	withFewAndManyLoops(t, testProxiedConnections)
}

func testProxiedConnections(t *testing.T, w *world) {
	terms := append(item("scans", "scan", "1000"), license.Field{Name: "Networks", Value: "10.1.0.0/16"})
	key := w.importItems(terms)
	header := append([]byte("\r\n\r\n\x00\r\nQUIT\n\x21\x11\x00\x0c"), 10, 1, 2, 3, 127, 0, 0, 1, 0x20, 0, 0x12, 0xc8)
	if back := exchangeRaw(t, w.p.Port.Addr().String(), header); !bytes.Equal(back, protocol.AppendReject(nil, protocol.RejectMalformed)) {
		t.Errorf("from one who is no proxy: %x", back)
	}
	session := w.session(key)
	w.stop()
	w.config.Guards.ProxiedFrom = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
	w.start()
	c, err := net.Dial("tcp", w.config.Listen)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(10 * time.Second))
	var a protocol.Answer
	for n := range byte(2) { // the second time with the word that it is asked for
		ask := &protocol.Request{Kind: protocol.KindCheckIn, ID: 1, Tag: 3, UUID: [16]byte{5}, CheckIn: &protocol.CheckIn{Product: []byte("DBR"), Challenge: a.Challenge}}
		rec := session.FinishRequest(protocol.AppendRequest(protocol.BeginRequest(nil), ask), 0, &[protocol.NonceBytes]byte{4 + n})
		for _, b := range append(header, rec...) { // in the smallest pieces
			if _, err := c.Write([]byte{b}); err != nil {
				t.Fatal(err)
			}
		}
		header = nil
		head := make([]byte, protocol.HeaderBytes, 4096)
		if _, err := io.ReadFull(c, head); err != nil {
			t.Fatal(err)
		}
		_, size, _ := protocol.Header(head)
		if _, err := io.ReadFull(c, head[len(head):size]); err != nil {
			t.Fatal(err)
		}
		plain, err := session.OpenReply(nil, head[:size])
		if err != nil {
			t.Fatal(err)
		}
		if _, err := protocol.DecodeAnswer(plain, &a); err != nil {
			t.Fatal(err)
		}
	}
	if a.Kind != protocol.KindGranted {
		t.Errorf("type %d %v, want a grant: the proxy says 10.1.2.3", a.Kind, a.Code)
	}
}

// TestWrongPasswordsAreSlowed: after some guesses a source is turned away for this
// project, however it spells it, with the right password too; another project is
// served. The same wrong password again is no guess.
func TestWrongPasswordsAreSlowed(t *testing.T) { // [PRJ-3]
	withFewAndManyLoops(t, testWrongPasswordsAreSlowed)
}

func testWrongPasswordsAreSlowed(t *testing.T, w *world) {
	w.stop()
	w.config.Rates.PasswordRate = 1 // a minute, so that none comes back during the test
	w.start()
	key, err := license.ParseLicenseKey(w.importItems(item("scans", "scan", "1000")))
	if err != nil {
		t.Fatal(err)
	}
	dial := func(password string) error {
		k := key
		k.Password = password
		c, err := client.Dial(t.Context(), k, protocol.UUID{}, client.Ticket{})
		if err == nil {
			c.Close()
		}
		return err
	}
	for i := range 50 { // an application with an old license key
		if err := dial("old"); client.CodeOf(err) != protocol.WrongPassword {
			t.Fatalf("try %d: %v, want 102", i+1, err)
		}
	}
	project := key.ProjectID
	for i := range 19 {
		if key.ProjectID = project; i%2 == 0 {
			key.ProjectID = "" // its organization's default one
		}
		if err := dial(fmt.Sprint("guess ", i)); client.CodeOf(err) != protocol.WrongPassword {
			t.Fatalf("guess %d: %v, want 102", i+1, err)
		}
	}
	if err := dial("guess"); !errors.Is(err, client.ErrServerBusy) {
		t.Errorf("one more guess: %v, want busy", err)
	}
	if err := dial(""); !errors.Is(err, client.ErrServerBusy) {
		t.Errorf("the right one from the same source: %v, want busy", err)
	}
	key.ProjectID = "2001-other"
	if err := dial(""); client.CodeOf(err) != protocol.NoSuchProject {
		t.Errorf("another project: %v, want 101", err)
	}
}

// TestIdentityWithoutItsJournal: an identity put into an empty directory would restart
// all counters without a word. It is refused, and an honest loss is accepted for good.
func TestIdentityWithoutItsJournal(t *testing.T) {
	proof.Slow(t)
	t.Run("only the identity is left", func(t *testing.T) {
		identityWithoutItsJournal(t, func(name string) bool { return name == "identity.json" || name == "FORMAT" })
	})
	t.Run("only the journal is lost", func(t *testing.T) {
		identityWithoutItsJournal(t, func(name string) bool { return name != "journal" })
	})
}

func identityWithoutItsJournal(t *testing.T, left func(name string) bool) {
	w := newWorld(t)
	w.importItems(item("scans", "scan", "1000"))
	uuid := w.p.Identity.Public.UUID()
	w.stop()
	files, err := os.ReadDir(w.config.Data)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if left(f.Name()) {
			continue
		}
		if err := os.RemoveAll(filepath.Join(w.config.Data, f.Name())); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := freeport.Retry(server.Open, w.config); !errors.Is(err, storage.ErrLost) {
		t.Fatalf("it starts, or says: %v", err)
	}
	dir, err := storage.OpenDir(w.config.Data)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(dir.AcceptLoss(time.Now()), dir.Close()); err != nil {
		t.Fatal(err)
	}
	w.start()
	if w.p.Identity.Public.UUID() != uuid || len(w.p.Identity.Losses) != 1 {
		t.Errorf("UUID %v with losses %v, want %v with one", w.p.Identity.Public.UUID(), w.p.Identity.Losses, uuid)
	}
	w.stop()
	w.start()
	if len(w.p.Identity.Losses) != 1 {
		t.Error("the loss is forgotten")
	}
}

// While more handshakes wait than the workers can answer, a newcomer joins them when he shows
// the cookie that he was given, as the SDK does; who does not read answers can't.
func TestNewcomerUnderLoad(t *testing.T) {
	withFewAndManyLoops(t, testNewcomerUnderLoad)
}

func testNewcomerUnderLoad(t *testing.T, w *world) {
	key, err := license.ParseLicenseKey(w.importItems(item("scans", "scan", "1000")))
	if err != nil {
		t.Fatal(err)
	}
	w.stop()
	var workers sync.Mutex // they ask for the time, and wait
	w.config.Now = func() int64 {
		workers.Lock()
		defer workers.Unlock()
		return time.Now().UnixNano()
	}
	w.config.Rates.HandshakeRate, w.config.Rates.HandshakeBurst = 1e6, 1e6
	w.config.Rates.ConnectionRate, w.config.Rates.ConnectionBurst = 1e6, 1e6
	w.config.ConnectionsMax = 10_000
	w.start()
	address := &key.Addresses[0]
	address.HostPort = w.p.Port.Addr().String()
	hello, _, err := protocol.AppendHello(nil, address.HandshakeKey, &protocol.Hello{Project: key.ProjectID, Organization: key.OrganizationID})
	if err != nil {
		t.Fatal(err)
	}

	workers.Lock()
	var once sync.Once
	release := func() { once.Do(workers.Unlock) }
	defer release()
	for !w.p.Service.Loaded() {
		c, err := net.Dial("tcp", address.HostPort)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := c.Write(hello); err != nil {
			t.Fatal(err)
		}
	}
	// The way of the newcomer's bytes shows when he comes again.
	relay, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer relay.Close()
	var again atomic.Bool
	go func() {
		client, err := relay.Accept()
		if err != nil {
			return
		}
		defer client.Close()
		server, err := net.Dial("tcp", w.p.Port.Addr().String())
		if err != nil {
			return
		}
		defer server.Close()
		go io.Copy(client, server)
		for buf := make([]byte, protocol.MaxRecord); ; {
			n, err := client.Read(buf)
			if _, werr := server.Write(buf[:n]); err != nil || werr != nil {
				return
			}
			if buf[3] == protocol.TypeHelloAgain {
				again.Store(true)
				release()
			}
		}
	}()
	address.HostPort = relay.Addr().String()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // all the others are answered first
	defer cancel()
	c, err := client.Dial(ctx, key, protocol.UUID{}, client.Ticket{})
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
	if !again.Load() {
		t.Error("the newcomer was served without a cookie")
	}
}

// withFewAndManyLoops runs a test with the event loops of a machine with 2 cores, and of one with 16.
func withFewAndManyLoops(t *testing.T, test func(*testing.T, *world)) {
	t.Run("1 loop", func(t *testing.T) { test(t, newWorld(t)) })
	t.Run("15 loops", func(t *testing.T) {
		proof.Slow(t)
		w := newWorld(t)
		w.stop()
		w.config.Loops, w.config.UDPLoops = 15, server.UDPLoopsFor(15)
		w.start()
		test(t, w)
	})
}
